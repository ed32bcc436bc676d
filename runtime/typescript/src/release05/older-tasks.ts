import { haltForSequel } from "../replay/calls/course.js";
import { isOfLoser, runUndo } from "../replay/calls/undos.js";
import { errorText } from "../replay/endings/run-report.js";
import type { HandlerCode, Unwinding } from "../replay/flow/endings.js";
import { isStep, type Source, type Undo } from "../replay/history/sources.js";
import type { Data } from "../values/data.js";
import type { Soon } from "../values/soon.js";
import { Cancelled } from "../workflow/errors.js";
import { Cleanups } from "./cleanups.js";

/**
 * The endings of a task that has begun before its kind was exact: those of `Cleanups`, and then the undos.
 *
 * The history gets neither announcements nor marks of the ending. See "Other kinds" in docs/internals/histories.md.
 */
export class OlderTasks extends Cleanups implements Unwinding {
  override async run(code: HandlerCode): Promise<Data> {
    const { cancels, flow } = this;
    let result: Data = "";
    try {
      result = await super.run(code);
    } catch (error) {
      flow.host.checkGoesOn();
      if (flow.isStuck || !flow.sequel) {
        await this.afterFailure(error);
        throw error;
      }
    }
    if (cancels.isSeen) flow.sequel = undefined;
    await this.unwind([...flow.undos.values()].filter((it) => cancels.isSeen || isOfLoser(it)));
    return result;
  }

  async afterFailure(error: unknown): Promise<void> {
    const { flow, report } = this;
    if (flow.host.isOver || flow.isStuck || flow.isEnding || flow.undos.size === 0) return;
    const unknown = flow.unknownIn(error);
    // A result that is stored meanwhile can make the failure final.
    if (!report.isFinal(error)) await flow.steps.drain();
    if (!report.isFinal(error)) return;
    for (const it of flow.notGot().filter((call) => call.isShielded)) await this.door.turns.awaitEnd(it);
    if (unknown) throw flow.stickAtUnknown(unknown, error);
    await this.unwind([...flow.undos.values()], errorText(error));
  }

  private async unwind(undos: readonly Undo[], error?: string): Promise<void> {
    const { flow, turns } = this.door;
    if (undos.length === 0) return;
    flow.host.checkGoesOn();
    turns.abandonAll();
    flow.beginEnding();
    await this.stopWork();
    await turns.run(this.undo(undos));
    if (error === undefined) return;
    flow.checkReplayed("has ended");
    this.report.unwoundError = error;
  }

  async stopWork(): Promise<void> {
    const { steps } = this.flow;
    while (steps.running.size > 0) await steps.awaitWork();
    this.door.turns.settling.dropAll();
  }

  /** Goes by the order of the calls. No step is announced, so each one may have had its effect. */
  async undo(undos: readonly Undo[]): Promise<void> {
    for (const it of undos.filter(({ source }) => isStep(source) || this.flow.history.has(source.entry)).reverse()) await runUndo(this.door, it);
  }

  drop(calls: readonly Source[]): void {
    for (const it of calls) this.flow.undos.delete(it);
  }

  override requireUndos(): Unwinding {
    return this;
  }

  /** An undo also waits for its children. */
  override awaits(source: Source): boolean {
    return super.awaits(source) || source.scope?.undo !== undefined;
  }

  /** An `unwind` throws Cancelled into other branches. */
  protected override mayStayUnhandled(error: unknown): boolean {
    return super.mayStayUnhandled(error) || error instanceof Cancelled;
  }

  protected override crossToContinue(): void {
    const { history, undos } = this.flow;
    if (undos.size === 0 || history.isReplayed) super.crossToContinue(); // otherwise the ending meets the entries of undos
  }

  protected override endWithSequel(payload: Soon<Data>): Promise<never> {
    return haltForSequel(this.flow, payload);
  }
}
