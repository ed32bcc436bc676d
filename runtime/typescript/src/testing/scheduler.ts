/** Runs the tasks that are due, one at a time, and skips the time between them. */

import { AssertionError, fail } from "node:assert";
import { AsyncLocalStorage } from "node:async_hooks";
import { Orders } from "../replay/host/orders.js";
import { nextLoop } from "../replay/host/real-timers.js";
import type { End, Execution, Run, StepRequest } from "../replay/host/run.js";
import { field } from "../values/data.js";
import { outsideCaller } from "../workflow/contexts.js";
import type { KitRun } from "./checks.js";
import type { Ledger } from "./ledger.js";
import type { TaskRecord } from "./record.js";
import { NotModelled, Refusal } from "./refusals.js";
import { Replays } from "./replays.js";

/** For one wait, in replayed entries. */
const MAX_WORK = 400_000;
const WORK_OF_A_RUN = 20;
const STOP_MILLIS = 30_000;

interface Running {
  readonly task: TaskRecord;
  readonly beganAt: number;
  readonly replays: Replays | undefined;
  readonly orders: Orders;
  /** The actions that end a grace, with their times. */
  readonly alarms: Map<() => void, number>;
  execution?: Execution;
  /** Thrown after the run, because a handler could catch it. */
  fault?: Error;
}

const caller = new AsyncLocalStorage<Running>();

/** Holds a clean-up back while a step of the stopped run works, as long as a peer does. */
async function untilIdle({ execution }: Running): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([execution?.idle(), new Promise((resolve) => (timer = setTimeout(resolve, STOP_MILLIS)))]);
  clearTimeout(timer);
}

