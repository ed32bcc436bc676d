import { textOf } from "../../values/data.js";
import { messageOf } from "../../values/errors.js";
import { isRefusal, markRefusal } from "../../workflow/defects.js";
import { Cancelled, describe, isOutcomeUnknown, NotCompleted, OutcomeUnknown, PermanentFailure, RetryAfter, StepStopped, TimedOut, WrongVersion } from "../../workflow/errors.js";
import { isPermanent, type Kind } from "../../workflow/kinds.js";
import { freeze, freezeUnknown, summaryIn, thaw, unknownOutcome } from "../history/failures.js";
import type { HandlerValues } from "../history/handler-values.js";
import type { Entry, History } from "../history/history.js";
import { type Failure, isStep, type Source, type Step } from "../history/sources.js";
import { unsent } from "../history/unsent-requests.js";
import { ANNOUNCED, CAUSE, CHILD, ENDED, RETRIED, START, SUPPLIED, UNKNOWN, WINNER } from "../host/entries.js";
import { writeAnnouncement } from "../host/entry-values.js";
import type { Host } from "../host/host.js";
import type { Chunks } from "./chunks.js";
import { LostTries } from "./lost-tries.js";
import type { CallObserver } from "./plugins.js";
import { type Outcome, Tries, type TryListener } from "./tries.js";
import { TryNote } from "./try-note.js";

const MAX_PARALLEL = 32;

/** Queues and retries the steps of one run, and keeps their failures. `Tries` calls their work. */
export class Steps implements TryListener {
  /** Without the steps whose results the handler has got, so that a long run does not keep their functions. */
  readonly all = new Set<Step>();
  readonly tries: Tries;
  readonly lost: LostTries;
  readonly tryNote: TryNote;
  /** Whether a stopping worker has kept a due step from starting. */
  isHeldBack = false;
  readonly running = new Set<Step>();
  /** Until the timer of a retry is over. */
  readonly paused = new Set<Step>();
  readonly queued = new Set<Step>();
  /** The steps whose failure is in no entry. */
  private readonly failed: Step[] = [];
  private readonly done: [Step, Outcome][] = [];
  /** The steps that have begun, until their outcomes are recorded. */
  private readonly begun = new Set<Step>();
  /** The kind with the further classes of errors that a step lists, by that step. */
  private readonly listings = new Map<string, Kind>();

  constructor(
    private readonly host: Host,
    private readonly history: History,
    private readonly kind: Kind,
    private readonly values: HandlerValues,
    chunks: Chunks,
    observer: CallObserver,
  ) {
    this.tries = new Tries(host, history, values, chunks, observer, this);
    this.lost = new LostTries(history);
    this.tryNote = new TryNote(host, (step, error) => this.isPermanent(step, error));
  }

  add(step: Step): void {
    const { history } = this;
    this.all.add(step);
    if (step.plan.doNotRetry) this.listings.set(step.name, { ...this.kind, doNotRetry: [...(this.kind.doNotRetry ?? []), ...step.plan.doNotRetry] });
    history.meet(step.name);
    while (history.has(START.of(step.retryTimer(1)))) {
      step.retried++;
      if (history.position(START.of(step.retryTimer())) < history.position(RETRIED.entry)) step.forgiven++;
      history.meet(step.retryTimer());
    }
    for (; history.has(step.unseenEntry(1)); step.unseen++) {
      history.meet(step.unseenEntry(1));
      if (history.value(step.unseenEntry(1)).length === 0) step.dropped++;
    }
    const unseen = this.unseenFailure(step);
    if (unseen) {
      const frozen = textOf(unseen.value);
      // An earlier run may have gone on with later outcomes while this step worked.
      const position = frozen === unknownOutcome(step.name) ? history.nextPosition() : unseen.position;
      step.failure = { position, error: this.thaw(step.name, frozen), frozen };
    }
    if (this.host.mode.isExact) {
      this.lost.meet(step);
      step.failure = this.suppliedFailure(step.name) ?? step.failure;
    }
    this.want(step);
  }

  /** Returns the failure that an operator has given a step or a child. */
  suppliedFailure(name: string): Failure | undefined {
    const entry = this.history.entries.get(SUPPLIED.of(name));
    return entry?.value ? this.failure(name, entry.position, new PermanentFailure(textOf(entry.value))) : undefined;
  }

