import { sizeOf } from "../values/data.js";
import { messageOf } from "../values/errors.js";
import { describe, isOutcomeUnknown, PermanentFailure, RetryAfter, withCauses, WrongVersion } from "../workflow/errors.js";
import { policyOf } from "../workflow/policies.js";
import type { Flow } from "./flow/flow.js";
import { freeze } from "./history/failures.js";
import { Step } from "./history/sources.js";
import { stackOf } from "./history/stacks.js";
import { BY_HANDLER, storing } from "./history/unsent-requests.js";
import type { End } from "./host/run.js";

const MAX_FAILURE_BYTES = 8 * 1024;

/** Decides what the last report of a run says: the end after an error of the handler, and the last notes. */
export class RunReport {
  thrown: unknown;
  failedStep: string | undefined;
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
    const { host } = this.flow;
    host.checkGoesOn();
    this.thrown = error;
    if (this.flow.history.isReplayed) host.run.noteFailureAtEnd?.();
    await this.flow.steps.drain();
    const chain = withCauses(error);
    const sources = chain.flatMap((it) => this.flow.failedSources.get(it) ?? []);
    const steps = sources.filter((it) => it instanceof Step);
    this.failedStep = steps[0]?.name;
    if (host.rules.showsOriginalErrors) this.original = steps.find((it) => it.failure?.error === error)?.failure?.original;
    const end = this.endAfter(error, chain, steps, (names) => this.undo(names));
    if (end.permanent && host.rules.guesses) await this.flow.keyState.warnOfFailure();
    const isRetried = host.takesNotes && !end.permanent && !end.wrongVersion;
    this.flow.steps.dropUnseenFailures((it) => isRetried && !chain.includes(it));
    if (isRetried && host.rules.guesses && !host.isAs04) this.warnOfZeroRetries(steps);
    if (isRetried && this.flow.kind.retries > 0 && chain.some((it) => it instanceof RetryAfter)) {
      this.flow.values.warnings.add("a RetryAfter has ended the handler, but the task's retries follow only its back-off; throw that error in a step with enough retries");
    }
    // Every later attempt would get the child's failure, too, unless the attempt's number leads to another child.
    const hasDeadChild = sources.some((it) => it.entry.startsWith("child:")) && !host.hasAskedForAttempt;
    if (isRetried && hasDeadChild && host.isAtLevel3 && !host.isAs04) this.flow.history.requests.add(storing("note:last"));
    // The state of the key may lack an effect, and a permanent failure would pass that key on.
    if (end.permanent && host.isAtLevel3 && host.run.claimed.serialKey && chain.some(isOutcomeUnknown)) {
      this.flow.history.requests.add(storing("note:last"));
      return { ...end, permanent: false };
    }
    return end;
  }

  /** Returns the steps inside `uncancellable` that must still run, because an error fails the task for good. */
  stepsOwedAfter(error: unknown): Step[] {
    const { failedSources, history, host, steps } = this.flow;
    if (!host.rules.guesses || host.isOver || !history.isReplayed) return [];
    const owed = [...steps.all].filter((it) => it.plan.isShielded && it.isWanted && !it.isSeen && !history.has(it.entry));
    if (owed.length === 0) return [];
    const chain = withCauses(error);
    const failed = chain.map((it) => failedSources.get(it)).filter((it) => it instanceof Step);
    return this.endAfter(error, chain, failed, (names) => this.undoable(names)).permanent ? owed : [];
  }

  private warnOfZeroRetries(failed: readonly Step[]): void {
    const step = failed.find((it) => it.plan.hasOwnZero);
    if (!step || this.flow.kind.retries === 0) return;
    this.flow.values.warnings.add(`step '${step.name}' has 0 retries, but each retry of its task runs it again; give it 'finalFailure' or 'atMostOnce'`);
  }

  private endAfter(error: unknown, chain: unknown[], steps: readonly Step[], undo: (names: string[]) => unknown): End {
    const { history, mismatch, stored } = this.flow;
    const again = [...stored].filter(([, it]) => chain.includes(it)).map(([name]) => name);
    // Other code has caught this failure, and gone on.
    if (again.length > 0 && !history.isReplayed) return { error: history.leftOut("fails"), wrongVersion: true };
    if (error instanceof WrongVersion || (mismatch && chain.includes(mismatch))) return { error: messageOf(error), wrongVersion: true };
    if (error instanceof PermanentFailure) return { error: messageOf(error), permanent: true };
    return { error: describe(error), permanent: steps.some((it) => it.plan.isFinal) || (again.length > 0 && !undo(again)) };
  }

  /** Returns the first of some failed steps and the entries since, if the handler has done nothing but pause. */
  private undoable(names: string[]): { step: string; since: string[] } | undefined {
    const { history, marks } = this.flow;
    const positionOf = (name: string): number => history.position(`failed:${name}`);
    const step = names.reduce((oldest, it) => (positionOf(it) < positionOf(oldest) ? it : oldest));
    const since = [...history.entries.keys()].filter(
      (it) => history.position(it) >= positionOf(step) && BY_HANDLER.test(it) && !/^start:(sleep|timer):/.test(it),
    );
    if (!this.flow.host.takesNotes || marks.size > 0 || !since.every((it) => /^failed:[^:]*$/.test(it))) return undefined;
    return { step, since };
  }

  /** Removes stored failures that end the attempt, where that is possible. */
  private undo(names: string[]): boolean {
    const { history } = this.flow;
    const undoable = this.undoable(names);
    if (!undoable) return false;
    const { step, since } = undoable;
    for (const name of since) history.entries.delete(name);
    history.requests.add(storing("note:undo", step));
    history.awaited = [step];
    return (this.hasUndone = true);
  }

  /** @param isOwnEnd whether the handler or an interceptor has decided the end, and not one of the calls */
  addLastRequests(end: End, isOwnEnd: boolean): void {
    const { history, host, lapsed, steps } = this.flow;
    const { next: nextKeyState, isEarly } = this.flow.keyState;
    const isError = end.error !== undefined;
    // If the last call has timed out, the mesh decides whether a signal has come after all.
    const isWithdrawn =
      isOwnEnd && !end.wrongVersion && host.takesNotes && lapsed[0] === history.lastCall && history.requests.withdraw(history.lastCall);
    if (!isError && !end.waitFor) this.flow.observer.noteSuccess(this.flow.signalsTaken.keys());
    if (isError) history.noteStack(isOwnEnd ? stackOf(this.shown) : "");
    history.addTags();
    history.addState();
    if (nextKeyState !== undefined && !isError && !end.waitFor) {
      history.requests.add(storing("note:key", nextKeyState));
      if (host.isAtLevel3 && this.flow.cancels.isSeen) history.requests.add(storing("note:counts", isEarly ? "early" : ""));
    }
    if (isError && !end.wrongVersion && host.takesNotes) this.addFailureNotes(isOwnEnd);
    if (isWithdrawn) history.requests.add(storing("note:", lapsed.join(" ")));
    else if (isError && (host.hasRunStep || this.hasUndone)) history.note(steps.working);
  }

  /** Adds the kind's retries, and for a task that may be a child its error. */
  private addFailureNotes(isThrown: boolean): void {
    const { requests } = this.flow.history;
    const { id, serialKey, token } = this.flow.host.run.claimed;
    requests.add(storing("note:policy", policyOf(this.flow.kind)));
    if (!isThrown || !(id.includes(":") || serialKey)) return;
    const note = `${token} ${freeze(this.thrown, this.flow.kind, this.flow.host.isAtLevel3, this.flow.host.rules.keepsResponses).entry}`;
    if (sizeOf(note) <= MAX_FAILURE_BYTES) requests.add(storing("note:failure", note));
  }
}
