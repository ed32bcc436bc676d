import { Cancellation } from "../replay/flow/cancellation.js";
import type { Steps } from "../replay/flow/steps.js";
import type { History } from "../replay/history/history.js";
import { type Source, Step } from "../replay/history/sources.js";
import { CANCEL, CANCELLED, STICKY_CANCEL } from "../replay/host/entries.js";
import type { Host } from "../replay/host/host.js";
import type { Cancelled } from "../workflow/errors.js";

/** The cancel in a clean-up, which the first call across the border throws. See "Clean-ups" in docs/internals/histories.md. */
export class CleanupCancellation extends Cancellation {
  readonly needsSettling = false;
  readonly canShield = true;
  /** Whether the handler has started anything since its cancel, as a compensation does. */
  hasStartedSince = false;

  constructor(host: Host, history: History, private readonly steps: Steps) {
    super(host, history);
  }

  get isSticking(): boolean {
    return this.isSeen && this.history.has(STICKY_CANCEL.entry);
  }

  override afterBorder(call: string): void {
    if (!this.isDue) return;
    this.history.store(CANCELLED.entry, call);
    if (this.host.mode.isTyped) this.history.store(STICKY_CANCEL.entry);
    throw this.cancel();
  }

  replay(call: string): void {
    if (!this.hasHit(call)) return;
    this.history.meetCall(CANCELLED.entry);
    this.history.meetCall(STICKY_CANCEL.entry);
    throw this.cancel();
  }

  yieldsTo(source: Source, position: number): boolean {
    const { history } = this;
    if (history.has(source.failedEntry)) return true;
    if (source instanceof Step) return history.has(source.entry) || source.isCutOff;
    return history.has(source.entry) && position < history.position(CANCEL.entry);
  }

  protected failSteps(error: Cancelled): void {
    for (const step of this.steps.all) {
      if (step.isShielded || this.steps.running.has(step) || this.steps.isSettled(step)) continue;
      if (step.plan.isAtMostOnce && step.failure) continue; // the clean-up must learn that this step has started
      this.steps.giveUp(step);
      step.failure = { position: this.history.position(CANCEL.entry), error, frozen: "" };
    }
  }

  override checkMayStart(): void {
    super.checkMayStart();
    this.hasStartedSince = this.isSeen;
  }
}
