import { OLD_WAY } from "../history/history.js";
import { isStep, type NextSignal } from "../history/sources.js";
import { CANCEL, CANCELLED, FIRST } from "../host/entries.js";
import type { Flow } from "./flow.js";
import { isUnchecked } from "./misfits.js";
import { enter, FirstWait, isAheadCut, type Open, type Wait } from "./waits.js";

/** Picks the wait that has the next turn, in the same way in every run. */
export class Choice {
  /** The number of turns at which several waits were open. */
  private contested = 0;

  /** @param open the list in which `Turns` keeps the open waits */
  constructor(private readonly flow: Flow, private readonly open: readonly Open[]) {}

  /** The number of the coming turn with several open waits. */
  get turn(): number {
    return this.contested + 1;
  }

  /** Returns the wait that has the next turn, if any can end. A due cancel ends a wait only when no outcome does, and an exact run has settled. */
  choose(isSettled: boolean): Open | undefined {
    const { cancels, history } = this.flow;
    const stopped = cancels.stops > 0 && this.open.find((it) => !it.scope.isShielded);
    if (stopped) return stopped;
    if (!isSettled && this.isRaceUnderCancel) return undefined;
    const mayCancel = cancels.isPending && (isSettled || !cancels.needsSettling || history.has(CANCELLED.entry));
    return this.earliest() ?? (mayCancel ? this.candidates().find((it) => !it.scope.isShielded) : undefined);
  }

  /** Returns the wait whose outcome has the lowest position. */
  earliest(): Open | undefined {
    let best: Open | undefined;
    let lowest = Infinity;
    for (const it of this.candidates()) {
      const position = it.knownAt === this.flow.history.length ? it.position : this.position(it);
      if (position < 0) return it;
      if (position < lowest) [best, lowest] = [it, position];
    }
    return best;
  }

  /** Returns a signal that the run must check before it lets this wait end. */
  uncheckedIn(open: Open): NextSignal | undefined {
    if (!this.flow.host.mode.setsAside) return undefined;
    const wait = enter(this.flow, open);
    const found = (wait instanceof FirstWait ? [wait.winner()] : wait.sources).find((it) => isUnchecked(this.flow, it));
    return found && !wait.isBarred() ? found : undefined;
  }

  /** Returns such a signal of any `all`, because the later elements of its list depend on that signal. */
  uncheckedInLists(): NextSignal | undefined {
    for (const it of this.open) {
      const found = it.wait.listsSignals && this.uncheckedIn(it);
      if (found) return found;
    }
    return undefined;
  }

  /** Counts a turn, and stores its wait where a later run could pick another one. */
  record(wait: Wait): void {
    const { history, marks } = this.flow;
    if (this.open.length === 1) return;
    history.meet(this.turnEntry);
    if (!history.has(this.turnEntry) && !wait.isBarred() && !this.keepsItsPlace(wait)) marks.set(this.turnEntry, wait.call);
    this.contested++;
    if (isAheadCut(this.flow)) history.waitAhead.clear();
  }

  /** Peers of 0.3 refuse a name with "~", so a turn that was stored at feature level 1 has another one. */
  private get turnEntry(): string {
    const { history, host } = this.flow;
    const usual = FIRST.of(`~turn:${this.turn}`);
    const atLevel1 = FIRST.of(`:turn:${this.turn}`);
    return history.has(atLevel1) || !(host.takesNotes || history.has(usual)) ? atLevel1 : usual;
  }

  private position(open: Open): number {
    const { cancels, history } = this.flow;
    const wait = enter(this.flow, open);
    if (cancels.isSticking && wait.isBarred()) return -1;
    open.position = wait.position();
    if (!history.has(CANCEL.entry)) open.knownAt = history.length; // a cancel hides outcomes until the handler has got it
    return open.position;
  }

  /** Whether the only wait is a `first` that must settle before it stores its winner. Among several waits, the positions decide. */
  private get isRaceUnderCancel(): boolean {
    const { cancels, history } = this.flow;
    if (this.open.length !== 1 || !cancels.needsSettling || history.has(CANCELLED.entry)) return false;
    return this.open.every(({ scope, wait }) => !scope.isShielded && wait instanceof FirstWait && !history.has(wait.call));
  }

  private candidates(): readonly Open[] {
    const call = this.open.length > 1 && this.flow.history.text(this.turnEntry);
    if (!call) return this.open;
    const stored = this.open.filter((it) => it.wait.call === call);
    if (stored.length > 0) return stored;
    throw this.flow.host.wrongVersion(`in an earlier run, '${call}' came first where the handler no longer waits for it; ${OLD_WAY}`);
  }

  /**
   * Returns whether a later run picks this wait by the positions alone. A failure is stored later than it happens,
   * and an event may reach the mesh while the result of a step is on its way.
   */
  private keepsItsPlace(wait: Wait): boolean {
    const { flow } = this;
    const position = wait.position();
    const ended = wait.sources.filter((it) => flow.position(it) <= position);
    if (position === Infinity || !ended.every((it) => flow.hasResult(it))) return false;
    const isFresh = ended.some((it) => isStep(it) && flow.position(it) >= flow.history.firstFresh);
    return !isFresh || this.open.every((it) => it.wait.sources.every(isStep));
  }
}
