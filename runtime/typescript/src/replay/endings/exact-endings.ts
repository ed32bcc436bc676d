import type { Data } from "../../values/data.js";
import type { Soon } from "../../values/soon.js";
import { Cancelled, PermanentFailure } from "../../workflow/errors.js";
import { haltForSequel } from "../calls/course.js";
import { isOfLoser } from "../calls/undos.js";
import { isOrHasCancel } from "../flow/cancellation.js";
import type { ChosenWait, Endings, HandlerCode, Unwinding } from "../flow/endings.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { untilRejectionsAreKnown } from "../flow/turns.js";
import { ChildTask, isStep, type Source, type Undo } from "../history/sources.js";
import { stackOf } from "../history/stacks.js";
import { CANCEL, CONTINUE_AS_NEW, UNWIND } from "../host/entries.js";
import { readReason, type Reason, writeReason } from "../host/entry-values.js";
import { ExactCancellation } from "./exact-cancellation.js";
import { ExactUndos, hasEffect, meetOrStore } from "./exact-undos.js";
import { countsAttempts, HandlerFailure } from "./handler-failure.js";
import { errorText, type RunReport } from "./run-report.js";

/**
 * Takes an exact task from the call of its handler to its last report: stop, settle, undo, end.
 *
 * See "Endings" in docs/internals/histories.md. The cancel is in exact-cancellation.ts, the settling in flow/settling.ts, and the undos in exact-undos.ts.
 */
export class ExactEndings implements Endings, Unwinding {
  readonly cancels: ExactCancellation;
  readonly drainsAfterEnd = true;
  private readonly flow: Flow;
  private readonly undos: ExactUndos;

  constructor(private readonly door: Door, private readonly report: RunReport) {
    this.flow = door.flow;
    this.cancels = new ExactCancellation(door.flow);
    this.undos = new ExactUndos(door);
  }

  run(code: HandlerCode): Promise<Data> {
    return this.after(this.handle(code));
  }

  /** Returns the handler's result, once its started calls have ended. */
  private async handle(code: HandlerCode): Promise<Data> {
    const { flow, turns } = this.door;
    let result: Data = "";
    try {
      const returned = await code.callHandler();
      if (!this.cancels.isSeen) result = await code.encoded(returned);
      if (flow.notGot().length > 0) await turns.run(this.awaitStarted());
    } catch (error) {
      if (!this.isCancel(error)) throw error;
    }
    if (flow.notGot().length > 0) await turns.run(this.awaitStarted());
    await untilRejectionsAreKnown(flow.host);
    for (const error of flow.host.unhandled.values()) if (!this.isCancel(error) && !(error instanceof Cancelled)) throw error;
    return result;
  }

  private isCancel(error: unknown): boolean {
    return !this.flow.halted && this.cancels.isSeen && isOrHasCancel(error);
  }

  /** Gets each started call that has not lost and that the handler has not got. After a cancel, only the shielded ones are left. */
  private awaitStarted(): Promise<void> {
    const { flow, cancels: { isSeen } } = this;
    return this.door.turns.getAll(() => flow.notGot().filter((it) => it.isShielded || !isSeen), flow.host.main);
  }

  /** Returns the result of the task, or throws its failure. A stored `unwind:` decides which, whatever the handler does. */
  private async after(handled: Promise<Data>): Promise<Data> {
    const { flow } = this;
    const { cancels, history, host } = flow;
    let result: Data | undefined;
    let thrown: Error | undefined;
    try {
      result = await handled;
    } catch (error) {
      host.checkGoesOn();
      if (flow.isStuck || !(flow.sequel ?? history.has(UNWIND.entry))) {
        await this.afterFailure(error);
        throw error;
      }
      if (error instanceof Error && error !== flow.halted) thrown = error;
      if (!flow.halted) await this.replayCleanUps();
    }
    const reason: Reason = readReason(history.text(UNWIND.entry)) ?? { cause: cancels.isSeen ? "cancel" : "return" };
    if (reason.cause !== "return") flow.sequel = undefined;
    else if (result === undefined && !flow.sequel) throw host.wrongVersion(history.leftOut("does not return"));
    await this.unwind(reason);
    if (reason.cause === "failure") throw thrown ?? new PermanentFailure(reason.error);
    return reason.cause === "cancel" ? "" : (result ?? "");
  }

  /** Lets the other branches of a failed handler meet their entries before `unwind:`, where the border halts them. */
  private async replayCleanUps(): Promise<void> {
    try {
      await this.door.turns.stopAbandoned();
    } catch (error) {
      if (this.flow.isStuck || error !== this.flow.halted) throw error;
    }
  }

