import { messageOf } from "../../values/errors.js";
import { Cancelled, describe, isOutcomeUnknown, PermanentFailure, RetryAfter } from "../../workflow/errors.js";
import { isJob, isPermanent } from "../../workflow/kinds.js";
import { policyOf } from "../../workflow/policies.js";
import type { Flow } from "../flow/flow.js";
import { failureNote } from "../history/failures.js";
import { isStep, type Source } from "../history/sources.js";
import { stackOf } from "../history/stacks.js";
import { storing } from "../history/unsent-requests.js";
import { DECIDED, FAILED, LAST_ATTEMPT, LAST_FAILURE, NEXT_KEY_STATE, NOTE, POLICY, REFUSED, SETTLED, UNDO, UNWIND } from "../host/entries.js";
import { writeWaitNote } from "../host/entry-values.js";
import type { End } from "../host/run.js";
import { countsAttempts, HandlerFailure, isLastAttempt, isRetryFutile } from "./handler-failure.js";

const MAX_ERROR = 2000;
const TO_END = "to end such tasks, throw a PermanentFailure";

/** Returns a text that the mesh takes as the error of a task. */
export function fitError(text: string): string {
  return text.slice(0, MAX_ERROR).replace(/\p{Surrogate}/gu, "?") || "an error without a message";
}

export function errorText(error: unknown): string {
  return fitError(error instanceof PermanentFailure ? messageOf(error) : describe(error));
}

/** Says how a task gets past a failure or a time-out that each try replays. Returns an empty text for any other defect. */
function remedyFor({ history, timeouts }: Flow, { chain, replayed: [call] }: HandlerFailure): string {
  if (call === undefined) {
    const timer = chain.map((it) => timeouts.get(it as Error)).find(Boolean);
    return timer ? `; each try replays this time-out of '${timer}', so run the task again from that call, or catch the error; ${TO_END}` : "";
  }
  if (!history.has(FAILED.of(call)) && !history.has(REFUSED.of(call))) return "; retry that task, or cancel this one";
  return `; each try replays this failure of '${call}', so run the task again from that call, or cancel it; ${TO_END}`;
}

/** Decides what the last report of a run says: the end after an error of the handler, and the last notes. `HandlerFailure` says which errors are final. */
export class RunReport {
  thrown: unknown;
  failedStep: string | undefined;
  /** The error with which the task has unwound, so that no retry can help. */
  unwoundError: string | undefined;
  /** The value of `note:settled`, once an ending has left nothing open. */
  settled: "" | "cancelled" | undefined;
  /** The error of a step, if the handler has let its copy out. */
  private original: unknown;
  private hasUndone = false;
  /** Whether the handler of a run that waits for a fix has ended with a decision. */
  private isDecided = false;

  constructor(private readonly flow: Flow) {}

  /** The error for the log, and for the stack on the task. */
  get shown(): unknown {
    return this.original ?? this.thrown;
  }

  /** Waits for the steps that work, and returns the end that an error of the handler leads to. */
  async fail(error: unknown): Promise<End> {
    const { flow, flow: { history, host } } = this;
    host.checkGoesOn();
    this.thrown = error;
    if (flow.isStuck && history.isReplayed && !this.defectIn(error)) flow.keyState.save();
    await flow.steps.drain();
    const defect = this.defectIn(error);
    const failure = defect ?? new HandlerFailure(flow, error);
    const steps = failure.sources.filter(isStep);
    this.thrown = failure.error;
    this.failedStep = steps[0]?.name;
    this.original = steps.find((it) => it.failure?.error === failure.error)?.failure?.original;
    if (history.isReplayed && !defect) host.run.noteFailureAtEnd?.();
    if (this.unwoundError !== undefined) return { error: this.unwoundError, permanent: true };
    const end = this.wrongVersionAfter(failure) ?? (defect ? this.endAfterDefect(defect) : this.endAfter(failure));
    if (end.permanent && flow.endings.beforePermanentFailure) await flow.endings.beforePermanentFailure();
    const isRetried = host.takesNotes && !end.permanent && !end.wrongVersion;
    flow.steps.dropUnseenFailures((it) => (isRetried || (defect !== undefined && history.isReplayed)) && !failure.chain.includes(it));
    if (isRetried) this.prepareRetry(failure);
    // The state of the key may lack an effect, and a permanent failure would pass that key on.
    if (end.permanent && host.isAtLevel3 && !history.hasExactMark && host.run.claimed.serialKey && failure.chain.some(isOutcomeUnknown)) {
      history.requests.add(storing(LAST_ATTEMPT.entry));
      return { ...end, permanent: false };
    }
    return end;
  }

