import { isCheckChosen } from "../checks/dry-replay.js";
import { apiOf, Client } from "../client/client.js";
import { type Duration, millis } from "../values/durations.js";
import { InvalidValue } from "../values/errors.js";
import { chosenCompat } from "../workflow/compat.js";
import type { JobHandler } from "../workflow/job.js";
import { checkName, checkOptions, checkRange, type ExactKind, type JobKind, type Kind, kindOf } from "../workflow/kinds.js";
import { noteHandler } from "../workflow/policies.js";
import type { ContextHandler, ExactHandler, Handler, SagaHandler } from "../workflow/task.js";
import type { Settings } from "./claims.js";
import { otherTasksOf } from "./other-tasks.js";
import { Pools } from "./pools.js";
import type { Registered } from "./remote-run.js";

export interface WorkerOptions {
  /** How many handlers run at a time, besides those of kinds with their own `concurrency`; 64 by default. A workflow that waits needs no slot. */
  readonly concurrency?: number;
  /** The token's name by default, or else a unique one. Workers with different code may share a name. */
  readonly name?: string;
  readonly capabilities?: readonly string[];
  /** How long the tasks of a dead worker stay with it: 2 s to 10 minutes, 10 s by default. */
  readonly lease?: Duration;
  /** How long a stop waits for running handlers; 20 s by default. */
  readonly grace?: Duration;
  /** The memory for the histories of waiting tasks, of which the mesh then sends only the new entries. 256 MiB by default, and 0 for none. */
  readonly historyCacheBytes?: number;
}

/**
 * Runs the handlers of tasks.
 *
 * ```ts
 * const order = kind.workflow<number, string>("order");
 * const worker = new Worker(new Client());
 * worker.handle(order, (cents, task) => task.step("charge", (step) => charge(cents, step.idempotencyKey)));
 * await worker.run();
 * ```
 *
 * Claims and sessions are in claims.ts, slots in pools.ts and runs.ts, and the requests of one run in remote-run.ts.
 */
export class Worker implements AsyncDisposable {
  /** Internal: the test kit reads these. */
  readonly handlers = new Map<string, Registered>();
  readonly #settings: Omit<Settings, "handlers">;
  #pools: Pools | undefined;
  #ended = Promise.resolve();

  constructor(readonly client: Client = new Client(), options: WorkerOptions = {}) {
    if (!(client instanceof Client)) throw new InvalidValue("a worker needs a client first; write new Worker(new Client(url), options)");
    checkOptions("a worker", options, ["concurrency", "name", "capabilities", "lease", "grace", "historyCacheBytes"]);
    const { concurrency = 64, name, capabilities, lease = "10s", grace = "20s", historyCacheBytes = 256 * 1024 * 1024 } = options;
    this.#settings = {
      name: name === undefined ? undefined : checkName(name),
      capabilities,
      concurrency: checkRange("the concurrency", concurrency, 1, 10_000),
      leaseMillis: checkRange("the lease in ms", millis(lease), 2_000, 600_000),
      graceMillis: millis(grace),
      cacheBytes: checkRange("historyCacheBytes", historyCacheBytes, 0, Number.MAX_SAFE_INTEGER),
      compat: chosenCompat(),
      checksRuns: isCheckChosen(),
      others: otherTasksOf(client),
    };
  }

  /** Registers the handler of a kind, also after the start. */
  handle<P, R>(kind: (Kind<P, R> & { readonly exact?: false }) | string, handler: ContextHandler<P, NoInfer<R>>): this; // first, so that `any` is not exact
  handle<P, R>(kind: JobKind<P, R>, handler: JobHandler<P, NoInfer<R>>): this;
  handle<P, R>(kind: ExactKind<P, R>, handler: SagaHandler<P, NoInfer<R>>): this;
  handle<P, R>(kind: Kind<P, R> | string, handler: ContextHandler<P, NoInfer<R>>): this;
  handle<P, R>(kind: Kind<P, R> | string, handler: ExactHandler<P, NoInfer<R>>): this;
  handle<P, R>(kind: Kind<P, R> | string, handler: SagaHandler<P, NoInfer<R>>): this;
  handle<P, R>(kind: Kind<P, R> | string, handler: Handler<P, NoInfer<R>>): this;
  handle<P, R>(kind: Kind<P, R> | string, handler: SagaHandler<P, R> | JobHandler<P, R>): this {
    const declared = kindOf(kind);
    const name = checkName(declared.name);
    if (typeof handler !== "function") throw new InvalidValue(`the handler of '${name}' is no function; pass async (payload, task) => ...`);
    if (this.handlers.has(name)) throw new InvalidValue(`kind '${name}' has a handler already; register each kind once`);
    const registered = { kind: declared, handler: handler as Handler };
    this.handlers.set(name, registered);
    noteHandler(declared, apiOf(this.client).warn);
    this.#pools?.add(registered);
    return this;
  }

  /**
   * Works in the background, and keeps the process alive until `stop`. The worker waits for peers that are down.
   * If the mesh refuses it from the start, as for a wrong token, it stops with an unhandled rejection; `run` lets you catch that.
   */
  start(): this {
    if (this.#pools) throw new Error("the worker runs already; await stop() before another start");
    if (this.handlers.size === 0) throw new Error("the worker has no handler; call handle() first");
    this.#pools = new Pools(apiOf(this.client), this.#settings);
    for (const it of this.handlers.values()) this.#pools.add(it);
    this.#ended = this.#pools.ended.finally(() => (this.#pools = undefined));
    return this;
  }

  /** Works until `stop`, SIGTERM or SIGINT, and returns after a graceful stop. A second signal ends the process at once. */
  async run(): Promise<void> {
    if (arguments.length > 0) throw new InvalidValue("run() takes no options; give them to new Worker(), and end the run with stop()");
    const stop = (): void => {
      process.off("SIGTERM", stop).off("SIGINT", stop);
      apiOf(this.client).warn(`the worker stops, and gives its running tasks up to ${this.#settings.graceMillis / 1000} s`);
      this.#pools?.stop();
    };
    this.start();
    process.on("SIGTERM", stop).on("SIGINT", stop);
    await this.#ended.finally(() => process.off("SIGTERM", stop).off("SIGINT", stop));
  }

  /** Claims no more tasks, waits for the handlers for up to `grace`, and aborts the rest. Their tasks go back without using a retry, exact ones before their next step. */
  async stop(): Promise<void> {
    if (!this.#pools) return;
    this.#pools.stop();
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
