import type { Data } from "../../values/data.js";
import { messageOf } from "../../values/errors.js";
import { type Soon, soon } from "../../values/soon.js";
import { hasTags } from "../../values/tags.js";
import { refusal } from "../../workflow/defects.js";
import { Cancelled, type TimedOut } from "../../workflow/errors.js";
import type { Checkpoint, RunningStep, StepContext } from "../../workflow/task.js";
import { Checkpoints } from "../history/checkpoints.js";
import type { HandlerValues } from "../history/handler-values.js";
import type { History } from "../history/history.js";
import { idempotencyKeyOf } from "../history/identities.js";
import type { Step } from "../history/sources.js";
import { storing } from "../history/unsent-requests.js";
import { ADDITIONS, ANNOUNCED } from "../host/entries.js";
import { readAnnouncement } from "../host/entry-values.js";
import { type Host, ignore, LEFT } from "../host/host.js";
import { afterRealTime } from "../host/real-timers.js";
import { runIn, stepScope } from "../host/scope.js";
import { type Chunks, Halves } from "./chunks.js";
import { Deadlines } from "./deadlines.js";
import { LOST_MILLIS } from "./lost-tries.js";
import type { CallObserver } from "./plugins.js";

/** The time that a try gets to obey the abort of its time-out, before its run ends. */
const OBEY_MILLIS = 250;

export type Outcome = { readonly result: Data } | { readonly error: unknown };

/** Learns how the try of a step ends. */
export interface TryListener {
  finish(step: Step, outcome: Outcome): void;
  /** Forgets a step whose result cannot be stored, which ends the run. */
  drop(step: Step): void;
}

/** One call of a step's work. */
class Try implements RunningStep {
  readonly name: string;
  private readonly controller = new AbortController();
  isOver = false;
  /** Ends the grace that a settling has given this try. */
  grace: NodeJS.Timeout | undefined;
  private readonly halves = new Halves();
  readonly #step: Step;
  readonly #number: number;

  /** @param isSpared whether the work goes on when the mesh stops the run */
  constructor(step: Step, readonly isSpared: boolean, private readonly tries: Tries, readonly heartbeat: () => void) {
    this.name = step.name;
    this.#step = step;
    this.#number = 1 + step.retried + step.dropped;
  }

  get idempotencyKey(): string {
    return this.tries.keyOf(this.name);
  }

  get tryNumber(): number {
    this.#step.hasAskedForTry = true;
    return this.#number;
  }

  get signal(): AbortSignal {
    return this.controller.signal;
  }

  get checkpoint(): Checkpoint {
    return this.tries.checkpoints.of(this.name, this.isSpared, () => {
      this.heartbeat();
      if (this.isOver) throw this.whyOver("save");
    });
  }

  readonly emit = (chunk: Data): Promise<void> => {
    this.heartbeat();
    return this.isOver ? this.tries.rejection(this, this.whyOver("emit")) : this.tries.chunks.emit(this.name, chunk, this.halves);
  };

  private whyOver(action: string): Error {
    return (this.signal.reason as Error | undefined) ?? new Error(`step '${this.name}' has ended; ${action} before its work returns`);
  }

  end(): void {
    this.isOver = true;
    clearTimeout(this.grace);
  }

  abort(reason: Error): void {
    this.end();
    this.controller.abort(reason);
  }
}

interface Working {
  readonly source: Step;
  returned?: Promise<unknown>;
  /** By the monotonic clock. */
  timedOutAt?: number;
}

/** Calls the work of steps, stores their results, and aborts them. `Steps` decides when a step gets a try. */
export class Tries {
  readonly checkpoints: Checkpoints;
  /** The work that has not returned, also after a time-out. */
  private readonly working = new Map<Try, Working>();
  /** The steps with late results, until those are kept. */
  private readonly ending = new Set<Promise<void>>();

