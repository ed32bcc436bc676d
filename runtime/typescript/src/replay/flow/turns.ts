import { dataOf, referenceIn, sizeOf } from "../../values/data.js";
import type { Soon } from "../../values/encoding.js";
import { Cancelled } from "../../workflow/errors.js";
import { OLD_WAY } from "../history/history.js";
import { NextSignal, type Source, Step } from "../history/sources.js";
import { storing } from "../history/unsent-requests.js";
import { type Host, ignore, LEFT, RunEnded } from "../host/host.js";
import type { End } from "../host/run.js";
import { STOPPED } from "./cancellation.js";
import type { Flow } from "./flow.js";
import { Settling } from "./settling.js";
import { AllWait, bounded, EndWait, FirstWait, MAX_AWAITED, type Wait } from "./waits.js";

/** A cancelled task keeps no larger payload for a late report of its first step. */
const MAX_KEPT_PAYLOAD = 1024;
/** A long replay lets the event loop run after so many turns. */
const TURNS_IN_A_ROW = 256;
/** An unwound handler that catches so many rejections does so in a loop without end. */
const MAX_REJECTIONS = 10_000;

// The fake timers of a user's test must not stop the engine.
const nextTick = process.nextTick.bind(process);
export const nextLoop = setImmediate;
// Bun runs the first tick of a process before the pending microtasks, so that tick must not end a turn.
nextTick(ignore);

/** Resolves when the runtime has told which of a run's rejections are unhandled. Deno takes one back only in the round after its `catch`. */
export function untilRejectionsAreKnown({ unhandled }: Host): Promise<void> {
  return new Promise((resolve) => nextLoop(() => (unhandled.size > 0 ? nextLoop(resolve) : resolve())));
}

interface Settler {
  resolve(value: unknown): void;
  reject(error: unknown): void;
}

interface Open extends Settler {
  readonly wait: Wait;
  readonly isShielded: boolean;
  /** The wait's position, which holds while the history has the length `knownAt`. This keeps a fan-out cheap. */
  position: number;
  knownAt: number;
}

/**
 * Makes concurrent code repeat itself. See "Concurrent waits" in docs/histories.md.
 *
 * In a turn, one wait ends, and the handler runs until all its microtasks are done. The wait with the lowest position
 * has the turn. Where a later run could see other positions, the choice is stored. So every run settles the handler's
 * promises in the same order. When the run is over, no promise is settled any more, so no `finally` sees that;
 * `unwind` is the one exception.
 */
export class Turns {
  readonly settling: Settling;
  private open: Open[] = [];
  /** Calls that wait for no outcome. They have their turns first. */
  private readonly chores: (Settler & { readonly work: () => unknown; readonly isLast?: boolean })[] = [];
  /** The promises that get no turn, because the run has ended. */
  private readonly parked: Settler[] = [];
  /** The waits that the end of the handler has cut off. */
  private readonly abandoned: Open[] = [];
  /** The call of `continueAsNew` that is under way. */
  private leaving: Promise<never> | undefined;
  /** Lets that call go on, once the other branches have ended. */
  private mayLeave: Settler | undefined;
  private rejections = 0;
  isUnwound = false;
  private isBetweenTurns = false;
  private turns = 0;
  /** The number of turns at which several waits were open. */
  private contested = 0;
  private noted = "";

  /** @param leave ends the run for a wait. It throws, unless the run is kept and a claim resumes it. */
  constructor(private readonly flow: Flow, private readonly leave: (end: End) => Promise<void>) {
    this.settling = new Settling(flow, (entries) => this.suspend(entries));
  }

  /** Whether something that the history does not know has woken the present code. */
  get isOutOfTurn(): boolean {
    return this.isBetweenTurns && this.open.length > 0;
  }

  get isAwaited(): boolean {
    return this.open.length + this.chores.length > 0;
  }

