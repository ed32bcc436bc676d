import { setTimeout } from "node:timers/promises";
import { MeshError, OutcomeUnknown } from "../workflow/errors.js";
import { type Credentials, Peer } from "./peer.js";
import { type Answer, type Call, problemOf, refusalOf, type Transport } from "./transport.js";

const STALE_PAUSE_MILLIS = 200;
const STALE_WARNING_MILLIS = 60_000;
const OPEN = ["queued", "awarded", "running"];

/** The codes of the refusals that beat a stale answer. */
const FINAL_REFUSALS = ["not-found", "gone", "unauthorized", "forbidden"];

/** What the rules for stale answers need from the client. */
export interface Caller {
  warn(message: string): void;
  /** Returns whether a handler or a step makes the present call. */
  isHandler(): boolean;
}

/** All that another thread needs to reach the same mesh. */
export interface Access extends Credentials {
  readonly urls: readonly string[];
  readonly patienceMillis: number;
}

/** Sends each call to the peers in turn, and stays with the peer that answers. */
export class Peers implements Transport {
  readonly #access: Access;
  readonly #peers: Peer[];
  readonly #caller: Caller;
  #current = 0;
  #nextStaleWarning = 0;

  constructor(access: Access, caller: Caller) {
    this.#access = access;
    this.#caller = caller;
    this.#peers = access.urls.map((url) => new Peer(url, access));
  }

  get access(): Access {
    return this.#access;
  }

  async send(call: Call): Promise<Answer> {
    const count = this.#peers.length;
    const failures: MeshError[] = [];
    let end: number | undefined;
    let isRepeated = false;
    for (let tries = 1, index = this.#current; ; tries++, index = (index + 1) % count) {
      let outcome = await this.#try(index, call);
      if (!(outcome instanceof MeshError) && isStale(outcome, call)) outcome = await this.#fresherThan(outcome, index, call);
      if (!(outcome instanceof MeshError)) return isRepeated ? { ...outcome, isRepeated } : outcome;
      this.#leave(index);
      failures[index] = outcome;
      isRepeated ||= outcome instanceof OutcomeUnknown && call.method !== "GET";
      end ??= performance.now() + (call.patienceMillis ?? this.#access.patienceMillis);
      const isHopeless = tries >= count && (performance.now() >= end || !failures.some((it) => it.isPassing));
      if (isHopeless || (call.once && isRepeated)) throw combine(failures.filter(Boolean), outcome, isRepeated);
      if (tries % count === 0) await pause(backoffMillis(tries / count), call.signal);
    }
  }

  /**
   * Asks each other peer once, and stays with one that has a fresh answer. The stale one is the last resort.
   * A handler may learn from a stale answer only that its wait for a task goes on.
   */
  async #fresherThan(stale: Answer, index: number, call: Call): Promise<Answer | MeshError> {
    this.#leaveStale(index);
    if (this.#caller.isHandler() && !(call.isWait && OPEN.includes(problemOf(stale).status ?? ""))) {
      const why = "reaches no majority, and a handler must not act on its stale answer; try again later, or name more peers";
      return new MeshError(`${this.#access.urls[index]} ${why}`, 503, "read-only");
    }
    for (let step = 1; step < this.#peers.length; step++) {
      const other = (index + step) % this.#peers.length;
      const answer = await this.#try(other, call);
      if (!(answer instanceof MeshError) && !isStale(answer, call)) {
        if (answer.status < 300 || FINAL_REFUSALS.includes(problemOf(answer).error ?? "")) return answer;
      }
      this.#leave(other);
    }
    if (call.isWait) await pause(STALE_PAUSE_MILLIS, call.signal); // the stale answer has come at once, and its caller asks again
    return stale;
  }

  #leave(index: number): void {
    if (this.#current === index) this.#current = (index + 1) % this.#peers.length;
  }

  #leaveStale(index: number): string {
    const url = this.#access.urls[index]!;
    this.#leave(index);
    if (performance.now() >= this.#nextStaleWarning) {
      this.#nextStaleWarning = performance.now() + STALE_WARNING_MILLIS;
      this.#caller.warn(`${url} may lack the latest changes; reads look for a peer with a majority`);
    }
    return url;
  }

  /** Returns a final answer, or a failure that another peer may not have. */
  async #try(index: number, call: Call): Promise<Answer | MeshError> {
    try {
      call.signal?.throwIfAborted();
      const answer = await this.#peers[index]!.send(call);
      const refusal = answer.status >= 400 ? refusalOf(answer) : undefined;
      if (refusal?.isPassing) return refusal;
      return answer.pieces ? { ...answer, leavePeer: () => this.#leaveStale(index) } : answer;
    } catch (error) {
      call.signal?.throwIfAborted();
      if (error instanceof MeshError) return error;
      throw error;
    }
  }
}

/** Returns whether a peer without a majority has answered from its own copy, and was not asked to. */
function isStale(answer: Answer, call: Call): boolean {
  return "mesh-stale" in answer.headers && call.method === "GET" && !/[?&]consistency=stale(&|$)/.test(call.path);
}

function combine(failures: MeshError[], last: MeshError, mayHaveEffect: boolean): MeshError {
  const main = failures.find((it) => it.status > 0) ?? last;
  const parts = new Set(failures.map((it) => it.message));
  if (mayHaveEffect) parts.add("the request may have taken effect");
  else if (main.status === 0) parts.add("start a peer there, or check the address");
  return new (mayHaveEffect ? OutcomeUnknown : MeshError)([...parts].join("; "), main.status, main.code, { cause: main.cause });
}

/** Returns the pause after so many failures in a row: up to a second, shortened at random. */
export function backoffMillis(failures: number): number {
  return Math.min(10 * 2 ** failures, 1000) * (1 - Math.random() / 2);
}

/** Waits, or returns early when the signal aborts. */
export async function pause(millis: number, signal?: AbortSignal): Promise<void> {
  await setTimeout(millis, undefined, { signal }).catch(() => undefined);
}
