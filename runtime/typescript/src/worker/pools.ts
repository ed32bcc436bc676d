import { randomUUID } from "node:crypto";
import type { Api } from "../http/api.js";
import { WaitingTasks } from "../replay/host/waiting-tasks.js";
import { watchParked } from "./checks.js";
import { Claims, type Settings } from "./claims.js";
import type { Registered } from "./remote-run.js";

/** The name of the pool of all kinds without a concurrency. */
const SHARED = "";

/** The slots of a worker from its start to its stop. A kind with a concurrency claims for a pool of its own. */
export class Pools {
  /** Settles when all pools have stopped. A pool that the mesh refuses stops the others. */
  readonly ended: Promise<void>;
  readonly #pools = new Map<string, { readonly claims: Claims; readonly handlers: Map<string, Registered> }>();
  readonly #waiting: WaitingTasks;
  /** Tells this worker from others of its name. */
  readonly #instance = randomUUID().slice(0, 8);
  readonly #stopping = new AbortController();
  #watching: Promise<void> | undefined;
  #onStop = (): void => undefined;

  constructor(private readonly api: Api, private readonly settings: Omit<Settings, "handlers">) {
    this.#waiting = new WaitingTasks(settings.cacheBytes);
    this.ended = new Promise<void>((resolve) => (this.#onStop = resolve)).then(() => this.#awaitAll());
  }

  add(registered: Registered): void {
    const { signal } = this.#stopping;
    if (signal.aborted) return;
    const { name, concurrency, exact, keepAlive } = registered.kind;
    if (keepAlive || exact) this.#watching ??= watchParked(this.api, this.#waiting, signal);
    const poolName = concurrency === undefined ? SHARED : name;
    const pool = this.#pools.get(poolName) ?? this.#open(poolName, concurrency);
    pool.handlers.set(name, registered);
    pool.claims.replaceClaim();
  }

  stop(): void {
    this.#stopping.abort();
    for (const { claims } of this.#pools.values()) claims.stop();
    this.#onStop();
  }

  #open(name: string, concurrency = this.settings.concurrency): { claims: Claims; handlers: Map<string, Registered> } {
    const handlers = new Map<string, Registered>();
    const pool = { handlers, claims: new Claims(this.api, { ...this.settings, concurrency, handlers }, this.#waiting, this.#instance) };
    pool.claims.ended.catch(() => this.stop());
    this.#pools.set(name, pool);
    return pool;
  }

  async #awaitAll(): Promise<void> {
    const ends = Array.from(this.#pools.values(), (it) => it.claims.ended);
    await Promise.allSettled([...ends, this.#watching, this.#waiting.close()]);
    await Promise.all(ends);
  }
}
