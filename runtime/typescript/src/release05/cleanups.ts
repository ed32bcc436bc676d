import { sequelOf } from "../replay/calls/course.js";
import type { RunReport } from "../replay/endings/run-report.js";
import { isOrHasCancel } from "../replay/flow/cancellation.js";
import type { ChosenWait, Endings, HandlerCode, Unwinding } from "../replay/flow/endings.js";
import type { Flow } from "../replay/flow/flow.js";
import type { Door } from "../replay/flow/pending.js";
import { untilRejectionsAreKnown } from "../replay/flow/turns.js";
import type { WrittenState } from "../replay/history/key-state.js";
import { isStep, type Source, type Step } from "../replay/history/sources.js";
import { storing } from "../replay/history/unsent-requests.js";
import { CANCEL, CONTINUE_AS_NEW, STATE_COUNTS } from "../replay/host/entries.js";
import type { End } from "../replay/host/run.js";
import type { Data } from "../values/data.js";
import { InvalidValue } from "../values/errors.js";
import type { Soon } from "../values/soon.js";
import { CleanupCancellation } from "./cleanup-cancellation.js";
import { CleanupState } from "./cleanup-state.js";
import { LateResults } from "./late-results.js";

/**
 * The endings of kinds that are not exact: nothing settles, nothing is undone, and a second task gets the cancel.
 *
 * See "Other kinds" in docs/internals/histories.md. The cancel is in cleanup-cancellation.ts, the state of a key in cleanup-state.ts,
 * and the results of a stopped run in late-results.ts.
 */
export class Cleanups implements Endings {
  readonly cancels: CleanupCancellation;
  protected readonly flow: Flow;
  private readonly state: CleanupState;

  constructor(protected readonly door: Door, protected readonly report: RunReport) {
    const { history, host, steps } = (this.flow = door.flow);
    this.cancels = new CleanupCancellation(host, history, steps);
    this.state = new CleanupState(door.flow, this.cancels);
    if (host.isAtLevel3) history.requests.late = new LateResults(host, history.requests);
  }

  /** Release 0.4 aborted the steps at once, but it had neither interceptors nor steps that start at most once. */
  get drainsAfterEnd(): boolean {
    const { host, interception, steps } = this.flow;
    return !host.isAs04 || interception !== undefined || steps.working.some((it) => it.plan.isAtMostOnce);
  }

  async run(code: HandlerCode): Promise<Data> {
    const { flow, turns } = this.door;
    let result: Data = "";
    try {
      result = await code.encoded(await code.callHandler());
    } catch (error) {
      if (!this.isCancel(error)) {
        const owed = this.stepsOwedAfter(error);
        if (owed.length > 0) await this.finishOnly(owed);
        throw error;
      }
    }
    if (flow.notGot().length > 0) await turns.run(turns.getAll(() => flow.notGot(), flow.host.main));
    await untilRejectionsAreKnown(flow.host);
    for (const error of flow.host.unhandled.values()) if (!this.mayStayUnhandled(error)) throw error;
    return result;
  }

  private isCancel(error: unknown): boolean {
    return !this.flow.halted && this.flow.history.has(CANCEL.entry) && isOrHasCancel(error);
  }

  protected mayStayUnhandled(error: unknown): boolean {
    return this.isCancel(error);
  }

  /** Returns the steps inside `uncancellable` that must still run, because an error fails the task for good. */
  private stepsOwedAfter(error: unknown): Step[] {
    const { halted, history, host, steps } = this.flow;
    if (host.isOver || halted || !history.isReplayed) return [];
    const owed = [...steps.all].filter((it) => it.isShielded && it.isWanted && !it.isSeen && !history.has(it.entry));
    return owed.length > 0 && this.report.isForGood(error) ? owed : [];
  }

  /** Runs these steps of a failed handler to their ends, and starts no others. */
  private async finishOnly(owed: readonly Step[]): Promise<void> {
    const { history, steps, values } = this.flow;
    await steps.drain();
    for (const step of steps.all) if (!owed.includes(step)) steps.giveUp(step);
    for (const step of owed) {
      await this.door.turns.awaitEnd(step);
      if (!history.has(step.entry)) values.warnings.add(`step '${step.name}' inside uncancellable has failed, too; fix the cause, and retry this task`);
    }
  }

  // -- while the handler runs

  awaits(source: Source): boolean {
    return isStep(source);
  }

  deliverCancel(wait: ChosenWait): void {
    this.cancels.replay(wait.call);
    if (wait.position() < Infinity) return;
    this.door.turns.meetWaits();
    this.flow.beginNew(wait.call); // throws the cancel
  }

  requireUndos(what: string): Unwinding {
    throw new InvalidValue(`${what}, but the kind '${this.flow.kind.name}' is not exact; declare it with { exact: true }`);
  }

  afterKeyWrite(written: WrittenState): void {
    this.state.noteWrite(written);
  }

  continueAsNew(payload: Soon<Data>): Promise<never> {
    this.cancels.replay(CONTINUE_AS_NEW.entry);
    return this.leave(payload);
  }

  private async leave(payload: Soon<Data>): Promise<never> {
    const { door, flow } = this;
    await door.turns.getAll(() => flow.notGot(), this.cancels.scope);
    return door.promise(() => {
      this.crossToContinue();
      return door.turns.chore(() => this.endWithSequel(payload));
    });
  }

  protected crossToContinue(): void {
    this.flow.beginNew(CONTINUE_AS_NEW.entry);
    if (this.flow.history.has(CANCEL.entry)) throw this.cancels.cancel();
  }

  protected async endWithSequel(payload: Soon<Data>): Promise<never> {
    const { host } = this.flow;
    await untilRejectionsAreKnown(host);
    for (const error of host.unhandled.values()) throw error;
    throw host.leave(await sequelOf(this.flow, payload));
  }

  // -- after the handler

  finishKeyState(): Promise<void> {
    return this.state.finish();
  }

  beforeRetry(failed: readonly Source[]): void {
    if (this.flow.host.isAs04) return;
    this.warnOfZeroRetries(failed.filter(isStep));
    this.report.skipFutileRetries(failed);
  }

  private warnOfZeroRetries(failed: readonly Step[]): void {
    const step = failed.find((it) => it.plan.hasOwnZero);
    if (!step || this.flow.kind.retries === 0) return;
    this.flow.values.warnings.add(`step '${step.name}' has 0 retries, but each retry of its task runs it again; give it 'finalFailure' or 'atMostOnce'`);
  }

  beforePermanentFailure(): Promise<void> {
    return this.state.warnOfFailure();
  }

  addLastNotes(end: End): void {
    const { history, host } = this.flow;
    if (end.error === undefined && !end.waitFor) this.state.addNote();
    // Only the run knows whether the empty result of a clean-up is the handler's own.
    if ((end.result ?? end.resultBase64) === "" && this.cancels.isPending && (host.run.claimed.level ?? 0) >= 4) history.requests.add(storing(STATE_COUNTS.entry));
  }
}
