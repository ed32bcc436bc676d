import { messageOf } from "../../values/errors.js";
import { describe, isOutcomeUnknown, PermanentFailure, RetryAfter, withCauses, WrongVersion } from "../../workflow/errors.js";
import { isPermanent } from "../../workflow/kinds.js";
import { policyOf } from "../../workflow/policies.js";
import type { Flow } from "../flow/flow.js";
import { failureNote } from "../history/failures.js";
import { type Source, Step } from "../history/sources.js";
import { stackOf } from "../history/stacks.js";
import { storing } from "../history/unsent-requests.js";
import { ASIDE, CHILD, FAILED, isByHandler, LAST_ATTEMPT, LAST_FAILURE, NEXT_KEY_STATE, NOTE, POLICY, SETTLED, SLEEP, START, STEP, TIMER, UNDO } from "../host/entries.js";
import { writeWaitNote } from "../host/entry-values.js";
import type { End } from "../host/run.js";

const MAX_ERROR = 2000;

/** Returns a text that the mesh takes as the error of a task. */
export function fitError(text: string): string {
  return text.slice(0, MAX_ERROR).replace(/\p{Surrogate}/gu, "?") || "an error without a message";
}

export function errorText(error: unknown): string {
  return fitError(error instanceof PermanentFailure ? messageOf(error) : describe(error));
}