  /** Drops what other branches have begun after a typo, because the fixed branch will make its calls first. */
  withdrawSiblings(error: unknown): void {
    const { history, host } = this.flow;
    if (host.waitsForFix && !host.isOver && this.defectIn(error)?.sources.length === 0) history.requests.withdrawCalls();
  }

  /** Makes this attempt the last one, if no retry can get past these failed calls. */
  skipFutileRetries(failed: readonly Source[]): void {
    if (countsAttempts(this.flow) ? isRetryFutile(this.flow, failed) : this.isDecided) this.flow.history.requests.add(storing(LAST_ATTEMPT.entry));
  }

  /** Returns whether the task will not be retried after this error. */
  isFinal(error: unknown): boolean {
    return new HandlerFailure(this.flow, error).isFinal;
  }

  /** Returns whether this error ends the task whatever its retries are. */
  isForGood(error: unknown): boolean {
    const failure = new HandlerFailure(this.flow, error);
    return failure.isForGood && !failure.isRefused;
  }

  /** Tells the mesh that a failure is a decision. Without this note, the mesh lets the task wait for a fix. */
  noteDecision(): void {
    const { history, host } = this.flow;
    if (host.waitsForFix && host.isAtLevel5 && !history.has(UNWIND.entry)) history.requests.add(storing(DECIDED.entry));
  }

  /** Returns the failure of the handler or of its undo, if that failure is a defect. In a run that is not exact, only a refusal is one. */
  private defectIn(error: unknown): HandlerFailure | undefined {
    const { host, isStuck, undoing } = this.flow;
    if (!host.hasFixMark || this.settled !== undefined || (isStuck && !undoing?.failure)) return undefined;
    const failure = new HandlerFailure(this.flow, undoing?.failure ? undoing.failure.error : error);
    return (host.waitsForFix ? !failure.isFinal : failure.isRefused) ? failure : undefined;
  }

  private wrongVersionAfter(failure: HandlerFailure): End | undefined {
    const { history } = this.flow;
    // Other code has caught this failure, and gone on.
    if (failure.stored.length > 0 && !history.isReplayed) return { error: history.leftOut("fails"), wrongVersion: true };
    return failure.isMismatch ? { error: messageOf(failure.error), wrongVersion: true } : undefined;
  }

  private endAfter(failure: HandlerFailure): End {
    const permanent = failure.isForGood;
    this.isDecided = this.flow.host.waitsForFix;
    if (!permanent) this.undo(failure);
    return { error: this.text, permanent };
  }

  private endAfterDefect(failure: HandlerFailure): End {
    const { undoing } = this.flow;
    const { isRefused } = failure;
    const place = undoing?.failure ? `the undo of '${undoing.undo.source.entry}' has failed: ` : "";
    const remedy = remedyFor(this.flow, failure);
    const error = (place + this.text).slice(0, MAX_ERROR - remedy.length) + remedy;
    this.undo(failure);
    // Each try stores a removed failure again. After a wrong version, the mesh would take that for progress, and raise no alert.
    return isRefused && (!this.hasUndone || countsAttempts(this.flow)) ? { error, wrongVersion: true } : { error, permanent: false };
  }

  /** A job's own error has its class even if the kind does not list that class. */
  private get text(): string {
    return errorText(isJob(this.flow.kind) ? this.shown : this.thrown);
  }