  wait<T>(wait: Wait<T>): Promise<T> {
    const { cancels, host } = this.flow;
    for (const source of wait.sources) this.checkNoRival(source);
    host.wake();
    const isShielded = cancels.isShielded || (wait.sources.length > 0 && wait.sources.every((it) => isStep(it) && it.plan.isDraw));
    return new Promise((resolve, reject) => this.open.push({ wait, isShielded, resolve, reject, position: Infinity, knownAt: -1 }));
  }

  /** @param isLast whether the turn comes only when no other call waits */
  chore<T>(work: () => T | Promise<T>, isLast = false): Promise<T> {
    this.flow.host.wake();
    return new Promise((resolve, reject) => this.chores.push({ work, isLast, resolve, reject }));
  }

  /** Returns the promise of a call after the end of the run. */
  park(): Promise<never> {
    const promise = new Promise<never>((resolve, reject) => this.parked.push({ resolve, reject }));
    if (this.isUnwound && ++this.rejections <= MAX_REJECTIONS) this.unwind();
    return promise;
  }

  get hasParked(): boolean {
    return this.parked.length + this.abandoned.length > 0;
  }

  /** Rejects all promises of a run that is over, also those of later calls. Returns whether there were any. */
  readonly unwind = (): boolean => {
    this.isUnwound = true;
    const error = new RunEnded("the run is over, and its task goes on in another one; let this error leave the handler");
    const pending = [...this.open.splice(0), ...this.chores.splice(0), ...this.abandoned.splice(0), ...this.parked.splice(0)];
    for (const it of pending) it.reject(error);
    return pending.length > 0;
  };

  /** Refuses a second wait for the same signal, because a forgotten first one would swallow that signal. */
  checkNoRival(source: Source): void {
    if (!(source instanceof NextSignal)) return;
    if (!this.open.some(({ wait }) => wait.sources.some((it) => it !== source && it.entry === source.entry))) return;
    throw this.flow.host.refuse(
      `the handler waits for the signal '${source.signal}' twice at the same time;` +
        " use task.all for several, and the option 'timeout' or task.first in place of a race",
    );
  }

  /** Gets each started call that has not lost and that the handler has not got. After a cancel, only those inside `uncancellable` are left. */
  awaitStarted(isShielded: boolean): Promise<void> {
    const { cancels, host } = this.flow;
    const isCancelled = host.rules.settles && cancels.isSeen;
    return this.getAll(() => this.flow.notGot().filter((it) => it.isShielded || !isCancelled), isShielded);
  }

  /** Gets calls one by one, until `left` returns no more. */
  async getAll(left: () => Source[], isShielded: boolean): Promise<void> {
    const { cancels } = this.flow;
    for (let sources = left(); sources.length > 0; sources = left()) {
      for (const it of sources) {
        if (!it.isWanted || it.isSeen) continue;
        cancels.isShielded = isShielded || cancels.isSticking;
        await this.wait(new AllWait(this.flow, it.entry, [it], () => (it.hasGivenResult = true)));
      }
    }
  }

  /** Runs these steps of a failed handler to their ends, and starts no others. */
  async finishOnly(owed: readonly Step[]): Promise<void> {
    const { cancels, history, steps, values } = this.flow;
    await steps.drain();
    for (const step of steps.all) if (!owed.includes(step)) steps.giveUp(step);
    for (const step of owed) {
      cancels.isShielded = true;
      await this.run(this.wait(new EndWait(this.flow, step)));
      if (!history.has(step.entry)) values.warnings.add(`step '${step.name}' inside uncancellable has failed, too; fix the cause, and retry this task`);
    }
  }

  /** Gives no more turns to the code that waits now. */
  abandonAll(): void {
    this.abandoned.push(...this.open.splice(0));
    this.parked.push(...this.chores.splice(0));
    this.isBetweenTurns = false;
  }

  /** Throws Cancelled into the branches that a failed handler has left, and lets them clean up. */
  async stopAbandoned(): Promise<void> {
    if (this.abandoned.length === 0) return;
    this.cancelAbandoned();
    this.flow.cancels.stops++;
    await this.run(Promise.resolve());
  }

