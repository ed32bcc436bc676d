import { setTimeout } from "node:timers/promises";
import { MeshError, OutcomeUnknown } from "../workflow/errors.js";
import { type Credentials, Peer } from "./peer.js";
import { type Answer, type Call, refusalOf, type Transport } from "./transport.js";

/** All that another thread needs to reach the same mesh. */
export interface Access extends Credentials {
  readonly urls: readonly string[];
  readonly patienceMillis: number;
}

/** Sends each call to the peers in turn, and stays with the peer that answers. */
export class Peers implements Transport {
  readonly #access: Access;
  readonly #peers: Peer[];
  #current = 0;

  constructor(access: Access) {
    this.#access = access;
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
      const outcome = await this.#try(index, call);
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

  #leave(index: number): string {
    if (this.#current === index) this.#current = (index + 1) % this.#peers.length;
    return this.#access.urls[index]!;
  }

  /** Returns a final answer, or a failure that another peer may not have. */
  async #try(index: number, call: Call): Promise<Answer | MeshError> {
    try {
      call.signal?.throwIfAborted();
      const answer = await this.#peers[index]!.send(call);
      const refusal = answer.status >= 400 ? refusalOf(answer) : undefined;
      if (refusal?.isPassing) return refusal;
      return answer.pieces || answer.headers["mesh-stale"] ? { ...answer, leavePeer: () => this.#leave(index) } : answer;
    } catch (error) {
      call.signal?.throwIfAborted();
      if (error instanceof MeshError) return error;
      throw error;
    }
  }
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
