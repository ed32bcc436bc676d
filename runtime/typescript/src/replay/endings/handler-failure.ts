import { isRefusal } from "../../workflow/defects.js";
import { Cancelled, StepStopped, withCauses, WrongVersion } from "../../workflow/errors.js";
import { isJob, isPermanent, namesRetries } from "../../workflow/kinds.js";
import type { Flow } from "../flow/flow.js";
import { ChildTask, isStep, type Source, Step } from "../history/sources.js";
import { ASIDE, CANCEL, CHILD, EXACT, FAILED, isByHandler, REFUSED, SLEEP, START, STEP, TIMER, UNWIND } from "../host/entries.js";

/** Returns whether failed attempts use up retries. A run that waits for a fix counts only retries that the user has named. */
export function countsAttempts({ host, kind }: Flow): boolean {
  return !host.waitsForFix || namesRetries(kind) || host.run.claimed.ownRetries !== undefined;
}

export function isLastAttempt(flow: Flow): boolean {
  const { failures = 0, ownRetries = flow.kind.retries } = flow.host.run.claimed;
  return countsAttempts(flow) && failures >= ownRetries;
}

/** A job's step has had the task's retries. Each attempt would get a child's failure, unless the attempt's number leads to another child. */
export function isRetryFutile({ host, kind }: Flow, failed: readonly Source[]): boolean {
  return host.isAtLevel3 && failed.some((it) => isJob(kind) || (CHILD.has(it.entry) && !host.hasAskedForAttempt));
}

/**
 * An error that has left the handler, a listener or an undo, and what that error means for the task. The answers follow the history as it grows.
 *
 * In a run that waits for a fix, a final error is a decision, and any other is a defect. See docs/internals/histories.md.
 */
export class HandlerFailure {
  /** The error and its causes. */
  readonly chain: readonly unknown[];
  /** The calls whose failures are in the chain. */
  readonly sources: readonly Source[];

  constructor(private readonly flow: Flow, readonly error: unknown) {
    this.chain = withCauses(error);
    this.sources = this.chain.flatMap((it) => flow.failedSources.get(it) ?? []);
  }

  /** Whether the task will not be tried again. */
  get isFinal(): boolean {
    const { flow } = this;
    if (this.isMismatch || this.isRefused) return false;
    if (countsAttempts(flow)) return flow.isStuck || isLastAttempt(flow) || isRetryFutile(flow, this.sources) || this.isForGood;
    return this.isPermanentByUser || this.error instanceof Cancelled || this.chain.some((it) => this.isOfDecidedCall(it)) || this.isBeyondFix;
  }

  /** Whether the task's retries cannot help. */
  get isForGood(): boolean {
    return !this.isMismatch && (this.isPermanent(this.error) || this.chain.some((it) => this.isOfFinalStep(it)) || (this.stored.length > 0 && !this.undoable));
  }

  get isMismatch(): boolean {
    return this.error instanceof WrongVersion || (this.flow.mismatch !== undefined && this.chain.includes(this.flow.mismatch));
  }

  /** Whether a refusal by the library, or that of a child by the mesh, lets the task wait for a fix. */
  get isRefused(): boolean {
    const { history, host } = this.flow;
    if (!host.hasFixMark) return false;
    const hasRefusal = (this.chain.some(isRefusal) && this.isForGood) || this.sources.some((it) => history.has(REFUSED.of(it.entry)));
    return hasRefusal && !this.isPermanentByUser && !this.isBeyondFix;
  }

  /** The calls whose failures are in the chain and in the history. */
  get stored(): string[] {
    return [...this.flow.stored].filter(([, it]) => this.chain.includes(it)).map(([name]) => name);
  }

  /** The oldest of the stored failures and those since, if the handler has done nothing else but pause. */
  get undoable(): { step: string; since: string[] } | undefined {
    const { history, host, marks } = this.flow;
    const positionOf = (name: string): number => history.position(FAILED.of(name));
    const [step] = this.stored.sort((a, b) => positionOf(a) - positionOf(b));
    if (step === undefined || !host.takesNotes || [...marks.keys()].some((it) => !ASIDE.has(it))) return undefined;
    const since = [...history.entries.keys()].filter((it) => history.position(it) >= positionOf(step) && isByHandler(it) && it !== EXACT && !START.wraps(it, SLEEP, TIMER));
    return since.every((it) => FAILED.wraps(it, STEP)) ? { step, since } : undefined;
  }

  /** The calls whose failures each try would replay. */
  get replayed(): string[] {
    return [...(this.undoable ? [] : this.stored), ...this.sources.filter((it) => !isStep(it)).map((it) => it.entry)];
  }

  /** Whether each try would replay a failure, and the task has a cancel, is in an undo, or has unwound for that failure. */
  private get isBeyondFix(): boolean {
    const { besideUnwind, history, undoing } = this.flow;
    const unwoundAt = history.position([...history.entries.keys()].findLast((it) => UNWIND.has(it) && it !== UNWIND.entry) ?? "");
    const hasUnwound = (call: string): boolean => history.has(FAILED.of(call)) && history.position(FAILED.of(call)) < unwoundAt && !besideUnwind.includes(call);
    return history.isReplayed && this.replayed.some((it) => history.has(CANCEL.entry) || undoing?.failure !== undefined || hasUnwound(it));
  }

  private get isPermanentByUser(): boolean {
    return (this.isPermanent(this.error) && !isRefusal(this.error)) || this.chain.some((it) => this.isFinalByUser(it));
  }

  /** Returns whether this is the failure of an owned child, or of a step for which the user wants no further try. */
  private isOfDecidedCall(error: unknown): boolean {
    const failed = this.flow.failedSources.get(error);
    if (failed instanceof Step) return !isRefusal(error) && (failed.plan.namesRetries || this.isPermanent(error));
    return failed instanceof ChildTask && failed.isOwned;
  }

  private isPermanent(error: unknown): boolean {
    const failed = this.flow.failedSources.get(error);
    return failed instanceof Step ? this.flow.steps.isPermanent(failed, error) : isPermanent(error, this.flow.kind);
  }

  /** A step that `unwind` has stopped would fail in each attempt. */
  private isOfFinalStep(error: unknown): boolean {
    const failed = this.flow.failedSources.get(error);
    return failed instanceof Step && (failed.isFinal(error) || (failed.isCutOff && !this.flow.cancels.isSeen));
  }

  private isFinalByUser(error: unknown): boolean {
    const failed = this.flow.failedSources.get(error);
    if (!(failed instanceof Step && this.isOfFinalStep(error))) return false;
    const neverRunsAgain = failed.plan.isAtMostOnce || failed.isCutOff || error instanceof StepStopped;
    return neverRunsAgain || (!isRefusal(error) && (!failed.plan.isByLibrary || this.isPermanent(error)));
  }
}