  private cancelAbandoned(): void {
    for (const it of this.abandoned.splice(0)) this.chores.push({ ...it, work: () => Promise.reject(new Cancelled(STOPPED)) });
  }

  /** Continues as new, once the other branches have ended as they do after a return. If that throws, so do the dropped waits. */
  leaveAlone(leave: () => Promise<never>): Promise<never> {
    if (this.leaving) return this.leaving;
    const alone = this.chore(ignore, true);
    this.mayLeave = this.chores.at(-1);
    this.leaving = alone.then(leave).finally(() => {
      this.leaving = undefined;
      this.cancelAbandoned();
    });
    return this.leaving;
  }

  /** Cuts off the waits of an ended handler that do not go on. After a return, their children are losers. */
  private abandonLeftovers(hasReturned: boolean): void {
    const goesOn = (it: Open): boolean => it.isShielded || (hasReturned && it.wait.sources.some(isStep));
    for (const it of this.open) {
      if (goesOn(it)) continue;
      this.abandoned.push(it);
      if (hasReturned && this.flow.host.rules.settles) for (const source of it.wait.sources) source.isWanted = false;
    }
    this.open = this.open.filter(goesOn);
  }

  private checkGoesOn(): void {
    this.flow.host.checkGoesOn();
    if (this.flow.halted) throw this.flow.halted;
  }

  /**
   * Gives turns until the code has ended, and returns how. The branches that it leaves behind go on inside
   * `uncancellable` and to get their cancel. After a success, they also go on while they wait for steps.
   */
  async run<T>(code: Promise<T>): Promise<T> {
    const { host, cancels } = this.flow;
    let end: "returned" | "thrown" | undefined;
    const ending = (how: typeof end) => (): void => {
      end = how;
      host.wake();
    };
    code.then(ending("returned"), ending("thrown"));
    for (;;) {
      this.isBetweenTurns = false;
      await new Promise((resolve) => (++this.turns % TURNS_IN_A_ROW ? nextTick(resolve) : nextLoop(resolve)));
      this.checkGoesOn();
      if (cancels.refused) await this.settling.settleRefused(cancels.refused);
      const leaver = this.chores.findIndex((it) => it === this.mayLeave);
      if (leaver >= 0 && end === "thrown") this.parked.push(...this.chores.splice(leaver, 1));
      if ((end || leaver >= 0) && !cancels.isSticking && cancels.stops === 0) this.abandonLeftovers(end !== "thrown");
      this.isBetweenTurns = this.isAwaited;
      if (end && !this.isAwaited) return code;
      const turn = this.isAwaited ? this.giveTurn() : this.flow.observer.watchPause(host.pause());
      if (turn) await turn;
    }
  }

  /** The waits that have not ended, also those that the end of the handler has cut off. */
  get openWaits(): Wait[] {
    return [...this.abandoned, ...this.open].map((it) => it.wait);
  }

  /** Returns a promise only if the turn has to wait, which keeps a replay cheap. */
  private giveTurn(): Soon<void> {
    const chore = this.chores.find((it) => !it.isLast) ?? (this.open.length === 0 && this.chores[0]);
    if (chore) return this.settle(chore, chore.work, this.chores);
    const next = this.choose();
    return next ? this.endWait(next) : this.awaitTurn();
  }

  private async awaitTurn(): Promise<void> {
    for (let pollMillis = 20; ; pollMillis = Math.min(2 * pollMillis, 500)) {
      const isSettled = await this.advance(pollMillis);
      this.checkGoesOn();
      const next = this.choose(isSettled);
      if (next) return this.endWait(next);
    }
  }

  private endWait(open: Open): Soon<void> {
    return this.settle(open, () => this.finish(open), this.open, open.wait.sources);
  }

