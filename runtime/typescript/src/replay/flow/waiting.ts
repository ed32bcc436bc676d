import { dataOf, referenceIn, sizeOf } from "../../values/data.js";
import { isStep, type Source, type Step } from "../history/sources.js";
import { storing } from "../history/unsent-requests.js";
import { BACKLOG, BEGUN, FIX, WORKING } from "../host/entries.js";
import { LEFT } from "../host/host.js";
import type { End } from "../host/run.js";
import type { Flow } from "./flow.js";
import type { Listeners } from "./listeners.js";
import { Settling } from "./settling.js";
import { AllWait, bounded, enter, type Open, UntilWait, waitForOf } from "./waits.js";

/** A cancelled task keeps no larger payload for a late report of its first step. */
const MAX_KEPT_PAYLOAD = 1024;
const ENDLESS = "the handler waits in until, but nothing could change its condition; open a listener first, or give until a 'timeout'";

/** Starts steps, reads events, or ends the run, while no open wait can end. See "Waiting" in docs/internals/histories.md. */
export class Waiting {
  readonly settling: Settling;
  /** The call and the turn of the last note; empty if the next wait needs a new note. */
  noted = "";

  /**
   * @param open the list in which `Turns` keeps the open waits
   * @param leave ends the run for a wait. It throws, unless the run is kept and a claim resumes it.
   */
  constructor(
    private readonly flow: Flow,
    private readonly open: readonly Open[],
    private readonly listeners: Listeners,
    private readonly leave: (end: End) => Promise<void>,
  ) {
    this.settling = new Settling(flow, listeners, (entries) => this.suspend(entries));
  }

  missing(): Source[] {
    const sources: Source[] = []; // flatMap is many times slower
    for (const it of this.open) sources.push(...enter(this.flow, it).missing());
    return sources;
  }

  /**
   * Returns when something may have changed, or ends the run for a wait. Returns true if the run has settled for its cancel.
   *
   * @param listened the signals that a listener would get here
   */
  async advance(turn: number, listened: readonly string[], pollMillis: number): Promise<boolean> {
    const { cancels, history } = this.flow;
    const awaited = this.missing();
    if (listened.length > 0 && this.open.some((it) => it.wait instanceof UntilWait)) for (const it of listened) history.noteAsked(it);
    const cancelled = cancels.needsSettling && this.open.find((it) => !it.scope.isShielded);
    if (cancelled) return this.settleFor(cancelled);
    await (history.lacksCancel ? history.refresh() : this.work(awaited, turn, listened, pollMillis));
    return false;
  }

  /** The branches inside `uncancellable` get their turns during the settling, because that may depend on them. */
  private async settleFor(cancelled: Open): Promise<boolean> {
    const stand = { awaited: this.open.flatMap((it) => it.wait.sources), spared: this.spared() };
    this.settling.crossForCancel(cancelled.wait.call);
    for (const step of stand.spared.filter(isStep)) this.flow.steps.want(step);
    if (stand.spared.length > 0) return this.settling.advance(stand);
    await this.settling.settle(stand);
    return true;
  }

  private spared(): Source[] {
    return this.open.flatMap((it) => (it.scope.isShielded ? enter(this.flow, it).missing() : []));
  }