  private prepareRetry({ chain, sources }: HandlerFailure): void {
    const { endings, kind, values } = this.flow;
    endings.beforeRetry(sources);
    if (kind.retries > 0 && !isJob(kind) && countsAttempts(this.flow) && chain.some((it) => it instanceof RetryAfter)) {
      values.warnings.add("a RetryAfter has ended the handler, but the task's retries follow only its back-off; throw that error in a step with enough retries");
    }
  }

  /** Removes stored failures that end the attempt, where that is possible. */
  private undo({ undoable }: HandlerFailure): void {
    const { history } = this.flow;
    if (!undoable) return;
    const { step, since } = undoable;
    for (const name of since) history.entries.delete(name);
    history.requests.add(storing(UNDO.entry, step));
    history.awaited = [step];
    this.hasUndone = true;
  }

  /** @param isOwnEnd whether the handler or an interceptor has decided the end, and not one of the calls */
  addLastRequests(end: End, isOwnEnd: boolean): void {
    const { endings, history, host, keyState, lapse, steps } = this.flow;
    const isError = end.error !== undefined;
    // If the last call has timed out, the mesh decides whether a signal has come after all.
    const isWithdrawn =
      isOwnEnd && !end.wrongVersion && !end.continueAsNew && host.takesNotes && lapse?.lapsed === history.lastCall && history.requests.withdraw(history.lastCall);
    if (!isError && !end.waitFor) this.flow.observer.noteSuccess(this.flow.mailbox.taken.keys());
    if (isError) history.noteStack(!isOwnEnd ? "" : this.unwoundError === undefined ? history.stackWith(this.shown) : stackOf(this.shown));
    if (isError && !end.wrongVersion) this.noteErrorForAuction(end, isOwnEnd);
    if (end.permanent && history.isReplayed) keyState.save();
    if (isError && this.settled === undefined) steps.leaveOverdue();
    history.addTags();
    history.addState();
    if (keyState.next !== undefined && !history.hasExactMark && !isError && !end.waitFor) history.requests.add(storing(NEXT_KEY_STATE.entry, keyState.next));
    endings.addLastNotes?.(end);
    if (isError && !end.wrongVersion && host.takesNotes) this.addFailureNotes(isOwnEnd);
    if (isWithdrawn) history.requests.add(storing(NOTE.entry, writeWaitNote(lapse)));
    else if (isError && (host.hasRunStep || this.hasUndone)) history.note(steps.working);
    const isDefect = isError && host.waitsForFix && !(end.permanent || this.isDecided || isLastAttempt(this.flow));
    if (isDefect || end.wrongVersion) return;
    if (isError) this.noteDecision();
    if (this.settled !== undefined && isOwnEnd) history.requests.add(storing(SETTLED.entry, isError ? "" : this.settled));
  }

  /** Asks the error and not the end, because an ending makes the last attempt's failure permanent. */
  private noteErrorForAuction({ error = "", permanent }: End, isThrown: boolean): void {
    const { isStuck, kind, steps: { tryNote }, timeouts, undoing } = this.flow;
    if (!isThrown) return permanent ? undefined : tryNote.noteFailure(error);
    const failure = new HandlerFailure(this.flow, undoing?.failure ? undoing.failure.error : this.thrown);
    const isOfCall = failure.sources.length > 0 || failure.chain.some((it) => it instanceof Cancelled || timeouts.has(it as Error));
    if (!isPermanent(failure.error, kind)) {
      if (!isOfCall) tryNote.noteFailure(describe(failure.error));
    } else if (!this.flow.failedSources.has(failure.error) && (!isStuck || undoing?.failure)) {
      tryNote.forgetFailures();
    }
  }

  /** Adds the kind's retries, and the error of a task that may be a child. From level 4 on, a child may have any id. */
  private addFailureNotes(isThrown: boolean): void {
    const { requests } = this.flow.history;
    const { id, level = 0, serialKey, token } = this.flow.host.run.claimed;
    requests.add(storing(POLICY.entry, policyOf(this.flow.kind)));
    if (!isThrown || !(id.includes(":") || serialKey || level >= 4)) return;
    const note = failureNote(token, this.thrown, this.flow.kind, this.flow.host);
    if (note) requests.add(storing(LAST_FAILURE.entry, note));
  }
}