  private settle(settler: Settler, work: () => unknown, list: Settler[], sources: readonly Source[] = []): Soon<void> {
    const resolve = (value: unknown): void => this.beginTurn(settler, list, sources, () => settler.resolve(value));
    const reject = (error: unknown): void => this.beginTurn(settler, list, sources, () => settler.reject(error));
    let value: unknown;
    try {
      value = work();
    } catch (error) {
      return reject(error);
    }
    return value instanceof Promise ? value.then(resolve, reject) : resolve(value);
  }

  private beginTurn(settler: Settler, list: Settler[], sources: readonly Source[], wakeHandler: () => void): void {
    this.checkGoesOn();
    list.splice(list.indexOf(settler), 1);
    this.isBetweenTurns = false;
    this.flow.host.branches.beginTurn(sources.filter(isTakenSignal).map((it) => it.signal));
    wakeHandler();
  }

  /** Makes a wait the call at hand. */
  private enter(open: Open): Wait {
    this.flow.cancels.isShielded = open.isShielded;
    return open.wait;
  }

  /** Peers of 0.3 refuse a name with "~", so a turn that was stored at feature level 1 has another one. */
  private get turnEntry(): string {
    const { history, host } = this.flow;
    const usual = `first:~turn:${this.contested + 1}`;
    const atLevel1 = `first::turn:${this.contested + 1}`;
    return history.has(atLevel1) || !(host.takesNotes || history.has(usual)) ? atLevel1 : usual;
  }

  /** Returns the wait that has the next turn, if any can end. A due cancel ends a wait only when no outcome does, and an exact run has settled. */
  private choose(isSettled = false): Open | undefined {
    const { cancels, history, host } = this.flow;
    const stopped = cancels.stops > 0 && this.open.find((it) => !it.isShielded);
    if (stopped) return stopped;
    if (!isSettled && this.isRaceUnderCancel) return undefined;
    const candidates = this.candidates();
    let best: Open | undefined;
    let lowest = Infinity;
    for (const it of candidates) {
      const position = it.knownAt === history.length ? it.position : this.position(it);
      if (position < lowest) [best, lowest] = [it, position];
    }
    const mayCancel = cancels.isPending && (isSettled || !host.rules.settles || history.has("cancelled:"));
    return best ?? (mayCancel ? candidates.find((it) => !it.isShielded) : undefined);
  }

  private position(open: Open): number {
    const { cancels, history } = this.flow;
    const wait = this.enter(open);
    if (cancels.isSticking && wait.isBarred()) return -1;
    open.position = wait.position();
    if (!history.has("cancel:")) open.knownAt = history.length; // a cancel hides outcomes until the handler has got it
    return open.position;
  }

  /** Whether the only wait is a `first` that must settle before it stores its winner. Among several waits, the positions decide. */
  private get isRaceUnderCancel(): boolean {
    const { cancels, history, host } = this.flow;
    if (this.open.length !== 1 || !host.rules.settles || !cancels.isPending || history.has("cancelled:")) return false;
    return this.open.every(({ isShielded, wait }) => !isShielded && wait instanceof FirstWait && !history.has(wait.call));
  }

  private candidates(): Open[] {
    const call = this.open.length > 1 && this.flow.history.text(this.turnEntry);
    if (!call) return this.open;
    const stored = this.open.filter((it) => it.wait.call === call);
    if (stored.length > 0) return stored;
    throw this.flow.host.wrongVersion(`in an earlier run, '${call}' came first where the handler no longer waits for it; ${OLD_WAY}`);
  }

