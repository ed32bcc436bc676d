import { Cancelled } from "../../workflow/errors.js";
import type { History } from "../history/history.js";
import { ChildTask, NextSignal, type Source, Step } from "../history/sources.js";
import type { Host } from "../host/host.js";
import type { Steps } from "./steps.js";

const MESSAGE = "the task was cancelled, or has expired";
export const STOPPED = "another branch has unwound the work of this one, or has failed for good";
/** A handler that catches so many cancels in one run does so in a loop without end. */
const MAX_REPEATS = 100_000;

/** Decides which calls throw Cancelled. See "Cancels" and "Clean-ups" in docs/internals/histories.md. */
export class Cancellation {
  /** Whether the call at hand was made inside `uncancellable`. */
  isShielded = false;
  /** Whether the handler has got the cancel. */
  isSeen = false;
  /** Whether the handler has started anything since, as a compensation does. */
  hasStartedSince = false;
  /** The call that an exact run has refused, until the run has settled for it. */
  refused: string | undefined;
  /** The number of reasons to stop all branches outside `uncancellable`: an `unwind`, and a failure for good. */
  stops = 0;
  private repeats = 0;

  constructor(private readonly host: Host, private readonly history: History, private readonly steps: Steps) {}

  get isPending(): boolean {
    return !this.isSeen && this.history.has("cancel:");
  }

  get isDue(): boolean {
    return !this.isShielded && this.isPending;
  }

  get isSticking(): boolean {
    return this.isSeen && (this.host.rules.settles || this.history.has("cancelled:sticky"));
  }

  get barsNewCalls(): boolean {
    return !this.isShielded && (this.isSticking || this.stops > 0);
  }

  /** Returns the cancel for a call of an exact run that cannot wait. `Turns` settles before the handler's next turn. */
  refuse(call: string): Cancelled {
    if (!this.isSeen) this.refused = call;
    this.isSeen = true;
    this.host.wake();
    return new Cancelled(MESSAGE);
  }

  /** Throws the cancel from a new call of a clean-up, if it is due. */
  deliver(call: string): void {
    if (!this.isDue) return;
    this.history.store("cancelled:", call);
    if (!this.host.run.cancelsOnce) this.history.store("cancelled:sticky");
    throw this.cancel();
  }

  /** Returns whether an earlier run has got the cancel from this call. */
  hasHit(call: string): boolean {
    return this.isDue && this.history.text("cancelled:") === call;
  }

  replay(call: string): void {
    if (!this.hasHit(call)) return;
    if (this.host.rules.settles) throw this.refuse(call);
    this.history.meetCall("cancelled:");
    this.history.meetCall("cancelled:sticky");
    throw this.cancel();
  }

  /** Ends the steps that were started before the cancel, and returns the error. */
  cancel(): Cancelled {
    this.isSeen = true;
    const error = new Cancelled(MESSAGE);
    this.refused = undefined;
    if (this.host.rules.settles) this.steps.failOpen(error, (it) => !it.isShielded);
    else this.failStepsOfCleanup(error);
    return error;
  }

  private failStepsOfCleanup(error: Cancelled): void {
    for (const step of this.steps.all) {
      if (step.isShielded || this.steps.running.has(step) || this.steps.isSettled(step)) continue;
      if (step.plan.isAtMostOnce && step.failure) continue; // the clean-up must learn that this step has started
      this.steps.giveUp(step);
      step.failure = { position: this.history.position("cancel:"), error, frozen: "" };
    }
  }

  checkMayStart(): void {
    if (!this.barsNewCalls) return void (this.hasStartedSince = this.isSeen);
    if (++this.repeats <= MAX_REPEATS) throw new Cancelled(this.isSeen ? MESSAGE : STOPPED);
    throw this.host.refuse(`the handler has caught its cancel ${MAX_REPEATS} times, and goes on; let Cancelled leave the loop`);
  }

  /** Lets a handler ask only for outcomes from before the cancel, such as a booking. */
  mayAwait(source: Source): boolean {
    if (!this.isShielded && this.stops > 0) return false;
    if (this.isShielded || !this.isSticking || source.isKnown) return true;
    const isSettled = this.host.rules.settles && (source instanceof Step || (source instanceof ChildTask && source.isOwned));
    if (isSettled && this.history.has(source.entry) && this.history.position(source.entry) < this.history.position("cancelled:")) return true;
    const positions = ["", "failed:", "ended:"].map((it) => this.history.position(it + source.entry));
    return !(source instanceof NextSignal) && positions.some((it) => it >= 0 && it < this.history.position("cancel:"));
  }
}
