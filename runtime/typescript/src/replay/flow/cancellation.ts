import { Cancelled, withCauses } from "../../workflow/errors.js";
import type { History } from "../history/history.js";
import { NextSignal, type Source } from "../history/sources.js";
import { CANCEL, CANCELLED, ENDED, FAILED, STEP } from "../host/entries.js";
import type { Host } from "../host/host.js";
import type { Scope } from "../host/scope.js";

export const TASK_CANCELLED = "the task was cancelled, or has expired";
export const STOPPED = "another branch has unwound the work of this one, or has failed for good";
/** A handler that catches so many cancels in one run does so in a loop without end. */
const MAX_REPEATS = 100_000;

export function isOrHasCancel(error: unknown): boolean {
  return withCauses(error).some((it) => it instanceof Cancelled);
}

/** Decides which calls throw Cancelled. Each `Endings` has a subclass; begin with ../endings/exact-cancellation.ts. */
export abstract class Cancellation {
  /** Whether the handler has got the cancel. */
  isSeen = false;
  /** The call that an exact run has refused, until the run has settled for it. */
  refused: string | undefined;
  /** The number of reasons to stop all branches outside `uncancellable`: an `unwind`, and a failure for good. */
  stops = 0;
  private repeats = 0;
  private atHand: Scope;

  constructor(protected readonly host: Host, protected readonly history: History) {
    this.atHand = host.main;
  }

  /** Whether the handler has got a cancel that each later call throws again. */
  abstract get isSticking(): boolean;
  /** Whether a cancel is pending that a wait gets only after a settling. */
  abstract get needsSettling(): boolean;
  /** Whether `uncancellable` still keeps the cancel away. */
  abstract get canShield(): boolean;
  /** May throw a due cancel from a new call, before that call crosses the border. */
  beforeBorder?(call: string): void;
  /** May throw a due cancel from any call that has crossed the border. */
  afterBorder?(call: string): void;
  /** Throws the cancel if an earlier run has got it from this call. */
  abstract replay(call: string): void;
  /** Returns whether the handler gets the outcome at this position although its cancel is due. */
  abstract yieldsTo(source: Source, position: number): boolean;
  protected abstract failSteps(error: Cancelled): void;

  /** The scope of the call or the wait at hand. */
  get scope(): Scope {
    return this.atHand;
  }

  enter(scope: Scope): void {
    this.atHand = scope;
  }

  get isPending(): boolean {
    return !this.isSeen && this.history.has(CANCEL.entry);
  }

  get isDue(): boolean {
    return !this.scope.isShielded && this.isPending;
  }

  get barsNewCalls(): boolean {
    return !this.scope.isShielded && (this.isSticking || this.stops > 0);
  }

  /** Returns whether an earlier run has got the cancel from this call. */
  hasHit(call: string): boolean {
    return this.isDue && this.history.text(CANCELLED.entry) === call;
  }

  /** Ends the steps that were started before the cancel, and returns the error. */
  cancel(): Cancelled {
    this.isSeen = true;
    const error = new Cancelled(TASK_CANCELLED);
    this.refused = undefined;
    this.failSteps(error);
    return error;
  }

  checkMayStart(): void {
    if (!this.barsNewCalls) return;
    if (++this.repeats <= MAX_REPEATS) throw new Cancelled(this.isSeen ? TASK_CANCELLED : STOPPED);
    throw this.host.refuse(`the handler has caught its cancel ${MAX_REPEATS} times, and goes on; let Cancelled leave the loop`);
  }

  /** Lets a handler ask only for outcomes from before the cancel, such as a booking. */
  mayAwait(source: Source): boolean {
    if (!this.scope.isShielded && this.stops > 0) return false;
    return this.scope.isShielded || !this.isSticking || source.isKnown || this.precedesCancel(source);
  }

  protected precedesCancel(source: Source): boolean {
    const positions = [STEP, FAILED, ENDED].map((it) => this.history.position(it.of(source.entry)));
    return !(source instanceof NextSignal) && positions.some((it) => it >= 0 && it < this.history.position(CANCEL.entry));
  }
}
