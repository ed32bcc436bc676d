/** What a handler can wait for. */

import type { AsyncResource } from "node:async_hooks";
import type { Data } from "../../values/data.js";
import type { Schema } from "../../values/schema.js";
import type { CallId, RunningStep, Undone } from "../../workflow/task.js";

/** A timer or a predecessor, and the base of steps, children and signals. */
export class Source {
  /** Whether the handler has got the outcome, or has seen it come first. */
  isKnown = false;
  /** Whether the handler has got the outcome. */
  isSeen = false;
  hasGivenResult = false;
  /** Whether the task waits for this step or child; not for a loser. */
  isWanted = true;
  /** Whether this step or child was started inside `uncancellable`. */
  isShielded = false;
  /** The undo that has started this step or child. */
  undoing: object | undefined;
  /** Whether this timer may be that of a call which the code has lost. */
  isLate = false;
  readonly failedEntry: string;

  constructor(readonly name: string, readonly schema?: Schema<unknown>) {
    this.failedEntry = `failed:${name}`;
  }

  get entry(): string {
    return this.name;
  }
}

export class ChildTask extends Source {
  /** @param isOwned whether the handler has not asked to detach the child */
  constructor(entry: string, schema: Schema<unknown> | undefined, readonly isOwned: boolean) {
    super(entry, schema);
  }
}

/** The undo of a step or a child. */
export interface Undo {
  readonly source: Source;
  readonly id: CallId | undefined;
  run(was: Undone<unknown>): unknown;
}

export function signalEntry(name: string, number: number): string {
  return number === 1 ? `signal:${name}` : `signal:${name}:${number}`;
}

/** The next signal of a name. It gets its number when the handler takes it. */
export class NextSignal extends Source {
  number = 0;
  /** Turns the value into what the handler gets. */
  wrap = (value: unknown): unknown => value;

  constructor(readonly signal: string, schema: Schema<unknown> | undefined, private readonly taken: ReadonlyMap<string, number>) {
    super(signalEntry(signal, 1), schema);
  }

  override get entry(): string {
    return signalEntry(this.signal, this.number || (this.taken.get(this.signal) ?? 0) + 1);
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
  /** Whether this is `now`, `uuid` or `random` in an exact run, which no cancel stops. */
  readonly isDraw: boolean;
  readonly hasUndo: boolean;
  readonly isFinal: boolean;
  readonly isAtMostOnce: boolean;
  readonly onTaskCall?: () => void;
  /** Whether the step itself names 0 retries. */
  readonly hasOwnZero: boolean;
  /** The async context of the call, in which the work runs. */
  readonly context: AsyncResource | undefined;
}

export class Step extends Source {
  /** Whether the step may neither start nor be retried, until the handler waits for it. */
  isGivenUp = false;
  /** Whether a settling has aborted the working try. */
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

  retryTimer(later = 0): string {
    return `retry:${this.name}:${this.retried + later}`;
  }

  lostTimer(later = 0): string {
    return `lost:${this.name}:${this.lost + later}`;
  }

  unseenEntry(later = 0): string {
    return `unseen:${this.name}:${this.unseen + later}`;
  }
}