  constructor(
    private readonly host: Host,
    private readonly history: History,
    private readonly values: HandlerValues,
    readonly chunks: Chunks,
    private readonly observer: CallObserver,
    private readonly listener: TryListener,
  ) {
    this.checkpoints = new Checkpoints(host, history, values);
  }

  /** Begins a try. Resolves when its work has returned, and its outcome is kept. */
  begin(step: Step): Promise<void> {
    this.observer.beginTry(this.working);
    const ended = this.work(step);
    if (this.mayEndLate(step)) {
      this.ending.add(ended);
      void ended.then(() => this.ending.delete(ended));
    }
    return ended;
  }

  /** Returns whether the result of a step still counts after the loss of its run. */
  private mayEndLate(step: Step): boolean {
    return step.isShielded && this.history.requests.late !== undefined;
  }

  private work(source: Step): Promise<void> {
    const { name, plan: { work, context, isAtMostOnce, onTaskCall } } = source;
    const { mode, run } = this.host;
    const step = new Try(source, isAtMostOnce && this.mayEndLate(source), this, () => deadlines.beat());
    const beganAt = mode.timesSteps ? performance.now() : 0;
    const noteLength = (): void => {
      if (mode.timesSteps) source.tookMillis = Math.floor(performance.now() - beganAt);
    };
    const working: Working = { source };
    const expire = (error: TimedOut): void => {
      working.timedOutAt = performance.now();
      noteLength();
      this.listener.finish(source, { error });
      step.abort(error);
    };
    const deadlines: Deadlines = new Deadlines(source, expire);
    const leavesInTime = (): boolean => {
      deadlines.stop();
      step.end();
      this.working.delete(step);
      this.observer.endTry(name);
      const hasExpired = working.timedOutAt !== undefined;
      if (!hasExpired) noteLength();
      else if (mode.isExact) this.host.wake();
      return !hasExpired;
    };
    const call = (): Promise<unknown> => new Promise((resolve) => resolve(run.work ? run.work(name, () => work(step)) : work(step)));
    this.working.set(step, working); // the work may end its own run at once
    working.returned = runIn(stepScope(this.host, step, context, onTaskCall), call);
    return working.returned.then(
      (result) => (leavesInTime() ? this.keep(source, result) : undefined),
      (error: unknown) => (leavesInTime() ? this.listener.finish(source, { error }) : undefined),
    );
  }

  /** Stores a result. A trouble here is no failure of the work, so the handler must not catch it. */
  private keep(step: Step, value: unknown): Soon<void> {
    if (!this.host.takesWork && !(this.mayEndLate(step) && this.host.loss)) return;
    const what = `step '${step.name}' has run, but its result`;
    const refuse = (error: unknown): void => {
      this.listener.drop(step);
      if (error !== LEFT) this.host.refuse(messageOf(error));
      this.host.wake();
    };
    try {
      const data = this.values.write(what, value, step.schema, { keepsUndeclared: true });
      const stored = soon(data, (it) => this.host.upload(what, (step.fresh = it)));
      return stored instanceof Promise ? stored.then((it) => this.addResult(step, it)).catch(refuse) : this.addResult(step, stored);
    } catch (error) {
      refuse(error);
    }
  }

  private addResult(step: Step, result: Data): void {
    const { requests } = this.history;
    const isTagged = !this.host.mode.marksHistory && typeof step.fresh === "string" && hasTags(step.fresh);
    if (isTagged) this.history.markAdditions();
    if (this.mayEndLate(step)) requests.late?.add(step.name, result, isTagged ? ADDITIONS : undefined);
    const request = storing(step.name, result, step.tookMillis);
    if (step.plan.isRepeatable && !step.isShielded) requests.addRepeatable(request);
    else requests.addAhead(request);
    this.listener.finish(step, { result });
  }