/** Decides what the last report of a run says: the end after an error of the handler, and the last notes. */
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

  constructor(private readonly flow: Flow) {}

  /** The error for the log, and for the stack on the task. */
  get shown(): unknown {
    return this.original ?? this.thrown;
  }

  /** Waits for the steps that work, and returns the end that an error of the handler leads to. */
  async fail(error: unknown): Promise<End> {
    const { endings, host } = this.flow;
    host.checkGoesOn();
    this.thrown = error;
    if (this.flow.history.isReplayed) host.run.noteFailureAtEnd?.();
    if (this.flow.isStuck && this.flow.history.isReplayed) this.flow.keyState.save();
    await this.flow.steps.drain();
    const chain = withCauses(error);
    const sources = this.sourcesOf(chain);
    const steps = sources.filter((it) => it instanceof Step);
    this.failedStep = steps[0]?.name;
    this.original = steps.find((it) => it.failure?.error === error)?.failure?.original;
    if (this.unwoundError !== undefined) return { error: this.unwoundError, permanent: true };
    const end = this.endAfter(error, chain);
    if (end.permanent && endings.beforePermanentFailure) await endings.beforePermanentFailure();
    const isRetried = host.takesNotes && !end.permanent && !end.wrongVersion;
    this.flow.steps.dropUnseenFailures((it) => isRetried && !chain.includes(it));
    if (isRetried) endings.beforeRetry(sources);
    if (isRetried && this.flow.kind.retries > 0 && chain.some((it) => it instanceof RetryAfter)) {
      this.flow.values.warnings.add("a RetryAfter has ended the handler, but the task's retries follow only its back-off; throw that error in a step with enough retries");
    }
    // The state of the key may lack an effect, and a permanent failure would pass that key on.
    if (end.permanent && host.isAtLevel3 && !this.flow.history.hasExactMark && host.run.claimed.serialKey && chain.some(isOutcomeUnknown)) {
      this.flow.history.requests.add(storing(LAST_ATTEMPT.entry));
      return { ...end, permanent: false };
    }
    return end;
  }

  /** Makes this attempt the last one, if no retry can get past these failed calls. */
  skipFutileRetries(failed: readonly Source[]): void {
    if (this.hasDeadChild(failed)) this.flow.history.requests.add(storing(LAST_ATTEMPT.entry));
  }

  /** Returns whether the task will not be retried after this error. */
  isFinal(error: unknown): boolean {
    const { failures = 0, ownRetries = this.flow.kind.retries } = this.flow.host.run.claimed;
    const chain = withCauses(error);
    return !this.isMismatch(error, chain) && (failures >= ownRetries || this.hasDeadChild(this.sourcesOf(chain)) || this.isForGood(error));
  }

  /** Returns whether this error ends the task whatever its retries are. */
  isForGood(error: unknown): boolean {
    const chain = withCauses(error);
    const again = this.storedAmong(chain);
    if (this.isMismatch(error, chain)) return false;
    const source = this.flow.failedSources.get(error);
    if (source instanceof Step ? this.flow.steps.isPermanent(source, error) : isPermanent(error, this.flow.kind)) return true;
    return chain.some((it) => this.endsTask(it)) || (again.length > 0 && !this.undoable(again));
  }

  private sourcesOf(chain: unknown[]): Source[] {
    return chain.flatMap((it) => this.flow.failedSources.get(it) ?? []);
  }

  /** Every later attempt would get the child's failure, too, unless the attempt's number leads to another child. */
  private hasDeadChild(failed: readonly Source[]): boolean {
    const { host } = this.flow;
    return failed.some((it) => CHILD.has(it.entry)) && !host.hasAskedForAttempt && host.isAtLevel3;
  }

  /** A step that `unwind` has stopped would fail in each attempt. */
  private endsTask(error: unknown): boolean {
    const failed = this.flow.failedSources.get(error);
    return failed instanceof Step && (failed.isFinal(error) || (failed.isCutOff && !this.flow.cancels.isSeen));
  }

  private isMismatch(error: unknown, chain: unknown[]): boolean {
    return error instanceof WrongVersion || (this.flow.mismatch !== undefined && chain.includes(this.flow.mismatch));
  }

  private storedAmong(chain: unknown[]): string[] {
    return [...this.flow.stored].filter(([, it]) => chain.includes(it)).map(([name]) => name);
  }

  private endAfter(error: unknown, chain: unknown[]): End {
    const { history } = this.flow;
    const again = this.storedAmong(chain);
    // Other code has caught this failure, and gone on.
    if (again.length > 0 && !history.isReplayed) return { error: history.leftOut("fails"), wrongVersion: true };
    if (this.isMismatch(error, chain)) return { error: messageOf(error), wrongVersion: true };
    const permanent = this.isForGood(error);
    if (!permanent && again.length > 0) this.undo(again);
    return { error: errorText(error), permanent };
  }

  /** Returns the oldest of some stored failures and those since, if the handler has done nothing else but pause. */
  private undoable(names: string[]): { step: string; since: string[] } | undefined {
    const { history, marks } = this.flow;
    const positionOf = (name: string): number => history.position(FAILED.of(name));
    const step = names.reduce((oldest, it) => (positionOf(it) < positionOf(oldest) ? it : oldest));
    const since = [...history.entries.keys()].filter(
      (it) => history.position(it) >= positionOf(step) && isByHandler(it) && !START.wraps(it, SLEEP, TIMER),
    );
    if (!this.flow.host.takesNotes || [...marks.keys()].some((it) => !ASIDE.has(it)) || !since.every((it) => FAILED.wraps(it, STEP))) return undefined;
    return { step, since };
  }

  /** Removes stored failures that end the attempt, where that is possible. */
  private undo(names: string[]): void {
    const { history } = this.flow;
    const undoable = this.undoable(names);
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
    if (isError) history.noteStack(isOwnEnd ? stackOf(this.shown) : "");
    if (end.permanent && history.isReplayed) keyState.save();
    if (isError && this.settled === undefined) steps.leaveOverdue();
    history.addTags();
    history.addState();
    if (keyState.next !== undefined && !history.hasExactMark && !isError && !end.waitFor) history.requests.add(storing(NEXT_KEY_STATE.entry, keyState.next));
    endings.addLastNotes?.(end);
    if (isError && !end.wrongVersion && host.takesNotes) this.addFailureNotes(isOwnEnd);
    if (isWithdrawn) history.requests.add(storing(NOTE.entry, writeWaitNote(lapse)));
    else if (isError && (host.hasRunStep || this.hasUndone)) history.note(steps.working);
    if (this.settled !== undefined && isOwnEnd && !end.wrongVersion) history.requests.add(storing(SETTLED.entry, isError ? "" : this.settled));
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
