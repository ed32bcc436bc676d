import type { Worker as Thread } from "node:worker_threads";
import type { Api } from "../http/api.js";
import { Peers } from "../http/peers.js";
import { route } from "../http/routes.js";
import { durationText } from "../values/durations.js";
import { messageOf } from "../values/errors.js";
import { MeshError } from "../workflow/errors.js";
import { type Kept, startKeeper } from "./keeper.js";
import { Lease, now } from "./lease.js";
import { leaveWith } from "./standby.js";

const CHECK_MILLIS = 100;
const ANSWER_MILLIS = 3_000;

/** One thread serves all sessions. Null if the thread cannot run. */
let keeper: Thread | null | undefined;

/** A session of the mesh, which is renewed until it is closed or lost. It does not keep the process alive. */
export class Session {
  readonly #lost = new AbortController();
  readonly #timer: NodeJS.Timeout;
  #closed: Promise<unknown> | undefined;

  static async open(api: Api, owner: string, timeoutMillis: number, signal?: AbortSignal, patienceMillis?: number): Promise<Session> {
    const sentAt = now();
    const body = JSON.stringify({ owner, timeout: durationText(timeoutMillis) });
    const { id } = await api.json<{ id: string }>({ method: "POST", path: "/v1/sessions", body, signal, patienceMillis, timeoutMillis: ANSWER_MILLIS });
    const lease = new Lease(id, timeoutMillis);
    lease.confirm(sentAt);
    await lease.renewAfter(0.25, api.transport);
    return new Session(api, lease);
  }

  private constructor(private readonly api: Api, private readonly lease: Lease) {
    this.#timer = setInterval(() => void this.#renew(), CHECK_MILLIS).unref();
    if (api.transport instanceof Peers) {
      if (keeper === undefined) openKeeper(api);
      keeper?.postMessage({ ...lease, access: api.transport.access } satisfies Kept);
    }
  }

  get id(): string {
    return this.lease.session;
  }

  /** Aborts if the session may have ended before it is closed. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  get isAlive(): boolean {
    return this.lease.isValid;
  }

  /** Posts a request from another thread if the event loop is blocked, unless the returned function is called first. */
  postIfBlocked(path: string, body: string): (() => void) | undefined {
    const { transport } = this.api;
    return keeper && transport instanceof Peers ? leaveWith(keeper, { access: transport.access, path, body }) : undefined;
  }

  checkAlive(): void {
    if (!this.isAlive) throw this.#loss();
  }

  #loss(): MeshError {
    return new MeshError(`the session has ended, or no peer has renewed it within ${this.lease.timeoutMillis} ms`, 0, "lost");
  }

  async #renew(): Promise<void> {
    if (!this.isAlive) {
      clearInterval(this.#timer); // no close, so that the holder has the rest of the lease to stop
      this.#lost.abort(this.#loss());
    } else if (await this.lease.renewAfter(0.2, this.api.transport)) {
      keeper?.postMessage(null);
    }
  }

  /** Ends the session. If no peer answers, the session ends with its time-out. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.lease.end();
    const path = route`/v1/sessions/${this.id}`;
    this.#closed ??= this.api.send({ method: "DELETE", path, timeoutMillis: ANSWER_MILLIS, patienceMillis: 500 }).catch(() => undefined);
    await this.#closed;
  }
}

function openKeeper(api: Api): void {
  const giveUp = (error: unknown): void => {
    keeper = null;
    api.warn(`no thread renews leases while the event loop is blocked (${messageOf(error)}); allow threads`);
  };
  try {
    keeper = startKeeper().on("error", giveUp);
    keeper.unref();
  } catch (error) {
    giveUp(error);
  }
}
