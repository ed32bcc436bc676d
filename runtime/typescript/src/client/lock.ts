/// <reference lib="esnext.disposable" preserve="true" />
import { hostname } from "node:os";
import type { Api } from "../http/api.js";
import { route } from "../http/routes.js";
import { unless } from "../http/transport.js";
import { Session } from "../session/session.js";
import { type Duration, millis } from "../values/durations.js";
import { InvalidValue } from "../values/errors.js";
import { type Abortable, checked } from "./arguments.js";
import { callingRun } from "./blocking.js";

/** A request is replaced while it still waits, so that the session keeps its place in the line. */
const ASK_AGAIN_MILLIS = 4_000;

export interface LockOptions extends Abortable {
  /** Shares the lock with other readers. */
  readonly shared?: boolean;
  /** Takes one permit of a semaphore with so many. */
  readonly permits?: number;
  /** How long the lock outlives a dead holder: 2 s to 10 minutes, 10 s by default. */
  readonly lease?: Duration;
  /** The holder's name in `mesh locks`. */
  readonly owner?: string;
}

/** A lock that was granted. Release it in a `finally`, or declare it with `await using`. It is not re-entrant. */
export class Lock implements AsyncDisposable {
  readonly #session: Session;
  readonly #locksOfRun = callingRun.getStore()?.locks.add(this);

  /** @param token the fencing token: a later holder has a greater one */
  constructor(readonly name: string, readonly token: number, session: Session) {
    this.#session = session;
  }

  /** Aborts when the lock may be lost; not after `release`. */
  get lost(): AbortSignal {
    return this.#session.lost;
  }

  /** Turns false before the lease ends, also while the event loop is blocked. */
  get isHeld(): boolean {
    return this.#session.isAlive;
  }

  /** The id of the lock's session, to which entries of the memory can be bound. */
  get session(): string {
    return this.#session.id;
  }

  /** Frees the lock. If no peer answers, the lock ends with its lease. */
  release(): Promise<void> {
    this.#locksOfRun?.delete(this);
    return this.#session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/** Takes a lock. Returns undefined only if it may not wait. */
export async function acquire(api: Api, name: string, options: LockOptions, mayWait: boolean): Promise<Lock | undefined> {
  checked(`lock '${name}'`, options, "shared", "permits", "lease", "owner");
  const { shared, permits, lease = "10s", owner = `process ${process.pid} at ${hostname()}`, signal } = options;
  if (shared && permits !== undefined) throw new InvalidValue(`lock '${name}' is both shared and a semaphore; give shared or permits`);
  const path = route`/v1/locks/${name}`;
  const session = await Session.open(api, owner, millis(lease), signal);
  const body = JSON.stringify({ session: session.id, mode: shared ? "shared" : undefined, permits, wait: mayWait ? "30s" : undefined });
  const ends = signal ? [signal, session.lost] : [session.lost];
  let grant: { token: number } | undefined;
  try {
    do {
      const replaced = new AbortController();
      const timer = mayWait ? setTimeout(() => replaced.abort(), ASK_AGAIN_MILLIS) : undefined;
      grant = await api
        .json<typeof grant>({ method: "POST", path, body, signal: AbortSignal.any([...ends, replaced.signal]) })
        .catch((error: unknown) => (error === replaced.signal.reason ? undefined : unless("held")(error)))
        .finally(() => clearTimeout(timer));
    } while (mayWait && !grant);
    if (grant) session.checkAlive();
    return grant && new Lock(name, grant.token, session);
  } finally {
    if (!grant) await session.close(); // also withdraws the requests that still wait
  }
}