  /** Returns the idempotency key of a step. Refuses the call if the mesh has sent no seed. */
  keyOf(step: string): string {
    const announced = readAnnouncement(this.history.text(ANNOUNCED.of(step))).key;
    if (announced) return announced;
    const { seed } = this.host.run.claimed;
    if (seed) return idempotencyKeyOf(seed, step);
    const why = `step '${step}' asks for its idempotency key, for which all peers need release 0.6; finish the upgrade, and retry this task`;
    if (!this.host.isOver) this.host.refuse(why);
    throw refusal(why);
  }

  /** Returns a rejection that belongs to a step, whichever callback drops it. */
  rejection(step: StepContext, reason: Error): Promise<never> {
    return runIn(stepScope(this.host, step), () => Promise.reject(reason));
  }

  /** @param spares whether the steps inside `uncancellable` that start at most once go on */
  abort(reason: () => Error, spares: boolean): void {
    this.observer.rest();
    for (const step of this.working.keys()) {
      if (!(spares && step.isSpared)) runIn(stepScope(this.host, step), () => step.abort(reason()));
    }
  }

  /** Aborts the working tries of some steps. A result that one of them still returns is stored. */
  interrupt(applies: (step: Step) => boolean, reason = (): Error => new Cancelled("the task stops its work")): void {
    for (const [step, { source }] of this.working) {
      if (step.isOver || !applies(source)) continue;
      source.isInterrupted = true;
      runIn(stepScope(this.host, step), () => step.abort(reason()));
    }
  }

  /** Interrupts tries for a settling. A try with an open undo first works on for the `undoGrace` of its kind. */
  interruptAfterGrace(applies: (step: Step) => boolean): void {
    for (const [step, { source }] of this.working) {
      if (step.isOver || step.grace || !applies(source)) continue;
      const { graceMillis } = source.plan;
      source.isInterrupted = true;
      const expire = (): void => void (step.isOver || this.endGrace(source));
      if (!graceMillis || source.stands) expire();
      else {
        step.grace = setTimeout(expire, graceMillis);
        this.host.run.setAlarm?.(graceMillis, expire);
      }
    }
  }

  private endGrace(step: Step): void {
    this.interrupt((it) => it === step);
    if (step.plan.graceMillis === undefined || step.stands) return;
    this.values.warnings.add(
      `step '${step.name}' was interrupted after its grace of ${step.plan.graceMillis} ms, and may still have its effect after its undo;` +
        " raise undoGrace, or let the other system refuse the keys that were undone",
    );
  }

  /** The steps with a timed-out try that still works. */
  get overdue(): Step[] {
    return [...this.working.values()].filter((it) => it.timedOutAt !== undefined).map((it) => it.source);
  }

  /** The steps with such a try for which a settling still waits. */
  get awaitedOverdue(): Step[] {
    return [...this.working.values()].filter(({ timedOutAt = -Infinity }) => performance.now() - timedOutAt < LOST_MILLIS).map((it) => it.source);
  }

  /** Waits briefly for the tries with an undo that have just timed out, so that those which stop need no timer. */
  async awaitStops(): Promise<void> {
    for (const { source, returned, timedOutAt = -Infinity } of this.working.values()) {
      const leftMillis = timedOutAt + OBEY_MILLIS - performance.now();
      if (!source.plan.hasUndo || source.stands || leftMillis <= 0) continue;
      let stopTimer = ignore;
      await Promise.race([Promise.allSettled([returned]), new Promise<void>((resolve) => (stopTimer = afterRealTime(leftMillis, resolve)))]);
      stopTimer();
    }
  }

  get hasSparedWork(): boolean {
    return [...this.working.keys()].some((it) => it.isSpared && !it.isOver);
  }

  get isIdle(): boolean {
    return this.working.size + this.ending.size === 0 && !this.history.requests.late?.sent;
  }

  /** Resolves when all work has returned, and its late results are sent. */
  async idle(): Promise<void> {
    await Promise.allSettled([...Array.from(this.working.values(), async (it) => it.returned), ...this.ending]);
    await this.history.requests.late?.sent;
  }
}
