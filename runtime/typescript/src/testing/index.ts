/**
 * Runs workflows without a mesh, with a clock that skips.
 *
 * The engine and the client are the real ones. Door answers the client, Scheduler runs the tasks, Ledger and
 * TaskRecord have the rules of a mesh, and Replays and Checks look for code that would not survive a crash.
 */

import { AssertionError } from "node:assert";
import { apiOf } from "../client/client.js";
import { Client, type Interceptor, Worker } from "../index.js";
import type { Run } from "../replay/host/run.js";
import { type Duration, millis } from "../values/durations.js";
import { InvalidValue, messageOf } from "../values/errors.js";
import { otherTasksOf } from "../worker/other-tasks.js";
import { chosenCompat } from "../workflow/compat.js";
import { outsideCaller } from "../workflow/contexts.js";
import { checkOptions } from "../workflow/kinds.js";
import { Checks } from "./checks.js";
import { shiftMillis } from "./clocks.js";
import { Door } from "./door.js";
import { replayExport, type ReplayResult, type RunSettings } from "./exports.js";
import { Ledger } from "./ledger.js";
import { ENTRY, replayInNewProcess, replayRecordings } from "./new-process.js";
import { check, NotModelled } from "./refusals.js";
import { Scheduler } from "./scheduler.js";

export { NotModelled, type ReplayResult };

export interface KitOptions {
  /** Runs each handler again from its top after every step, and fails if it goes another way. */
  readonly replayEveryStep?: boolean;
  /** Keeps the runs of checked kinds through their waits. */
  readonly keepRuns?: boolean;
  /** Whether the kit replays each run dryly, and fails if the handler breaks a rule. By default, it does for exact kinds. */
  readonly checks?: boolean;
  /** Those of the kit's client, which also wrap all handlers of the kit. `use` takes no interceptors from a worker. */
  readonly interceptors?: readonly Interceptor[];
}

class KitWorker extends Worker {
  override start(): never {
    throw new NotModelled("the start of a worker, because it runs the handlers itself");
  }
}

/**
 * A mesh in memory for one test.
 *
 * ```ts
 * const kit = new WorkflowKit().use(worker);
 * const hers = await kit.client.start(trial, "Ada");
 * await kit.runFor("29d");
 * assert.equal(await hers.result(), "closed");
 * ```
 *
 * Tasks run while the client waits for a result, a reply or a chunk. Such a wait rejects with an AssertionError
 * if it can never end, or if a task begins to wait for a fix. Whatever the kit does not model rejects with NotModelled.
 */
export class WorkflowKit {
  readonly client: Client;
  /** Takes handlers, and needs no start. */
  readonly worker: Worker;
  readonly #isAs04 = chosenCompat() === "0.4";
  readonly #ledger: Ledger = new Ledger((task) => this.worker.handlers.get(task.kind)?.kind, this.#isAs04);
  readonly #scheduler: Scheduler;
  readonly #checks: Checks;
  readonly #hasOwnInterceptors: boolean;

  constructor(options: KitOptions = {}) {
    checkOptions("the test kit", options, ["replayEveryStep", "interceptors", "keepRuns", "checks"]);
    if (options.keepRuns && options.replayEveryStep) throw new InvalidValue("a kit cannot both keep its runs and replay every step; use bothWays");
    this.#checks = new Checks(options.checks, options.keepRuns ?? false);
    const handlerOf = (kind: string) => {
      const found = this.worker.handlers.get(kind);
      return found && ((run: Run, onFinding: (finding: string) => void) => this.#checks.begin({ ...run, ...this.#settings, others: otherTasksOf(this.client) }, found, onFinding));
    };
    this.#scheduler = new Scheduler(this.#ledger, handlerOf, options.replayEveryStep ?? false);
    // A test of interceptors must not pass because the kit shows a handler its caller's context. Other tests may rely on that.
    this.#scheduler.isolatesRuns = this.#hasOwnInterceptors = options.interceptors !== undefined;
    this.client = new Client({ transport: new Door(this.#ledger, this.#scheduler), interceptors: options.interceptors });
    this.worker = new KitWorker(this.client);
    Object.defineProperty(this, Symbol.for(ENTRY), { value: (file: string) => replayRecordings(file, this.worker.handlers, this.#settings) });
  }

  /**
   * Calls a test twice: with a kit that keeps its runs, and with one that replays every step. Both check all kinds.
   * The test should make its own mocks, so that each pass has fresh ones.
   */
  static async bothWays(test: (kit: WorkflowKit) => unknown, options: Pick<KitOptions, "interceptors"> = {}): Promise<void> {
    checkOptions("bothWays", options, ["interceptors"]);
    const straight = new WorkflowKit({ ...options, checks: true, keepRuns: true });
    try {
      await test(straight);
    } finally {
      await straight.#checks.close();
    }
    try {
      await test(new WorkflowKit({ ...options, checks: true, replayEveryStep: true }));
    } catch (cause) {
      const why = "the test passes straight, but fails with a replay after each step, so a handler may break rule 1 or rule 2 of runtime/docs/start/rules.md";
      throw Object.assign(new AssertionError({ message: `${why}: ${messageOf(cause)}` }), { cause });
    }
  }

  get #settings(): RunSettings {
    return { interceptors: apiOf(this.client).interceptors, isAs04: this.#isAs04 };
  }

  /** Takes the handlers that a worker has now. They replace those of the same kinds, like a deploy. A kit without `interceptors` takes the worker's, too. */
  use(worker: Worker): this {
    for (const [kind, handler] of worker.handlers) this.worker.handlers.set(kind, handler);
    const { interceptors } = apiOf(worker.client);
    if (interceptors) this.#scheduler.isolatesRuns = true;
    if (interceptors && !this.#hasOwnInterceptors) apiOf(this.client).interceptors = interceptors;
    return this;
  }

  /**
   * Replays the tasks in a file of `mesh export` without running a step. The result names the unchecked ones.
   * Rejects with an AssertionError that names each task that would stop with the kit's handlers, and why.
   */
  replay(file: string | URL): Promise<ReplayResult> {
    const replay = (): Promise<ReplayResult> => replayExport(file, this.worker.handlers, this.#settings);
    return this.#scheduler.isolatesRuns ? outsideCaller(replay) : replay();
  }

  /** Lets the inputs of the steps or children with this name differ in a replay, or only the one at a path like "args.token". */
  exempt(call: string, path?: string): this {
    this.#checks.exemptions.push([call, path]);
    return this;
  }

  /**
   * Replays the checked tasks dryly in a new process, and resolves with their number.
   *
   * @param module exports a WorkflowKit with the same handlers as `kit`
   */
  replayInNewProcess(module: string | URL): Promise<number> {
    return replayInNewProcess(module, this.#checks.recordings.values());
  }

  /** Returns the kit's time, which starts at the present. */
  now(): Date {
    return new Date(this.#ledger.now + shiftMillis());
  }

  /** Moves the clock, and runs each task when it is due. Inside a step, it only moves the clock. */
  async runFor(span: Duration): Promise<void> {
    check(!String(span).startsWith("-"), "the time", span, "0 or more");
    await this.#scheduler.runFor(millis(span));
  }

  /** Runs until each task has ended or needs a call, such as a signal. */
  async runUntilIdle(): Promise<void> {
    await this.#scheduler.runUntil(undefined, () => false);
  }

  /** Runs the tasks that are due, and answers the vote PARENT:NAME. */
  async vote(id: string, voter: string, approves: boolean): Promise<void> {
    await this.runFor(0);
    this.#ledger.vote(this.#ledger.find(id), voter, approves);
  }
}