  /** Returns the failure of a child or a predecessor. */
  failureOfTask(name: string): Failure {
    const position = this.history.position(ENDED.of(name));
    if (this.history.has(UNKNOWN.of(name))) return this.failure(name, position, new OutcomeUnknown(this.history.text(ENDED.of(name))));
    const frozen = this.history.position(CAUSE.of(name)) === position - 1 ? this.history.text(CAUSE.of(name)) : "";
    const summary = summaryIn(frozen);
    try {
      if (frozen) return this.failure(name, position, Object.assign(thaw(frozen, this.kind, this.host.mode), summary));
    } catch {
      // The child's error has a class that only its own program knows.
    }
    const supersededBy = this.history.text(WINNER.of(name));
    return this.failure(name, position, Object.assign(new NotCompleted(this.history.text(ENDED.of(name))), summary, supersededBy && { supersededBy }));
  }

  private listingOf(name: string): Kind {
    return this.listings.get(name) ?? this.kind;
  }

  /** Returns whether the error of a step, or its copy, is one that no retry can help. */
  isPermanent(step: Step, error: unknown): boolean {
    return isPermanent(error, this.listingOf(step.name));
  }

  thaw(name: string, frozen: string): Error {
    try {
      return thaw(frozen, this.listingOf(name), this.host.mode);
    } catch (error) {
      throw this.host.wrongVersion(`this code cannot create the failure of '${name}' again: ${messageOf(error)}`);
    }
  }

  /** Copies an error, and warns if the copy lacks something. */
  failure(name: string, position: number, thrown: unknown): Failure {
    if (this.host.mode.isExact && CHILD.has(name) && isOutcomeUnknown(thrown)) {
      const frozen = freezeUnknown(messageOf(thrown));
      return { position, error: this.thaw(name, frozen), frozen };
    }
    const isRefused = this.host.hasFixMark && isRefusal(thrown);
    const { entry, losses, hasNamelessClass } = freeze(thrown, this.listingOf(name), this.host.isAtLevel3, this.host.mode, { isAtLevel5: this.host.isAtLevel5, isRefusal: isRefused });
    const { add: warn } = this.values.warnings;
    if (losses.length > 0 && this.host.mode.warnsOfCopies) {
      warn(
        `the handler of '${this.kind.name}' gets a copy of the error of '${name}' that lacks ${losses.slice(0, 5).join(", ")};` +
          " list your classes in the 'errors' of the kind, and decide by fields that are plain data",
      );
    }
    if (hasNamelessClass) warn(`the error of '${name}' has a minified class, which a later build may mistake; give each class a field like name = "Declined"`);
    const error = this.thaw(name, entry);
    return { position, error: isRefused ? markRefusal(error) : error, frozen: entry };
  }

  isSettled(step: Step): boolean {
    return this.history.has(step.name) || this.history.has(step.failedEntry);
  }

  private unseenFailure(step: Step): Entry | undefined {
    const entry = this.history.entries.get(step.unseenEntry());
    const isForgiven = entry && entry.position < this.history.position(RETRIED.entry) && !step.plan.isAtMostOnce;
    return entry?.value && !isForgiven && !this.isSettled(step) ? entry : undefined;
  }

  private storeUnseen(step: Step, frozen: string): void {
    step.unseen++;
    this.history.store(step.unseenEntry(), frozen, frozen ? step.tookMillis : 0);
  }

  /** Stores the failures that the handler has not got, so that no wait lets their steps run again. */
  storeUnseenFailures(isUnseen = (step: Step) => !step.isSeen): void {
    if (this.failed.length === 0) return;
    for (const step of this.failed.splice(0)) {
      if (isUnseen(step) && step.failure?.frozen) this.storeUnseen(step, step.failure.frozen);
    }
  }

  /** Lets the next attempt run each failed step again, except those with a permanent failure that `stays`. */
  dropUnseenFailures(stays: (error: Error) => boolean): void {
    for (const step of this.all) {
      const { failure } = step;
      if (step.plan.isAtMostOnce) continue;
      const kept = failure && this.hasFinalFailure(step) && stays(failure.error) ? failure.frozen : "";
      const countsTry = step.hasAskedForTry && Boolean(failure?.frozen) && kept === "" && !this.isSettled(step);
      if (countsTry || (kept !== "") !== (this.unseenFailure(step) !== undefined)) this.storeUnseen(step, kept);
    }
  }

  /** Keeps the next attempt from running a step again whose failure is permanent. */
  keepFinalFailures(): void {
    for (const step of this.all) {
      if (step.failure && this.hasFinalFailure(step) && !this.unseenFailure(step)) this.storeUnseen(step, step.failure.frozen);
    }
  }

