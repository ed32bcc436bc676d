/** The ways to wait: for all of some outcomes, for the first, and for a condition. `Turns` decides when a wait ends. */

import { WrongVersion } from "../../workflow/errors.js";
import { OLD_WAY } from "../history/history.js";
import { ChildTask, NextSignal, type Source, Step } from "../history/sources.js";
import { CHILD, isTimer, MORE, SUPPLIED } from "../host/entries.js";
import type { Scope } from "../host/scope.js";
import type { Flow } from "./flow.js";

export const MAX_AWAITED = 100;

export interface Wait<T = unknown> {
  readonly call: string;
  readonly sources: readonly Source[];
  /** Whether this is an `all` with signals that it has yet to take. */
  readonly listsSignals?: boolean;
  /** Returns whether listeners may get signals during this wait. */
  hasPlace(): boolean;
  /** Returns whether a cancel that the handler has got, or the stop of its branches, forbids this wait. */
  isBarred(): boolean;
  /** Returns the position at which the wait is over; Infinity if it is not. */
  position(): number;
  /** Meets the wait, and returns the sources of which one has to end next. */
  missing(): readonly Source[];
  /** Returns or throws what the handler gets. */
  finish(): T | Promise<T>;
}

export interface Settler {
  resolve(value: unknown): void;
  reject(error: unknown): void;
}

export interface Open extends Settler {
  readonly wait: Wait;
  readonly scope: Scope;
  /** The wait's position, which holds while the history has the length `knownAt`. This keeps a fan-out cheap. */
  position: number;
  knownAt: number;
}

/** Makes a wait the call at hand. */
export function enter(flow: Flow, open: Open): Wait {
  flow.cancels.enter(open.scope);
  return open.wait;
}

function isUntaken(source: Source): source is NextSignal {
  return source instanceof NextSignal && source.number === 0;
}

export class AllWait<T> implements Wait<T> {
  readonly listsSignals: boolean;

  /** @param result called if no source has failed */
  constructor(
    private readonly flow: Flow,
    readonly call: string,
    readonly sources: readonly Source[],
    private readonly result: () => T | Promise<T>,
  ) {
    const signals = sources.filter(isUntaken);
    this.listsSignals = signals.length > 0 && sources.length > 1;
    if (signals.length === 0) return;
    const counts = new Map<string, number>();
    for (const it of new Set(signals)) {
      it.behind = counts.get(it.signal) ?? 0;
      counts.set(it.signal, it.behind + 1);
    }
  }

  hasPlace(): boolean {
    return this.sources.some((it) => !it.isKnown && !(it instanceof Step && it.plan.isDraw));
  }

  isBarred(): boolean {
    return !this.sources.every((it) => this.flow.cancels.mayAwait(it));
  }

  position(): number {
    let highest = 0;
    for (let i = this.sources.length - 1; i >= 0 && highest < Infinity; i--) {
      highest = Math.max(highest, this.positionOf(this.sources[i] as Source));
    }
    return highest;
  }

  /** An unknown outcome behind a stored failure has ended this wait before, so it counts even if it was supplied after a cancel or `unwind:`. */
  private positionOf(source: Source): number {
    const { history } = this.flow;
    const position = this.flow.position(source);
    if (position < Infinity || !history.has(SUPPLIED.of(source.entry))) return position;
    return this.sources.slice(0, this.sources.indexOf(source)).some((it) => history.has(it.failedEntry)) ? 0 : Infinity;
  }

  /** Goes from the last to the first: the last most likely ends last, which saves wake-ups. */
  missing(): Source[] {
    for (const source of this.sources.toReversed()) {
      this.flow.history.meetWait([source]);
      const position = this.positionOf(source);
      if (position === Infinity) return [source];
      this.flow.history.reach(position);
    }
    return [];
  }

  finish(): T | Promise<T> {
    const { flow } = this;
    flow.mismatch = undefined;
    this.missing();
    for (const source of this.sources) {
      flow.take(source);
      flow.checkPlace(source);
    }
    const hides = flow.host.mode.isExact && !this.sources.every((it) => flow.hasResult(it));
    let failure: Error | undefined;
    for (const source of this.sources) {
      // The first failure hides the results, and each later unknown outcome, so an exact handler has not got those.
      const isHidden = hides && (flow.hasResult(source) || (failure !== undefined && flow.isUnknown(source)));
      const own = isHidden ? undefined : flow.failureOf(source);
      source.isKnown = true;
      failure ??= own;
    }
    if (failure instanceof WrongVersion) flow.mismatch = failure;
    if (failure) throw failure;
    return this.result();
  }
}

/** Waits for an outcome without getting it. */
export class EndWait extends AllWait<void> {
  constructor(flow: Flow, source: Source) {
    super(flow, source.entry, [source], () => undefined);
  }

  override finish(): void {
    this.missing();
  }
}

/** Its result is the index of the winner. */
export class FirstWait implements Wait<number> {
  private hasWaited = false;

  constructor(private readonly flow: Flow, readonly call: string, readonly sources: readonly Source[]) {
    for (const it of sources) if (isUntaken(it)) it.behind = 0;
  }