export class Scheduler {
  /** Whether runs lack the context of the call that waits, as at a real worker. */
  isolatesRuns = false;
  #running?: Running;
  /** Calls that wait side by side take turns. */
  #lastTurn: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly ledger: Ledger,
    private readonly handlerOf: (kind: string) => ((run: Run, onFinding: (finding: string) => void) => KitRun) | undefined,
    private readonly replaysEveryStep: boolean,
  ) {}

  /** The run whose code makes this call. */
  get inside(): Running | undefined {
    return caller.getStore() === this.#running ? this.#running : undefined;
  }

  /** Without a task, also returns when nothing can go on. */
  async runUntil(task: TaskRecord | undefined, isOver: () => boolean, signal?: AbortSignal): Promise<void> {
    if (isOver()) return;
    if (this.inside) throw new NotModelled("a wait of a client while a handler runs");
    await this.#untilTimeOut(this.#takeTurns(Infinity, isOver), signal);
    if (task && !isOver()) fail([`task '${task.id}' can never go on:`, ...this.#explain(task)].join("\n"));
  }

  /** Ends an exact run at the time-out of a wait. Tests of other kinds may rely on runs that outlast it. */
  #untilTimeOut(turns: Promise<void>, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const giveUp = (): void => {
        const reason = signal?.reason as Error | undefined;
        if (!this.#running?.task.hasExactMark || reason?.name !== "TimeoutError") return;
        const why = "The kit's clock stands still during a step, so no timer ends it; let the step call kit.runFor() and return, or wait longer";
        console.warn(`mesh: task '${this.#running.task.id}' still runs at the time-out of a wait. ${why}`);
        this.ledger.fail(this.#running.task, { error: why, permanent: true });
        this.informRun();
        reject(reason);
      };
      signal?.addEventListener("abort", giveUp);
      void turns.then(resolve, reject).finally(() => signal?.removeEventListener("abort", giveUp));
    });
  }

  async runFor(millis: number): Promise<void> {
    const { ledger, inside } = this;
    const end = ledger.now + millis;
    if (!inside) await this.#takeTurns(end, () => false);
    else if (ledger.kindOf(inside.task)?.undoGrace !== undefined) await this.#passGrace(inside, end);
    while (ledger.now < end) ledger.skipTo(Math.min(end, ledger.nextTime()));
    const timeout = inside?.task.token && inside.task.policy().timeout;
    if (inside && timeout && timeout <= ledger.now - inside.beganAt) {
      ledger.fail(inside.task, { error: `the attempt has timed out after ${timeout} ms` });
    }
    this.informRun();
  }

  /** Moves the clock inside a step. The run learns of a cancel before each move, so that its grace counts from then. */
  async #passGrace({ alarms }: Running, end: number): Promise<void> {
    const { ledger } = this;
    while (ledger.now < end) {
      this.informRun();
      await new Promise(nextLoop);
      if (ledger.now < end) ledger.skipTo(Math.min(end, ledger.nextTime())); // another step may have moved the clock
      for (const [action, time] of alarms) if (time <= ledger.now && alarms.delete(action)) action();
    }
  }

  /** Aborts a run that has lost its task, or tells an exact one of its cancel. */
  informRun(): void {
    if (this.#running?.task.token === 0) this.#running.execution?.abort();
    else if (this.#running?.task.isStopping) this.#running.orders.noteCancel();
  }

  async #takeTurns(end: number, isOver: () => boolean): Promise<void> {
    const { ledger } = this;
    let work = 0;
    const turn = async (): Promise<boolean> => {
      await new Promise(nextLoop); // the test's other calls come before the clock skips
      if (isOver()) return false;
      const task = [...ledger.open].find((it) => this.handlerOf(it.kind) && !ledger.obstacle(it));
      if (task) {
        work += WORK_OF_A_RUN + task.history.size;
        if (work > MAX_WORK) fail(`task '${task.id}' runs again and again; test an endless workflow with runFor(), and one with many hundreds of waits at a real peer`);
        await this.#run(task);
        return true;
      }
      const time = Math.min(end, ledger.nextTime());
      if (time === Infinity || time <= ledger.now) return false;
      if (end < Infinity) work = 0;
      ledger.skipTo(time);
      return true;
    };
    while (await (this.#lastTurn = this.#lastTurn.then(turn, turn)));
  }

  #explain(task: TaskRecord): string[] {
    if (task.isStuck) return [`  task '${task.id}' is stuck: ${task.error}`];
    if (task.end) return [];
    const why = this.ledger.obstacle(task) ?? `a handler for the kind '${task.kind}'`;
    const below = [...task.children, ...task.cleansAfter].flatMap((it) => this.#explain(it));
    return [`task '${task.id}' waits for ${why}`, ...below].map((it) => `  ${it}`);
  }

  async #run(task: TaskRecord): Promise<void> {
    const replays = this.replaysEveryStep ? new Replays(task) : undefined;
    this.ledger.claim(task);
    while (task.token) {
      const running: Running = (this.#running = { task, replays, orders: new Orders(), alarms: new Map(), beganAt: this.ledger.now });
      replays?.begin();
      const onFinding = (message: string): void => void (running.fault ??= new AssertionError({ message }));
      const execute = (): KitRun | undefined => caller.run(running, () => this.handlerOf(task.kind)?.(this.#routesOf(running), onFinding));
      const run = this.isolatesRuns ? outsideCaller(execute) : execute();
      running.execution = run?.execution;
      const report = await (run?.checked ?? run?.execution.report);
      if (report && this.#takes(running, report.steps, report)) this.ledger.endRun(task, report);
      else run?.forget?.();
      if (task.awaitsOperator) console.warn(`mesh: task '${task.id}' has failed:`, running.execution?.thrown ?? task.error);
      if (task.cleanup) await untilIdle(running);
      this.#running = undefined;
      if (running.fault) {
        this.ledger.fail(task, { error: running.fault.message, permanent: true });
        throw running.fault;
      }
      if (task.hasDefect) throw Object.assign(new AssertionError({ message: `task '${task.id}' waits for a fix: ${task.error}` }), { cause: running.execution?.thrown });
    }
  }

  #routesOf(running: Running): Run {
    const { task, orders } = running;
    const { seed, failures, ownRetries } = task;
    const { first, longest } = task.policy();
    const ownPauses = task.fields.backoff && ([first, longest] as const);
    const attempts = { failures, ownRetries, ownPauses, needsPolicy: task.fields.timeout !== undefined && ownRetries === undefined };
    return {
      orders,
      reportsEveryStep: this.replaysEveryStep,
      claimed: { ...task.summary(), ...task.context(), ...field("payload", task.payload), notes: true, level: 5, seed, ...attempts, steps: task.page() },
      store: async (steps) => {
        if (!this.#takes(running, steps)) throw new Refusal("the run is over");
        if (task.isStopPutOff) this.informRun();
      },
      read: async (from) => ({ steps: task.page(from) }),
      upload: async (data) => this.ledger.upload(data),
      download: async (name) => this.ledger.download(name),
      now: () => new Date(this.ledger.now),
      setAlarm: (millis, action) => running.alarms.set(action, this.ledger.now + millis),
      progress: (note) => (task.progress = note),
      warn: (...parts) => console.warn("mesh:", ...parts),
    };
  }

  /** Stores a report, and returns whether its run still holds the task. */
  #takes(running: Running, requests: readonly StepRequest[], end?: End): boolean {
    const { task, replays } = running;
    const holds = (): boolean => running === this.#running && task.token > 0 && !running.fault && !replays?.isDue;
    try {
      if (holds()) this.ledger.carryOut(task, replays?.follow(requests, end) ?? requests);
      else if (running === this.#running) this.ledger.takeLateResults(task, requests);
    } catch (error) {
      if (error instanceof Refusal) this.ledger.refuse(task, error.message);
      else running.fault = error as Error;
    }
    return holds();
  }
}
