import { type Soon, soon } from "../../values/soon.js";
import { Cancelled } from "../../workflow/errors.js";
import { isStep, NextSignal, type Source } from "../history/sources.js";
import { type Host, ignore, RunEnded } from "../host/host.js";
import { nextLoop, nextTick } from "../host/real-timers.js";
import type { End } from "../host/run.js";
import { type Scope, shielded } from "../host/scope.js";
import { STOPPED } from "./cancellation.js";
import { Choice } from "./choice.js";
import type { Flow } from "./flow.js";
import { type Listener, Listeners } from "./listeners.js";
import { check, isUnchecked } from "./misfits.js";
import type { Settling } from "./settling.js";
import { Waiting } from "./waiting.js";
import { AllWait, EndWait, enter, type Open, type Settler, UntilWait, type Wait } from "./waits.js";

/** A long replay lets the event loop run after so many turns. */
const TURNS_IN_A_ROW = 256;
/** An unwound handler that catches so many rejections does so in a loop without end. */
const MAX_REJECTIONS = 10_000;

// Bun runs the first tick of a process before the pending microtasks, so that tick must not end a turn.
nextTick(ignore);

/** Resolves when the runtime has told which of a run's rejections are unhandled. Deno takes one back only in the round after its `catch`. */
export function untilRejectionsAreKnown({ unhandled }: Host): Promise<void> {
  return new Promise((resolve) => nextLoop(() => (unhandled.size > 0 ? nextLoop(resolve) : resolve())));
}

/**
 * Makes concurrent code repeat itself. See "Concurrent waits" in docs/internals/histories.md.
 *
 * In a turn, one wait ends, and the handler runs until all its microtasks are done. The wait with the lowest position
 * has the turn. Where a later run could see other positions, the choice is stored. So every run settles the handler's
 * promises in the same order. When the run is over, no promise is settled any more, so no `finally` sees that;
 * `unwind` is the one exception. `Choice` picks the wait, `Listeners` has the rules for the signals between turns, and `Waiting` acts while no wait can end.
 */
export class Turns {
  readonly settling: Settling;
  readonly listeners: Listeners;
  private readonly choice: Choice;
  private readonly waiting: Waiting;
  /** While a listener runs, only its own waits. */
  private readonly open: Open[] = [];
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
  /** Whether the present turn lasts until the next round of the event loop; see `awaitsTicks`. */
  private isLongTurn = false;
  private turns = 0;
  private hasHandlerEnded = false;

  /** @param leave ends the run for a wait. It throws, unless the run is kept and a claim resumes it. */
  constructor(private readonly flow: Flow, leave: (end: End) => Promise<void>) {
    this.listeners = new Listeners(flow);
    this.choice = new Choice(flow, this.open);
    this.waiting = new Waiting(flow, this.open, this.listeners, leave);
    this.settling = this.waiting.settling;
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
    const isDraw = wait.sources.length > 0 && wait.sources.every((it) => isStep(it) && it.plan.isDraw);
    const scope = isDraw ? shielded(cancels.scope) : cancels.scope;
    const list = this.listeners.hearing && !this.listeners.isInside ? this.listeners.hearing.paused : this.open;
    return new Promise((resolve, reject) => list.push({ wait, scope, resolve, reject, position: Infinity, knownAt: -1 }));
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
    if (!(source instanceof NextSignal) || source.number > 0) return;
    const refuse = (how: string): Error => this.flow.host.refuse(`the handler waits for the signal '${source.signal}' ${how}`);
    const isListened = this.listeners.open.has(source.signal) && !this.flow.cancels.scope.undo; // no listener runs during an undo
    if (isListened) throw refuse("while its listener is open; close the listener first, or wait with task.until");
    if (this.hasRival(source)) {
      throw refuse("twice at the same time; use task.all for several, and the option 'timeout' or task.first in place of a race; or give each wait a signal name of its own");
    }
  }

  hasRival(next: NextSignal): boolean {
    const isRival = (it: Source): boolean => it !== next && it instanceof NextSignal && it.number === 0 && it.signal === next.signal;
    return [this.open, this.listeners.hearing?.paused].some((list) => list?.some(({ wait }) => wait.sources.some(isRival)));
  }

  /** Gets calls one by one, until `left` returns no more. */
  async getAll(left: () => Source[], scope: Scope): Promise<void> {
    const { cancels } = this.flow;
    for (let sources = left(); sources.length > 0; sources = left()) {
      for (const it of sources) {
        if (!it.isWanted || it.isSeen) continue;
        cancels.enter(cancels.isSticking ? shielded(scope) : scope);
        await this.wait(new AllWait(this.flow, it.entry, [it], () => (it.hasGivenResult = true)));
      }
    }
  }

  /** Lets a shielded call of a failed handler come to its end. */
  awaitEnd(source: Source): Promise<void> {
    this.flow.cancels.enter(shielded(this.flow.host.main));
    return this.run(this.wait(new EndWait(this.flow, source)));
  }

  /** Meets all open waits. The call at hand stays the same. */
  meetWaits(): void {
    const { scope } = this.flow.cancels;
    this.waiting.missing();
    this.flow.cancels.enter(scope);
  }