  private finish(open: Open): unknown {
    const { cancels, history, marks } = this.flow;
    const wait = this.enter(open);
    if (this.open.length > 1) {
      history.meet(this.turnEntry);
      if (!history.has(this.turnEntry) && !wait.isBarred() && !this.keepsItsPlace(wait)) marks.set(this.turnEntry, wait.call);
      this.contested++;
      if (history.waitAhead.size >= MAX_AWAITED) history.waitAhead.clear(); // a full note may lack this wait
    }
    if (wait.isBarred()) cancels.checkMayStart();
    if (this.flow.host.rules.settles && (cancels.hasHit(wait.call) || wait.position() === Infinity)) throw this.settling.storeCancel(wait.call);
    cancels.replay(wait.call);
    if (wait.position() === Infinity) {
      this.missing();
      this.flow.beginNew(this.enter(open).call); // throws the cancel
    }
    return wait.finish();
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

  private missing(): Source[] {
    const sources: Source[] = []; // flatMap is many times slower
    for (const it of this.open) sources.push(...this.enter(it).missing());
    return sources;
  }

  /** Returns when something may have changed, or ends the run for a wait. Returns true if the run has settled for its cancel. */
  private async advance(pollMillis: number): Promise<boolean> {
    const { cancels, history, host } = this.flow;
    const awaited = this.missing();
    const cancelled = host.rules.settles && cancels.isPending && this.open.find((it) => !it.isShielded);
    if (cancelled) return this.settleFor(cancelled);
    await (history.lacksCancel ? history.refresh() : this.work(awaited, pollMillis));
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
    return this.open.flatMap((it) => (it.isShielded ? this.enter(it).missing() : []));
  }

  private async work(awaited: Source[], pollMillis: number): Promise<void> {
    const { cancels, history, steps } = this.flow;
    const { call } = this.enter(this.open[0] as Open);
    this.flow.beginNew(call);
    const own = awaited.filter(isStep);
    const events = awaited.filter((it) => !isStep(it)).map((it) => it.entry);
    for (const step of own) steps.want(step);
    const due = steps.takeDue((it) => !cancels.isPending || it.isShielded || own.includes(it));
    if (steps.running.size === 0) {
      this.flow.observer.checkWait(this.open.flatMap((it) => (it.wait instanceof AllWait ? this.enter(it).missing() : [])));
      if (steps.isHeldBack) history.awaited = bounded(awaited.map((it) => it.entry));
      return this.suspend([...events, ...[...own, ...steps.paused].map((it) => it.retryTimer())]);
    }
    steps.announce(due);
    const stand = `${call} ${this.contested}`;
    if (due.length > 0 || stand !== this.noted) {
      this.noted = stand;
      history.awaited = bounded(awaited.map((it) => it.entry));
      this.note();
    }
    if (due.length > 0) await steps.start(due, (it) => it.isShielded || this.spared().includes(it));
    await steps.awaitWork(events.length + steps.paused.size > 0 ? pollMillis : undefined);
  }

  /** Ends the run for a wait, or gives the task back if only the stop of the worker keeps a step from starting. */
  private async suspend(entries: string[]): Promise<void> {
    const { history, host, steps } = this.flow;
    if (host.rules.settles && !steps.tries.isIdle) await steps.tries.awaitStops();
    steps.leaveOverdue();
    if (!steps.isHeldBack) return this.leave({ waitFor: bounded([...new Set(entries)]) });
    history.note([]);
    await history.flush();
    host.lose(new Error("the worker stops"));
    throw LEFT;
  }

  /** Notes where the handler stands. The very first steps do not wait for that, which saves a commit. */
  private note(): void {
    const { history, host, steps } = this.flow;
    const payload = host.hasRunStep ? "" : dataOf(host.run.claimed, "payload");
    const mustWait = host.hasRunStep || (host.rules.settles && [...steps.running].some((it) => it.isShielded));
    if (mustWait || history.entries.size > 0 || sizeOf(payload) > MAX_KEPT_PAYLOAD || referenceIn(payload)) {
      if (!host.hasRunStep && !host.isBegunStored && !host.rules.marksHistory) history.store("begun:");
      history.note(steps.running);
    } else if (host.rules.marksHistory) {
      history.requests.addStart([history.noteOf(steps.running)]);
    } else {
      history.requests.addStart([storing("begun:"), ...(host.takesNotes ? [history.noteOf(steps.running)] : [])]);
    }
  }
}

function isStep(source: Source): source is Step {
  return source instanceof Step;
}

function isTakenSignal(source: Source): source is NextSignal {
  return source instanceof NextSignal && source.number > 0;
}
