/** What a handler can wait for. */

import type { AsyncResource } from "node:async_hooks";
import type { Data } from "../../values/data.js";
import type { Schema } from "../../values/schema.js";
import { StepStopped } from "../../workflow/errors.js";
import type { ErrorClass } from "../../workflow/kinds.js";
import type { CallId, RunningStep, Undone } from "../../workflow/task.js";
import { FAILED, LOST, RETRY, signalEntry, UNSEEN } from "../host/entries.js";
import type { Scope } from "../host/scope.js";
import type { Mailbox } from "./mailbox.js";

/** A timer or a predecessor, and the base of steps, children and signals. */
export class Source {
  /** Whether the handler has got the outcome, or has seen it come first. */
  isKnown = false;
  /** Whether the handler has got the outcome. */
  isSeen = false;
  hasGivenResult = false;
  /** Whether the task waits for this step or child; not for a loser. */
  isWanted = true;
  /** Whether the handler has cancelled this step or child. */
  isStopped = false;
  /** Whether the undo of this step or child is dropped. */
  stands = false;
  /** The scope that has started this step or child. */
  scope: Scope | undefined;
  /** Whether this timer may be that of a call which the code has lost. */
  isLate = false;
  readonly failedEntry: string;

  constructor(readonly name: string, readonly schema?: Schema<unknown>) {
    this.failedEntry = FAILED.of(name);
  }

  get entry(): string {
    return this.name;
  }

  get isShielded(): boolean {
    return this.scope?.isShielded === true;
  }

  /** The name of the call that waits for this source alone. */
  get call(): string {
    return this.name;
  }
}

export class ChildTask extends Source {
  /**
   * @param isOwned whether the handler has not asked to detach the child
   * @param ownId the whole id of the task, if the handler has chosen it
   */
  constructor(entry: string, schema: Schema<unknown> | undefined, readonly isOwned: boolean, readonly ownId?: string) {
    super(entry, schema);
  }
}

/** The undo of a step or a child. */
export interface Undo {
  readonly source: Source;
  readonly id: CallId | undefined;
  /** The variables at the call. */
  readonly carried: AsyncResource | undefined;
  run(was: Undone<unknown>): unknown;
}

/** An undo at its turn. */
export interface RunningUndo {
  readonly undo: Undo;
  /** The steps and children that it has started. */
  readonly calls: Source[];
  readonly failure?: { readonly error: unknown };
}

/** The next signal of a name. It gets its number when the handler takes it. */
export class NextSignal extends Source {
  /** Its ordinal in the mailbox; 0 until it is taken. */
  number = 0;
  /** How many signals of this name come before it in the list of its `all`. */
  behind = 0;
  /** The signal that was found to fit, with its value, which saves a download. */
  checked: { readonly entry: string; readonly data: Data } | undefined;
  /** Turns the value into what the handler gets. */
  wrap = (value: unknown): unknown => value;

  constructor(readonly signal: string, schema: Schema<unknown> | undefined, private readonly mailbox: Mailbox) {
    super(signalEntry(signal, 1), schema);
  }

  override get entry(): string {
    return this.mailbox.entryOf(this.signal, this.ordinal);
  }

  override get call(): string {
    return signalEntry(this.signal, this.number || this.mailbox.count(this.signal) + 1);
  }

  get ordinal(): number {
    return this.number || this.mailbox.count(this.signal) + 1 + this.behind;
  }
}

/** A failure that the handler has not gone on from, so that a retry of the task may undo it. */
export interface Failure {
  readonly position: number;
  readonly error: Error;
  /** Empty for the cancel of the task, which is not stored as a failure. */
  readonly frozen: string;
  /** The error of which `error` is a copy, if a step of this run has thrown it. */
  readonly original?: unknown;
  readonly tookMillis?: number;
}

export interface StepPlan {
  readonly work: (step: RunningStep) => unknown;
  readonly retries: number;
  readonly firstPauseMillis: number;
  readonly longestPauseMillis: number;
  readonly timeoutMillis: number | undefined;
  readonly heartbeatMillis: number | undefined;
  /** Besides those of the kind. */
  readonly doNotRetry: readonly ErrorClass[] | undefined;
  /** Whether this is `now`, `uuid` or `random` in an exact run, which no cancel stops. */
  readonly isDraw: boolean;
  readonly hasUndo: boolean;
  /** How long a settling lets a try work on. Without this, it aborts the try at once, and gives no warning. */
  readonly graceMillis: number | undefined;
  readonly isFinal: boolean;
  readonly isAtMostOnce: boolean;
  /** False in a run that treats a repeatable step as an ordinary one. */
  readonly isRepeatable: boolean;
  readonly onTaskCall?: () => void;
  /** Whether the step itself names 0 retries. */
  readonly hasOwnZero: boolean;
  /** Whether the user has named the retries on the step itself. */
  readonly namesRetries: boolean;
  /** Whether the library has chosen `retries` and `isFinal`. */
  readonly isByLibrary: boolean;
  /** The async context of the call, in which the work runs. */
  readonly context: AsyncResource | undefined;
}

export class Step extends Source {
  /** Whether the step may neither start nor be retried, until the handler waits for it. */
  isGivenUp = false;
  /** Whether a settling has aborted the working try, or has begun its grace. */
  isInterrupted = false;
  /** The number of its timers `lost:`. */
  lost = 0;
  retried = 0;
  /** The retries before the latest manual retry, which no longer count. */
  forgiven = 0;
  /** The number of its entries `unseen:`. */
  unseen = 0;
  /** The number of those that are empty. Each stands for a failed try. */
  dropped = 0;
  hasAskedForTry = false;
  /** The length of the latest try, if this run has timed one. */
  tookMillis = 0;
  failure: Failure | undefined;
  /** A result of this run until the handler gets it, which saves a download. */
  fresh: Data | undefined;

  constructor(name: string, schema: Schema<unknown> | undefined, readonly plan: StepPlan) {
    super(name, schema);
  }

  /** Whether a cancel or an `unwind` has left the step without an outcome. Every run gives it the same failure. */
  get isCutOff(): boolean {
    return this.failure?.frozen === "";
  }

  /** Whether no retry of the task may run the step again after this failure. */
  isFinal(error: unknown): boolean {
    return this.plan.isFinal || error instanceof StepStopped;
  }

  retryTimer(later = 0): string {
    return RETRY.numbered(this.name, this.retried + later);
  }

  lostTimer(later = 0): string {
    return LOST.numbered(this.name, this.lost + later);
  }

  unseenEntry(later = 0): string {
    return UNSEEN.numbered(this.name, this.unseen + later);
  }
}

export function isStep(source: Source): source is Step {
  return source instanceof Step;
}