  /** Gives no more turns to the code that waits now. */
  abandonAll(): void {
    this.abandoned.push(...this.open.splice(0));
    this.parked.push(...this.chores.splice(0), ...(this.listeners.hearing?.paused ?? []));
    this.listeners.hearing = undefined;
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

  /** Cuts off the waits of an ended handler that do not go on. */
  private abandonLeftovers(hasReturned: boolean): void {
    const goesOn = (it: Open): boolean => it.scope.isShielded || (hasReturned && it.wait.sources.some(isStep));
    for (const it of this.open.splice(0)) {
      (goesOn(it) ? this.open : this.abandoned).push(it);
      if (!goesOn(it) && hasReturned) this.flow.endings.abandon?.(it.wait.sources);
    }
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
    const { listeners, flow: { host, cancels } } = this;
    let failure: Listeners["failure"];
    let end: "returned" | "thrown" | undefined;
    const ending = (how: typeof end) => (): void => {
      end ??= how;
      host.wake();
    };
    code.then(ending("returned"), ending("thrown"));
    for (;;) {
      this.isBetweenTurns = false;
      await new Promise((resolve) => (++this.turns % TURNS_IN_A_ROW && !this.isLongTurn ? nextTick(resolve) : nextLoop(resolve)));
      this.checkGoesOn();
      if (cancels.refused) await this.settling.settleRefused(cancels.refused);
      const paused = listeners.takeEnd();
      if (paused) {
        ({ failure } = listeners);
        if (failure) end = "thrown";
        (failure ? this.parked : this.open).unshift(...paused);
        continue;
      }
      if (!listeners.hearing) this.followEnd(end);
      this.isBetweenTurns = this.isAwaited;
      if (failure && !this.isAwaited) throw failure.error;
      if (end && !this.isAwaited && !listeners.hearing) return code;
      const turn = this.isAwaited ? this.giveTurn() : this.flow.observer.watchPause(host.pause());
      if (turn) await turn;
    }
  }

  /** Cuts off the other branches if the code has ended, or continues as new. */
  private followEnd(end: "returned" | "thrown" | undefined): void {
    const { cancels } = this.flow;
    const leaver = this.chores.findIndex((it) => it === this.mayLeave);
    this.hasHandlerEnded ||= end !== undefined;
    if (leaver >= 0 && end === "thrown") this.parked.push(...this.chores.splice(leaver, 1));
    if ((end || leaver >= 0) && !cancels.isSticking && cancels.stops === 0) this.abandonLeftovers(end !== "thrown");
  }

  /** The waits that have not ended, also those that the end of the handler has cut off. */
  get openWaits(): Wait[] {
    return [...this.abandoned, ...this.open].map((it) => it.wait);
  }

  /** Returns a promise only if the turn has to wait, which keeps a replay cheap. */
  private giveTurn(): Soon<void> {
    const chore = this.chores.find((it) => !it.isLast) ?? (this.open.length === 0 && this.chores[0]);
    if (chore) return this.settle(chore, chore.work, this.chores);
    const met = this.open.find(({ wait }) => wait instanceof UntilWait && wait.test());
    if (met) return this.settle(met, () => met.wait.finish(), this.open);
    const move = this.nextMove(false);
    return move ? move() : this.awaitTurn();
  }

  private async awaitTurn(): Promise<void> {
    for (let pollMillis = 20; ; pollMillis = Math.min(2 * pollMillis, 500)) {
      const isSettled = await this.waiting.advance(this.choice.turn, this.place ? this.listeners.nextEntries : [], pollMillis);
      this.checkGoesOn();
      const move = this.nextMove(isSettled);
      if (move) return move();
    }
  }

  private get place(): string | undefined {
    return this.hasHandlerEnded || this.leaving ? undefined : this.listeners.placeOf(this.open, this.choice.turn);
  }

  /** Returns the next thing to do without waiting: call a listener, check a signal, or end a wait. */
  private nextMove(isSettled: boolean): (() => Soon<void>) | undefined {
    const { choice, listeners, place } = this;
    const stored = place && listeners.storedAt(place);
    if (stored) return () => this.hear(stored, place);
    const early = choice.uncheckedInLists();
    if (early) return () => this.check(early);
    const due = place && listeners.dueBefore(choice.earliest(), this.open);
    if (due) return () => (isUnchecked(this.flow, due.next) ? this.check(due.next) : this.hear(due, place));
    const next = choice.choose(isSettled);
    const unchecked = next && choice.uncheckedIn(next);
    return next && (() => (unchecked ? this.check(unchecked) : this.endWait(next)));
  }

  private async check(signal: NextSignal): Promise<void> {
    if (!(await check(this.flow, signal))) this.waiting.noted = "";
  }

  private hear(listener: Listener, place: string): Soon<void> {
    this.waiting.noted = "";
    const signal = this.listeners.take(listener, place, this.open);
    return soon(this.flow.resultOf(signal), (request) => {
      this.checkGoesOn();
      this.isBetweenTurns = false;
      this.listeners.begin(listener, signal, request, this.open.splice(0));
    });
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
    this.isLongTurn = this.flow.host.mode.awaitsTicks && this.open.length > 0;
    this.flow.host.branches.beginTurn(sources.filter(isTakenSignal).map((it) => it.signal));
    wakeHandler();
  }

  private finish(open: Open): unknown {
    const { cancels } = this.flow;
    const wait = enter(this.flow, open);
    this.choice.record(wait);
    if (wait.isBarred()) cancels.checkMayStart();
    this.flow.endings.deliverCancel(wait);
    return wait.finish();
  }
}

function isTakenSignal(source: Source): source is NextSignal {
  return source instanceof NextSignal && source.number > 0;
}
