import { Cancelled } from "../../workflow/errors.js";
import { OLD_WAY } from "../history/history.js";
import { isStep, type Source, Step } from "../history/sources.js";
import { CANCELLED, CHILD } from "../host/entries.js";
import { type Flow, MANY_CALLS } from "./flow.js";
import type { Listeners } from "./listeners.js";
import { LOST_MILLIS } from "./lost-tries.js";
import { bounded } from "./waits.js";

/** Between two looks at events, retry timers and timed-out tries, while steps work. */
const POLL_MILLIS = 200;

/** Where the handler stands during a settling. */
interface Stand {
  /** The sources of its open waits. */
  readonly awaited?: readonly Source[];
  /** The sources that its waits inside `uncancellable` lack. */
  readonly spared?: readonly Source[];
  readonly hasReturned?: boolean;
}

/** Stops the work of a run, and waits for the true outcome of all that the run has started. See "Settling" in docs/internals/histories.md. */
export class Settling {
  /** @param suspend ends the run for a wait. It throws, unless the run is kept and a claim resumes it. */
  constructor(private readonly flow: Flow, private readonly listeners: Listeners, private readonly suspend: (entries: string[]) => Promise<void>) {}

  async settle(stand: Stand = {}): Promise<void> {
    while (!(await this.advance(stand)));
  }

  /** Settles for `unwind` or for an ending. */
  async stopAll(hasReturned = false): Promise<void> {
    const { history, steps } = this.flow;
    // An earlier run that has stored more has finished this settling.
    if (history.isReplayed) await this.settle({ hasReturned });
    while (steps.running.size > 0) await steps.awaitWork();
    this.dropAll();
  }

  /** Makes losers of all calls so far, once no step works. */
  dropAll(): void {
    const { started, steps } = this.flow;
    steps.failOpen(new Cancelled("the handler has unwound before this step had an outcome"));
    for (const it of started) it.isWanted = false;
  }

  /** Crosses the border for a call to which the cancel is due. */
  crossForCancel(call: string): void {
    const { history, host } = this.flow;
    const [ahead] = history.waitAhead;
    if (ahead && history.isReplayed && !history.hasAskedAhead && !host.hasAskedForAttempt) {
      throw host.wrongVersion(`the handler would get its cancel at '${call}', but an earlier run has gone on to '${ahead}'; ${OLD_WAY}`);
    }
    this.flow.cross(call);
  }

  /** Settles for a call that was refused at once because it cannot wait. The handler gets no turn meanwhile. */
  async settleRefused(call: string): Promise<void> {
    if (this.flow.history.text(CANCELLED.entry) !== call) {
      this.crossForCancel(call);
      await this.settle();
    }
    this.storeCancel(call);
  }

  /** Stores or meets `cancelled:` after its settling, and returns the error for the handler. */
  storeCancel(call: string): Cancelled {
    const { cancels, history } = this.flow;
    if (history.text(CANCELLED.entry) === call) history.meetCall(CANCELLED.entry);
    else {
      this.checkKnown([]);
      this.flow.cross(call);
      history.store(CANCELLED.entry, call);
    }
    return cancels.cancel();
  }

  /** Returns true if the settling is over, and otherwise false as soon as something may have changed. */
  async advance({ awaited = [], spared = [], hasReturned = false }: Stand): Promise<boolean> {
    const { host, started, steps } = this.flow;
    const { hearing } = this.listeners;
    const paused = hearing?.isUnshielded ? hearing.paused.flatMap((it) => it.wait.sources.filter(isStep)) : [];
    const goesOn = (it: Step): boolean => it.isShielded || spared.includes(it) || paused.includes(it);
    const counts = (it: Step): boolean => this.covers(it) && !it.stands && (!hasReturned || it.plan.hasUndo);
    host.checkGoesOn();
    steps.tries.interruptAfterGrace((it) => !goesOn(it) && !it.plan.isAtMostOnce);
    if ([...steps.lost.untimed].some((it) => counts(it) && !steps.lost.isKnown(it))) {
      this.flow.checkReplayed("settles");
      steps.lost.startTimers(counts);
    }
    const open = (nameOf: (step: Step) => string): string[] => [...started].flatMap((it) => {
      if (!this.covers(it)) return [];
      if (!(it instanceof Step)) return this.flow.hasEnded(it) ? [] : [it.entry];
      const isOpen = steps.running.has(it) || (goesOn(it) && (steps.paused.has(it) || steps.queued.has(it)));
      return [...(isOpen ? [nameOf(it)] : []), ...(counts(it) ? steps.lost.openTimers(it) : [])];
    });
    const names = open((it) => it.name);
    const isOverdue = (): boolean => steps.tries.awaitedOverdue.some(counts);
    if (hearing?.isUnshielded && names.length === 0 && !isOverdue()) return this.finish(awaited, counts);
    const due = steps.takeDue(goesOn);
    if (due.length > 0) await this.start(due, names, goesOn);
    const events = spared.filter((it) => !(it instanceof Step)).map((it) => it.entry);
    if (steps.running.size > 0 || isOverdue()) {
      const polls = isOverdue() || hearing?.isUnshielded || events.length > 0 || [...steps.paused].some(goesOn);
      await steps.awaitWork(polls ? POLL_MILLIS : undefined);
      return false;
    }
    const left = open((it) => it.retryTimer());
    if (left.length === 0 && !steps.isHeldBack) return this.finish(awaited, counts);
    this.flow.checkReplayed("settles");
    await this.suspend([...withLastOfMany(left), ...events]);
    return false;
  }

  /** A listener beside a shield leaves the shielded calls to the ending, because the paused flow may have to drive them. */
  private covers(call: Source): boolean {
    return !(call.isShielded && this.listeners.hearing?.isUnshielded);
  }

  private async start(due: Step[], awaited: string[], goesOn: (step: Step) => boolean): Promise<void> {
    const { history, steps } = this.flow;
    this.flow.checkReplayed("settles");
    steps.announce(due);
    history.awaited = bounded(awaited);
    history.note(steps.running);
    await steps.start(due, goesOn);
  }

  private finish(awaited: readonly Source[], counts: (step: Step) => boolean): true {
    const { history, started, steps, values } = this.flow;
    history.passSettling(started);
    for (const it of steps.all) {
      if (steps.lost.isKnown(it) || !counts(it) || !(it.lost > 0 || steps.tries.overdue.includes(it))) continue;
      values.warnings.add(`a try of step '${it.name}' has not told its outcome within ${LOST_MILLIS / 1000} s, and may still act; let the other system refuse undone keys`);
    }
    this.checkKnown(awaited);
    return true;
  }

  /** Leaves the task stuck at an unknown outcome that the handler has not got and does not wait for. */
  private checkKnown(awaited: readonly Source[]): void {
    const unknown = [...this.flow.started].find((it) => !it.isSeen && this.covers(it) && this.flow.isUnknown(it) && !awaited.includes(it));
    if (unknown) throw this.flow.stickAtUnknown(unknown);
  }
}

/** Keeps only the last of many children. A settling needs them all, and each wake-up costs a replay. */
function withLastOfMany(entries: string[]): string[] {
  const children = entries.filter((it) => CHILD.has(it));
  return children.length < MANY_CALLS ? entries : entries.filter((it) => !CHILD.has(it) || it === children.at(-1));
}
