import type { Flow } from "../replay/flow/flow.js";
import type { WrittenState } from "../replay/history/key-state.js";
import { storing } from "../replay/history/unsent-requests.js";
import { STATE_COUNTS } from "../replay/host/entries.js";
import type { CleanupCancellation } from "./cleanup-cancellation.js";

/** Decides which state of a key counts after a cancel. See "Clean-ups" in docs/internals/histories.md. */
export class CleanupState {
  /** The latest state from inside `uncancellable`, or from after the cancel. */
  private despiteCancel: { readonly written: WrittenState; readonly isEarly: boolean } | undefined;
  /** Whether the handler has set the chosen state before it got a cancel. */
  private isEarly = true;

  constructor(private readonly flow: Flow, private readonly cancels: CleanupCancellation) {}

  private get isAfterCancel(): boolean {
    return this.cancels.isSeen && this.flow.host.isAtLevel3;
  }

  noteWrite(written: WrittenState): void {
    const { isSeen, scope } = this.cancels;
    if (isSeen || scope.isShielded) this.despiteCancel = { written, isEarly: !isSeen };
  }

  finish(): Promise<void> {
    return this.isAfterCancel ? this.finishAfterCancel() : this.flow.keyState.finish();
  }

  private async finishAfterCancel(): Promise<void> {
    const { host, keyState, values } = this.flow;
    if (!this.despiteCancel || host.isAs04) return;
    const { written, isEarly } = this.despiteCancel;
    const state = await keyState.withUnknownFields(written);
    if (keyState.isUnchanged(state)) return;
    if (isEarly && this.cancels.hasStartedSince) {
      return values.warnings.add(
        "the state that the handler has set inside uncancellable is not stored, because its clean-up may have undone that work;" +
          " set the state again after the cancel, or make the kind exact",
      );
    }
    keyState.next = state;
    this.isEarly = isEarly;
  }

  async warnOfFailure(): Promise<void> {
    const state = await this.despiteCancel?.written.data;
    if (state === undefined || this.flow.keyState.isUnchanged(state)) return;
    this.flow.values.warnings.add(
      "the state that the handler has set inside uncancellable is not stored, because the task has failed;" +
        " compare the state of its key with its effects, and make the kind exact",
    );
  }

  /** Tells the mesh that the state in the last report counts. */
  addNote(): void {
    const { history, keyState } = this.flow;
    if (keyState.next !== undefined && this.isAfterCancel) history.requests.add(storing(STATE_COUNTS.entry, this.isEarly ? "early" : ""));
  }
}
