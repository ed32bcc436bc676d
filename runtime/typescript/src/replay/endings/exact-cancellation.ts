import { Cancelled } from "../../workflow/errors.js";
import { Cancellation, TASK_CANCELLED } from "../flow/cancellation.js";
import type { Flow } from "../flow/flow.js";
import { ChildTask, type Source, Step } from "../history/sources.js";
import { CANCEL, CANCELLED } from "../host/entries.js";

/** The cancel of an exact task, which the handler gets once its work has settled. See "Cancels" in docs/internals/histories.md. */
export class ExactCancellation extends Cancellation {
  constructor(private readonly flow: Flow) {
    super(flow.host, flow.history);
  }

  get isSticking(): boolean {
    return this.isSeen;
  }

  get needsSettling(): boolean {
    return this.isPending;
  }

  /** A task that is cancelled before the mesh has its `mesh.exact` goes on under another id. It has ended before any block could begin. */
  get canShield(): boolean {
    return !(this.isPending && this.host.run.claimed.id.startsWith(`${this.history.text(CANCEL.entry)}:cleanup`));
  }

  override beforeBorder(call: string): void {
    if (this.isDue) throw this.refuse(call);
  }

  replay(call: string): void {
    if (this.hasHit(call)) throw this.refuse(call);
  }

  /** Returns the cancel for a call that cannot wait. `Turns` settles before the handler's next turn. */
  refuse(call: string): Cancelled {
    if (!this.isSeen) this.refused = call;
    this.isSeen = true;
    this.host.wake();
    return new Cancelled(TASK_CANCELLED);
  }

  yieldsTo(source: Source, position: number): boolean {
    const { history } = this;
    if (history.has(source.failedEntry) || this.flow.isUnknown(source)) return true;
    if (source instanceof Step) return history.has(source.entry) || source.isCutOff;
    // The cancel has caused the failures of the children that follow it.
    return position < history.position(CANCEL.entry) || (history.has(source.entry) && source instanceof ChildTask);
  }

  protected failSteps(error: Cancelled): void {
    this.flow.steps.failOpen(error, (it) => !it.isShielded);
  }

  /** A result from the settling counts, too. */
  protected override precedesCancel(source: Source): boolean {
    const { history } = this;
    const isSettled = source instanceof Step || (source instanceof ChildTask && source.isOwned);
    return (isSettled && history.has(source.entry) && history.position(source.entry) < history.position(CANCELLED.entry)) || super.precedesCancel(source);
  }
}
