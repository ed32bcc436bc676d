import { runUndo } from "../calls/undos.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { ChildTask, type Source, Step, type Undo } from "../history/sources.js";
import { ANNOUNCED, FAILED, RETRY, STANDS, START, STOP, UNDONE, UNSEEN, WORKING } from "../host/entries.js";
import { readAnnouncement } from "../host/entry-values.js";
import { LEFT } from "../host/host.js";

/** Decides which undos of an exact task run, and in which order. See "Undos" in docs/internals/histories.md. */
export class ExactUndos {
  private readonly flow: Flow;
  /** The undos that are left. The last one has its turn. */
  private due: Undo[] = [];

  constructor(private readonly door: Door) {
    this.flow = door.flow;
  }

  drop(calls: readonly Source[]): void {
    const { flow, flow: { history, host } } = this;
    if (!host.isAtLevel5) throw host.refuse("the handler calls dropUndos, for which all peers need release 0.7; finish the upgrade, and retry this task");
    // A drop that a deploy has added comes too late for the undos that older code has begun to run.
    const dropped = history.isUnmet(history.lastUnwind) ? calls.filter((it) => this.isAdded(it)) : calls;
    for (const it of dropped) {
      it.stands = true;
      flow.undos.delete(it);
      flow.standing.add(it.entry);
    }
    if (dropped.length > 0 && history.isAtEnd) flow.checkReplayed("drops undos");
  }

  /** Goes backwards through the order in which the history shows the calls. */
  async run(undos: readonly Undo[]): Promise<void> {
    const { flow, flow: { history } } = this;
    const positionOf = ({ source: { entry } }: Undo): number =>
      [ANNOUNCED.of(entry), entry, FAILED.of(entry)].map((it) => history.position(it)).find((it) => it >= 0) ?? -1;
    this.due = undos.filter((it) => hasEffect(flow, it.source)).sort((a, b) => positionOf(a) - positionOf(b));
    for (const undo of this.due.toReversed()) {
      const isPassed = this.isAdded(undo.source) && (history.isUnmet(history.lastUndone) || history.isUnmet(history.lastUnwind));
      if (!isPassed) await runUndo(this.door, undo, (entry) => meetOrStore(flow, UNDONE.of(entry)));
      this.due.pop();
    }
  }

  /** Returns whether an earlier run may have gone on without the undo of a call: a deploy has added it, or release 0.6 has let a cancelled winner stand. */
  private isAdded(source: Source): boolean {
    const { history } = this.flow;
    if (history.has(UNDONE.of(source.entry))) return false;
    return !readAnnouncement(history.text(ANNOUNCED.of(source.entry))).hasUndo || (source instanceof ChildTask && source.isStopped && source.isKnown);
  }

  /**
   * Gives the task back if the history shows that an earlier run has gone on without the present undo.
   * That undo may have used up names and numbers, so only a new run can pass it over.
   */
  leaveIfPassed(): void {
    const { history, host, undoing } = this.flow;
    if (!undoing || !host.isAtLevel5 || !this.isAdded(undoing.undo.source) || !history.hasMetAllBefore(history.lastUnwind)) return;
    if (undoing.calls.some((it) => hasTrace(this.flow, it))) return;
    const added = this.due.slice(this.due.findLastIndex((it) => !this.isAdded(it.source)) + 1).reverse();
    host.parting = [...added.map((it) => STANDS.of(it.source.entry)), WORKING.entry].map((name) => ({ name, value: "" }));
    host.lose(new Error("the task goes on without an undo that a deploy has added"));
    throw LEFT;
  }
}

/** Returns whether an earlier run has made this call. A draw is known only by its number, so it says nothing. */
function hasTrace({ history }: Flow, call: Source): boolean {
  const { entry } = call;
  const traces = [entry, FAILED.of(entry), START.of(entry), ANNOUNCED.of(entry), UNSEEN.numbered(entry, 1), START.of(RETRY.numbered(entry, 1))];
  return !(call instanceof Step && call.plan.isDraw) && (history.notedSteps.has(entry) || traces.some((it) => history.has(it)));
}

/** Returns whether a call may have had an effect. */
export function hasEffect({ history }: Flow, source: Source): boolean {
  if (history.has(source.entry)) return true;
  const hasFailed = history.has(source.failedEntry) && !history.has(STOP.of(source.entry)); // a stopped step may never have begun
  return source instanceof Step && (history.has(ANNOUNCED.of(source.entry)) || hasFailed);
}

export function meetOrStore(flow: Flow, entry: string): void {
  flow.history.meetCall(entry);
  if (flow.history.has(entry)) return;
  flow.cross(entry);
  flow.history.store(entry);
}