  async afterFailure(error: unknown): Promise<void> {
    const { flow, door: { turns } } = this;
    const { history, host } = flow;
    if (host.isOver || flow.isStuck || flow.isEnding) return;
    const unknown = flow.unknownIn(error);
    const failure = new HandlerFailure(flow, error);
    const mayHaveEnded = countsAttempts(flow) || failure.isFinal || failure.replayed.length > 0;
    if (!unknown && !history.isReplayed && mayHaveEnded) await turns.stopAbandoned(); // an earlier run may have begun their clean-ups
    if (turns.hasParked && !flow.interception) this.report.withdrawSiblings(error); // an interceptor may yet make the error final
    // A result that is stored meanwhile can make the failure final.
    if (!failure.isFinal) await flow.steps.drain();
    if (!failure.isFinal) return;
    turns.listeners.warnOfSkippedCleanUp();
    if (!unknown) await turns.stopAbandoned();
    for (const it of flow.notGot().filter((call) => call.isShielded)) await turns.awaitEnd(it);
    if (!history.hasExactMark) return;
    if (unknown) throw flow.stickAtUnknown(unknown, error);
    const original = failure.sources.filter(isStep).find((it) => it.failure?.error === error)?.failure?.original;
    history.noteStack(stackOf(original ?? error)); // the undos may take further runs, which have only a copy of the error
    await this.unwind({ cause: "failure", error: errorText(error) });
  }

  private async unwind(reason: Reason): Promise<void> {
    const { door, flow, report } = this;
    const { history } = flow;
    const undos = [...flow.undos.values()].filter((it) => reason.cause !== "return" || isOfLoser(it));
    flow.host.checkGoesOn();
    door.turns.abandonAll();
    flow.beginEnding();
    if (history.has(UNWIND.entry)) this.resume();
    else this.begin(reason, undos);
    if (flow.started.size + undos.length > 0 || !flow.steps.tries.isIdle) await door.turns.settling.stopAll(reason.cause === "return");
    if (undos.length > 0) await door.turns.run(this.undo(undos));
    if (reason.cause === "failure" && history.has(UNWIND.entry)) {
      flow.checkReplayed("has ended");
      report.unwoundError = reason.error;
    }
    if (reason.cause !== "return") report.settled = reason.cause === "cancel" ? "cancelled" : "";
  }

  private begin(reason: Reason, undos: readonly Undo[]): void {
    const { flow } = this;
    const open = [...flow.started].filter((it) => it instanceof ChildTask && !flow.hasEnded(it));
    const mayYetAct = ({ source }: Undo): boolean => source.isShielded && !flow.hasEnded(source);
    const isNeeded = open.some((it) => !it.isShielded) || undos.some((it) => hasEffect(flow, it.source) || mayYetAct(it));
    flow.staysRetryable = !isNeeded && reason.cause === "failure";
    if (flow.staysRetryable && flow.history.isReplayed) flow.keyState.save();
    else flow.checkReplayed("has ended");
    if (isNeeded && reason.cause === "failure") this.report.noteDecision();
    if (isNeeded) flow.history.store(UNWIND.entry, writeReason(reason));
  }

  private resume(): void {
    const { history, host, steps } = this.flow;
    if (!history.isAtEnding) throw host.wrongVersion(history.leftOut("has ended"));
    history.meetEnding();
    // The first ending has awaited the wanted steps inside `uncancellable`, so an open one comes from a handler that has gone further.
    for (const step of steps.all) if (step.isWanted) steps.giveUp(step);
  }

  undo(undos: readonly Undo[]): Promise<void> {
    return this.undos.run(undos);
  }

  // -- while the handler runs

  awaits(): boolean {
    return true;
  }

  deliverCancel(wait: ChosenWait): void {
    if (this.cancels.hasHit(wait.call) || wait.position() === Infinity) throw this.door.turns.settling.storeCancel(wait.call);
  }

  beforeWrongVersion(): void {
    this.undos.leaveIfPassed();
  }

  requireUndos(): Unwinding {
    return this;
  }

  stopWork(): Promise<void> {
    meetOrStore(this.flow, this.flow.nextName(UNWIND.prefix));
    return this.door.turns.settling.stopAll();
  }

  drop(calls: readonly Source[]): void {
    this.undos.drop(calls);
  }

  continueAsNew(payload: Soon<Data>): Promise<never> {
    const { cancels, door, flow } = this;
    cancels.enter(flow.host.main); // no shield lets a cancelled task continue
    cancels.checkMayStart();
    return door.turns.leaveAlone(async () => {
      await this.awaitStarted();
      return door.promise(() => {
        this.crossToContinue();
        return door.turns.chore(() => haltForSequel(flow, payload));
      });
    });
  }

  private crossToContinue(): void {
    const { history } = this.flow;
    if (readReason(history.text(UNWIND.entry))?.cause === "return") return;
    if (history.has(CANCEL.entry)) throw this.cancels.refuse(CONTINUE_AS_NEW.entry);
    this.flow.beginNew(CONTINUE_AS_NEW.entry);
  }

  // -- after the handler

  /** Makes losers of these calls. */
  abandon(sources: readonly Source[]): void {
    for (const it of sources) it.isWanted = false;
  }

  finishKeyState(): Promise<void> {
    return this.flow.keyState.finish();
  }

  beforeRetry(failed: readonly Source[]): void {
    this.report.skipFutileRetries(failed);
  }

  awaitAborted(): Promise<void> {
    return this.flow.steps.tries.awaitStops();
  }
}