  private hasFinalFailure(step: Step): boolean {
    const { failure } = step;
    return Boolean(failure?.frozen) && !isRefusal(failure?.error) && (step.isFinal(failure?.error) || this.isPermanent(step, failure?.error)) && !this.isSettled(step);
  }

  /** The running steps, without those that a failed report has kept from beginning. Their calls may follow a child that the history lacks. */
  get working(): Step[] {
    return [...this.running].filter((it) => this.begun.has(it));
  }

  /** Returns whether a list has only steps, and each one that works, is due or is paused. */
  areAllSteps(awaited: readonly Source[]): boolean {
    const listed = new Set(awaited);
    return awaited.every(isStep) && [...this.running, ...this.queued, ...this.paused].every((it) => listed.has(it));
  }

  want(step: Step): void {
    step.isWanted = true;
    step.isGivenUp = false;
    this.enqueue(step);
  }

  private enqueue(step: Step): void {
    if (this.queued.has(step) || this.running.has(step) || this.paused.has(step) || step.failure || this.isSettled(step)) return;
    if (step.isGivenUp) return;
    (step.retried === 0 || this.history.has(step.retryTimer()) ? this.queued : this.paused).add(step);
  }

  /** Keeps a step from starting or being retried. */
  giveUp(step: Step): void {
    step.isWanted = false;
    step.isGivenUp = true;
    this.queued.delete(step);
    this.paused.delete(step);
  }

  /** Stops a step for good. See "Stopped steps" in docs/internals/histories.md. */
  stop(step: Step): void {
    if (step.isStopped) return;
    step.isStopped = true;
    this.giveUp(step);
    if (this.running.has(step)) this.tries.interrupt((it) => it === step && !it.plan.isAtMostOnce, () => stopped(step));
    else if (!step.failure && !this.isSettled(step)) this.failAsStopped(step);
  }

  private failAsStopped(step: Step): void {
    step.failure = { ...this.failure(step.name, this.history.nextPosition(), stopped(step)), tookMillis: step.tookMillis };
    this.failed.push(step);
  }

  /** Fails the steps that a settling has left without an outcome. This failure is never stored. */
  failOpen(error: Cancelled, applies: (step: Step) => boolean = () => true): void {
    const position = this.history.nextPosition();
    for (const step of this.all) {
      if (step.failure || step.plan.isDraw || this.isSettled(step) || !applies(step)) continue;
      this.giveUp(step);
      step.failure = { position, error, frozen: "" };
    }
  }

  /** Starts the timers of the timed-out tries with an undo that still work, because the run ends. */
  leaveOverdue(): void {
    if (!this.host.mode.isExact) return;
    const overdue = this.tries.awaitedOverdue.filter((it) => it.plan.hasUndo);
    for (const step of overdue) this.lost.untimed.add(step);
    this.lost.startTimers((it) => overdue.includes(it));
  }

  takeDue(mayStart: (step: Step) => boolean): Step[] {
    for (const step of this.paused) {
      if (this.history.has(step.retryTimer()) && this.paused.delete(step)) this.enqueue(step);
    }
    const due: Step[] = [];
    for (const step of this.queued) {
      if (this.running.size === MAX_PARALLEL) break;
      if (!mayStart(step)) continue;
      this.isHeldBack = this.host.mode.isExact && this.host.run.orders?.isHandingOver === true;
      if (this.isHeldBack) break;
      this.queued.delete(step);
      this.running.add(step);
      due.push(step);
    }
    return due;
  }

  announce(due: readonly Step[]): void {
    if (!this.host.mode.isExact) return;
    for (const { name, plan: { hasUndo, isAtMostOnce } } of due) {
      if (!(hasUndo || isAtMostOnce) || this.history.has(ANNOUNCED.of(name))) continue;
      this.history.store(ANNOUNCED.of(name), writeAnnouncement({ key: this.tries.keyOf(name), hasUndo, isAtMostOnce }));
    }
  }

  /**
   * @param outlastsCancel whether a step still begins if the answer to its note tells of a cancel
   * @param goesAhead whether a repeatable step begins before the mesh has the earlier results
   */
  async start(due: Step[], outlastsCancel: (step: Step) => boolean, goesAhead = false): Promise<void> {
    for (const step of due) if (step.plan.isAtMostOnce) this.storeUnseen(step, unknownOutcome(step.name));
    for (const step of due) if (step.isShielded) this.history.requests.late?.expect(step.name);
    if (!goesAhead) await this.history.flush();
    for (const step of due) {
      this.host.checkGoesOn();
      if (this.history.lacksCancel && !outlastsCancel(step)) {
        this.holdBack(step);
        continue;
      }
      this.host.hasRunStep = true;
      this.begun.add(step);
      const ended = this.tries.begin(step);
      if (this.host.run.isSerial) await ended;
    }
  }