  private async work(awaited: Source[], turn: number, listened: readonly string[], pollMillis: number): Promise<void> {
    const { cancels, history, steps } = this.flow;
    const { call } = enter(this.flow, this.open[0] as Open);
    this.flow.beginNew(call);
    if (awaited.length + listened.length === 0) throw this.flow.host.refuse(ENDLESS);
    const words = (): string[] => bounded([...awaited.map((it) => it.entry), ...listened]);
    const own = awaited.filter(isStep);
    const events = awaited.filter((it) => !isStep(it)).map((it) => it.entry);
    this.flow.host.run.noteAwaited?.([...events, ...listened]);
    for (const step of own) steps.want(step);
    const due = steps.takeDue((it) => !cancels.isPending || it.isShielded || own.includes(it));
    if (steps.running.size === 0) {
      this.flow.observer.checkWait(this.open.flatMap((it) => (it.wait instanceof AllWait ? enter(this.flow, it).missing() : [])));
      if (steps.isHeldBack) history.awaited = words();
      return this.suspend([...events, ...[...own, ...steps.paused].map((it) => it.retryTimer()), ...listened]);
    }
    steps.announce(due);
    const goesAhead = due.length === 1 && listened.length === 0 && this.mayGoAhead(due[0] as Step, awaited);
    const stand = `${call} ${turn}`;
    if (due.length > 0 || stand !== this.noted) {
      if (due.length > 0 && !goesAhead && listened.length === 0 && this.canKeepWindow()) history.requests.add(storing(WORKING.entry, "all"));
      this.noted = stand;
      history.awaited = words();
      if (goesAhead) history.requests.replaceStart([history.noteOf(due)]);
      else this.note();
    }
    if (due.length > 0) await steps.start(due, (it) => it.isShielded || this.spared().includes(it), goesAhead);
    const isListening = listened.length > 0 || (this.listeners.open.size > 0 && !this.flow.isEnding && steps.working.some((it) => !it.plan.isDraw));
    await steps.awaitWork(events.length + listened.length + steps.paused.size > 0 ? pollMillis : undefined, goesAhead, isListening);
  }

  /** Returns whether signals wait outside the history, and the only open wait is an `all` of all steps. */
  private canKeepWindow(): boolean {
    const { wait } = this.open[0] as Open;
    if (this.open.length > 1 || !(wait instanceof AllWait) || wait.sources.length < 2) return false;
    return sizeOf(this.flow.history.value(BACKLOG.entry)) > 0 && this.flow.steps.areAllSteps(wait.sources);
  }

  /** Returns whether this is a lone repeatable step that needs no commit before its work. */
  private mayGoAhead(step: Step, awaited: readonly Source[]): boolean {
    const { history, host, steps } = this.flow;
    if (!step.plan.isRepeatable || !host.hasRunStep || step.isShielded || this.open.some((it) => it.scope.isShielded)) return false;
    if (this.open.length > 1 || awaited.length > 1 || awaited[0] !== step || steps.running.size + steps.paused.size > 1) return false;
    history.addState();
    return history.requests.holdsOnlyRepeatable;
  }

  /** Ends the run for a wait, or gives the task back if only the stop of the worker keeps a step from starting. */
  private async suspend(entries: string[]): Promise<void> {
    const { history, host, steps } = this.flow;
    if (host.mode.isExact && !steps.tries.isIdle) await steps.tries.awaitStops();
    steps.leaveOverdue();
    if (!steps.isHeldBack) return this.leave({ waitFor: waitForOf(this.flow, [...new Set(entries)]) });
    history.note([]);
    await history.flush();
    host.lose(new Error("the worker stops"));
    throw LEFT;
  }

  /** Notes where the handler stands. The very first steps do not wait for that, which saves a commit. */
  private note(): void {
    const { history, host, steps } = this.flow;
    const payload = host.hasRunStep ? "" : dataOf(host.run.claimed, "payload");
    const mustWait = host.hasRunStep || (host.mode.isExact && [...steps.running].some((it) => it.isShielded));
    const isEmpty = history.entries.size === (history.has(FIX.entry) ? 1 : 0);
    if (mustWait || !isEmpty || sizeOf(payload) > MAX_KEPT_PAYLOAD || referenceIn(payload)) {
      if (!host.hasRunStep && !host.isBegunStored && !host.mode.marksHistory) history.store(BEGUN.entry);
      history.note(steps.running);
    } else if (host.mode.marksHistory) {
      history.requests.addStart([history.noteOf(steps.running)]);
    } else {
      history.requests.addStart([storing(BEGUN.entry), ...(host.takesNotes ? [history.noteOf(steps.running)] : [])]);
    }
  }
}