  hasPlace(): boolean {
    return true;
  }

  isBarred(): boolean {
    return this.flow.cancels.barsNewCalls;
  }

  position(): number {
    const { flow } = this;
    if (!flow.history.has(this.call)) return Math.min(...this.sources.map((it) => flow.position(it)));
    return Math.min(flow.position(this.winner()), flow.history.position(this.call));
  }

  missing(): readonly Source[] {
    this.hasWaited = true;
    this.flow.history.meetWait(this.sources);
    return this.sources;
  }

  finish(): number {
    const { flow } = this;
    flow.history.meetCall(this.call);
    if (!flow.history.has(this.call)) this.decide();
    const winner = this.winner();
    flow.take(winner);
    flow.checkPlace(winner);
    for (const it of this.sources) {
      if (it instanceof Step && it.isGivenUp) flow.steps.want(it); // as the run did that has waited here
      it.isWanted = it === winner && !(it instanceof ChildTask && it.isStopped && flow.host.isAtLevel5);
    }
    winner.isKnown = true;
    return this.sources.indexOf(winner);
  }

  /** Returns the stored winner, or else the source with the lowest position. The mesh may have stored a signal that does not fit. */
  winner(): Source {
    const { flow } = this;
    const stored = flow.history.text(this.call);
    if (!flow.history.has(this.call) || flow.mailbox.isAside(stored)) return this.sources.reduce((best, it) => (flow.position(it) < flow.position(best) ? it : best));
    const winner = this.sources.find((it) => it.entry === stored);
    if (winner) return winner;
    throw this.flow.host.wrongVersion(
      `in an earlier run, '${stored}' came first at '${this.call}', where the handler no longer waits for it; ${OLD_WAY}`,
    );
  }

  private decide(): void {
    const { flow, sources } = this;
    flow.history.meetWait(sources);
    // The decision crosses the border, and a wrong version stores nothing.
    for (const it of sources) if (flow.history.has(it.entry)) flow.checkPlace(it);
    flow.cross(this.call, !(this.hasWaited && flow.host.mode.isExact)); // a failure during the wait is left to the next border
    flow.mismatch = undefined;
    const winner = this.winner();
    flow.history.reach(flow.position(winner));
    flow.history.store(this.call, winner.entry);
    const signals = sources.filter((it) => it instanceof NextSignal).map((it) => it.entry);
    if (isTimer(winner.entry) && signals.length > 0) flow.lapse = { lapsed: this.call, working: [], awaited: [winner.entry, ...signals] };
  }
}

/** Its result is true if the condition holds, and false if the timer comes first. */
export class UntilWait implements Wait<boolean> {
  private holds = false;
  private failure: { readonly error: unknown } | undefined;

  /** @param sources the timer, if there is one */
  constructor(private readonly flow: Flow, readonly call: string, readonly sources: readonly Source[], private readonly condition: () => boolean) {}

  /** Returns whether the condition ends this wait, as it also does by an error. */
  test(): boolean {
    try {
      return (this.holds = this.condition());
    } catch (error) {
      this.failure = { error };
      return true;
    }
  }

  hasPlace(): boolean {
    return true;
  }

  isBarred(): boolean {
    return this.flow.cancels.barsNewCalls;
  }

  position(): number {
    return Math.min(...this.sources.map((it) => this.flow.position(it)));
  }

  missing(): readonly Source[] {
    this.flow.history.meetWait(this.sources);
    return this.sources;
  }

  finish(): boolean {
    const { flow } = this;
    flow.mismatch = undefined;
    if (this.failure) throw this.failure.error;
    if (this.holds) return true;
    for (const timer of this.missing()) flow.checkPlace(timer);
    flow.history.reach(this.position());
    return false;
  }
}

/** Keeps as many entries as the mesh takes. Children come last, so that a fan-out cannot hide its time-out. */
export function bounded(entries: string[]): string[] {
  if (entries.length <= MAX_AWAITED) return entries;
  return [...entries.filter((it) => !CHILD.has(it)), ...entries.filter((it) => CHILD.has(it))].slice(0, MAX_AWAITED);
}

/** Returns the `waitFor` of a report. */
export function waitForOf({ history, host, values }: Flow, entries: string[]): string[] {
  if (entries.length <= MAX_AWAITED || !host.mode.isExact) return bounded(entries);
  if (host.isAtLevel5) return [...entries.slice(0, MAX_AWAITED - 1), MORE.of(`${history.raw.length}`)];
  values.warnings.add(`the handler waits for more than ${MAX_AWAITED} events, so it may get some of them late until all peers have release 0.7; finish the upgrade`);
  return bounded([...entries.filter(isTimer), ...entries.filter((it) => !isTimer(it))]);
}

/** Returns whether the wait ahead is so long that it may lack some of the open waits. */
export function isAheadCut({ history, host }: Flow): boolean {
  return history.waitAhead.size >= (host.mode.isExact ? MAX_AWAITED - 1 : MAX_AWAITED);
}