  private holdBack(step: Step): void {
    step.isInterrupted = !step.plan.isAtMostOnce;
    this.finish(step, { error: new Cancelled(`the task was cancelled before step '${step.name}' began`) });
  }

  drop(step: Step): void {
    this.running.delete(step);
  }

  finish(step: Step, outcome: Outcome): void {
    this.done.push([step, outcome]);
    this.host.wake();
  }

  /**
   * Records the ends of steps. With `pollMillis`, waits only so long, and reads events first. With `goesAhead`, causes no report.
   *
   * @param isListening whether the run first needs each signal that has come during the work of these steps
   */
  async awaitWork(pollMillis?: number, goesAhead = false, isListening = false): Promise<void> {
    if (this.done.length === 0 && !goesAhead) await this.history.flush();
    if (this.done.length === 0 && !this.history.lacksCancel) await this.host.pause(pollMillis);
    for (let mustRead = isListening || pollMillis || this.history.lacksCancel; mustRead; ) {
      const ended = this.done.length;
      await this.history.refresh();
      mustRead = isListening && this.done.length > ended;
    }
    for (const [step, outcome] of this.done.splice(0)) this.record(step, outcome);
  }

  /** Records the ends of all wanted steps that work now, so that a retry finds them. */
  async drain(): Promise<void> {
    while ([...this.running].some((it) => it.isWanted)) await this.awaitWork();
  }

  /** Does the same after a call has failed the attempt. Sends none of the handler's requests, which may be the cause. */
  async drainAfterEnd(): Promise<void> {
    const { host } = this;
    while (host.takesWork && this.working.some((it) => it.isWanted)) {
      if (this.done.length === 0) await new Promise<void>((resolve) => (host.wake = resolve));
      for (const [step, outcome] of this.done.splice(0)) this.record(step, outcome);
    }
  }

  private record(step: Step, outcome: Outcome): void {
    const { history } = this;
    const used = step.retried - step.forgiven;
    this.running.delete(step);
    this.begun.delete(step);
    const { isInterrupted } = step;
    step.isInterrupted = false;
    const isStopped = step.isStopped && !step.plan.isAtMostOnce;
    this.tryNote.noteEnd(step, outcome, isStopped || isInterrupted);
    if (isStopped && "error" in outcome) return this.failAsStopped(step);
    if (isInterrupted && "error" in outcome) return;
    if ("result" in outcome) {
      if (!history.has(step.name)) history.append(step.name, outcome.result);
    } else if (used < step.plan.retries && !(this.isPermanent(step, outcome.error) || outcome.error instanceof WrongVersion)) {
      const backoffMillis = Math.min(step.plan.firstPauseMillis * 2 ** Math.min(used, 31), step.plan.longestPauseMillis);
      const timerMillis = outcome.error instanceof RetryAfter ? outcome.error.afterMillis : backoffMillis;
      const note = `${step.name}: ${describe(outcome.error)}`.slice(0, 200).replace(/[^ -~]/g, "?");
      step.retried++;
      history.noteStack(history.stackWith(outcome.error));
      if (!step.isGivenUp) this.host.run.logRetry?.(step.name, outcome.error);
      history.add(unsent(START.of(step.retryTimer()), { name: step.retryTimer(), timerMillis, note }));
      this.enqueue(step);
    } else if (step.plan.isAtMostOnce && outcome.error instanceof TimedOut) {
      const frozen = unknownOutcome(step.name, "has timed out");
      step.failure = { position: history.nextPosition(), error: this.thaw(step.name, frozen), frozen };
      this.storeUnseen(step, frozen);
    } else {
      const original = this.host.mode.showsOriginalErrors ? outcome.error : undefined;
      step.failure = { ...this.failure(step.name, history.nextPosition(), outcome.error), original, tookMillis: step.tookMillis };
      if (step.plan.isAtMostOnce) this.storeUnseen(step, step.failure.frozen);
      else this.failed.push(step);
    }
  }
}

function stopped(step: Step): StepStopped {
  return new StepStopped(`the handler has cancelled step '${step.name}'`);
}
