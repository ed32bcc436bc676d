import type { Data } from "../values/data.js";
import { isOutcomeUnknown, PermanentFailure, withCauses } from "../workflow/errors.js";
import { hasEffect, runUndos } from "./calls/undos.js";
import type { Flow } from "./flow/flow.js";
import type { Door } from "./flow/pending.js";
import { EndWait } from "./flow/waits.js";
import { ChildTask, type Source, Step, type Undo } from "./history/sources.js";
import { errorText, type RunReport } from "./run-report.js";

const FAILURE = "failure ";

/**
 * Takes a task of an exact kind from the end of its handler to its last report: stop, settle, undo, end.
 *
 * See "Endings" in docs/internals/histories.md. The settling is in flow/settling.ts, and the undos are in calls/undos.ts.
 */
export class Ending {
  private readonly flow: Flow;

  constructor(private readonly door: Door, private readonly report: RunReport) {
    this.flow = door.flow;
  }

  /** Returns the result of the task, or throws its failure. A stored `unwind:` decides which, whatever the handler does. */
  async after(handled: Promise<Data>): Promise<Data> {
    const { flow } = this;
    const { cancels, history, host } = flow;
    let result: Data | undefined;
    let thrown: Error | undefined;
    try {
      result = await handled;
    } catch (error) {
      host.checkGoesOn();
      if (flow.isStuck || !(flow.sequel ?? history.has("unwind:"))) {
        await this.afterFailure(error);
        throw error;
      }
      if (error instanceof Error && error !== flow.halted) thrown = error;
      if (!flow.halted) await this.replayCleanUps();
    }
    const reason = history.text("unwind:") || (cancels.isSeen ? "cancel" : "return");
    if (reason !== "return") flow.sequel = undefined;
    else if (result === undefined && !flow.sequel) throw host.wrongVersion(history.leftOut("does not return"));
    await this.unwind(reason);
    if (reason.startsWith(FAILURE)) throw thrown ?? new PermanentFailure(reason.slice(FAILURE.length));
    return reason === "cancel" && host.rules.settles ? "" : (result ?? "");
  }

  /** Lets the other branches of a failed handler meet their entries before `unwind:`, where the border halts them. */
  private async replayCleanUps(): Promise<void> {
    try {
      await this.door.turns.stopAbandoned();
    } catch (error) {
      if (this.flow.isStuck || error !== this.flow.halted) throw error;
    }
  }

  /** Unwinds if the task will not be retried after this error. Throws if the task is stuck. */
  async afterFailure(error: unknown): Promise<void> {
    const { flow, report, door: { turns } } = this;
    const { history, host } = flow;
    if (host.isOver || flow.isStuck || flow.isEnding || !(host.rules.settles || flow.undos.length > 0)) return;
    const unknown = this.unknownIn(error);
    const stopsBranches = host.rules.settles && !unknown;
    if (stopsBranches && !history.isReplayed) await turns.stopAbandoned(); // an earlier run may have begun their clean-ups
    // A result that is stored meanwhile can make the failure final.
    if (!report.isFinal(error)) await flow.steps.drain();
    if (!report.isFinal(error)) return;
    if (stopsBranches) await turns.stopAbandoned();
    for (const it of flow.notGot().filter((call) => call.isShielded)) {
      flow.cancels.isShielded = true;
      await turns.run(turns.wait(new EndWait(flow, it)));
    }
    if (host.rules.settles && !history.isExact) return;
    if (unknown) throw flow.stickAtUnknown(unknown, error);
    await this.unwind(FAILURE + errorText(error));
  }

  /** Returns the call whose unknown outcome an error is or has. */
  private unknownIn(error: unknown): Source | undefined {
    const { flow, flow: { history } } = this;
    for (const it of withCauses(error)) {
      const source = flow.failedSources.get(it);
      const isUnknown = source instanceof Step ? withCauses(it).some(isOutcomeUnknown) : history.has(`unknown:${source?.entry}`);
      if (source && isUnknown && !history.has(`supplied:${source.entry}`)) return source;
    }
    return undefined;
  }

  private async unwind(reason: string): Promise<void> {
    const { door, flow, report } = this;
    const { history, host: { rules } } = flow;
    const undos = flow.undos.filter(({ source }) => reason !== "return" || (!source.hasGivenResult && (source.isSeen || !source.isWanted)));
    if (!rules.settles && undos.length === 0) return;
    flow.host.checkGoesOn();
    door.turns.abandonAll();
    flow.beginEnding();
    if (history.has("unwind:")) this.resume();
    else if (rules.settles) this.begin(reason, undos);
    if (flow.started.size + undos.length > 0 || !flow.steps.tries.isIdle) await door.turns.settling.stopAll(reason === "return");
    if (undos.length > 0) await door.turns.run(runUndos(door, undos));
    if (reason.startsWith(FAILURE) && (history.has("unwind:") || !rules.settles)) {
      flow.checkReplayed("has ended");
      report.unwoundError = reason.slice(FAILURE.length);
    }
    if (rules.settles && reason !== "return") report.settled = reason === "cancel" ? "cancelled" : "";
  }

  private begin(reason: string, undos: readonly Undo[]): void {
    const { flow } = this;
    const open = [...flow.started].filter((it) => it instanceof ChildTask && !flow.hasEnded(it));
    const mayYetAct = ({ source }: Undo): boolean => source.isShielded && !flow.hasEnded(source);
    const isNeeded = open.some((it) => !it.isShielded) || undos.some((it) => hasEffect(flow, it.source) || mayYetAct(it));
    flow.staysRetryable = !isNeeded && reason.startsWith(FAILURE);
    if (flow.staysRetryable && flow.history.isReplayed) flow.keyState.save();
    else flow.checkReplayed("has ended");
    if (isNeeded) flow.history.store("unwind:", reason);
  }

  private resume(): void {
    const { history, host, steps } = this.flow;
    if (!history.isReplayedUpTo("unwind:")) throw host.wrongVersion(history.leftOut("has ended"));
    history.meetCall("unwind:");
    // The first ending has awaited the wanted steps inside `uncancellable`, so an open one comes from a handler that has gone further.
    for (const step of steps.all) if (step.isWanted) steps.giveUp(step);
  }
}
