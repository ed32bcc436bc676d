import type { CallObserver } from "../replay/flow/plugins.js";
import type { History } from "../replay/history/history.js";
import { NextSignal, type Source } from "../replay/history/sources.js";
import type { Warnings } from "../replay/history/warnings.js";
import type { Host } from "../replay/host/host.js";
import { dataOf } from "../values/data.js";
import type { Kind } from "../workflow/kinds.js";
import type { Branches } from "./branches.js";
import { Leftovers, LIMITER_ADVICE, type Rescue } from "./leftovers.js";

/** An estimate of the memory that a run needs for an entry, without its value. */
const ENTRY_BYTES = 1024;

/** Acts on the signs of a held permit, a swallowed signal or a forgotten branch in one run. */
export class Suspicions implements CallObserver {
  private stopWatching: (() => void) | undefined;
  private rescue: Rescue | undefined;

  constructor(
    private readonly host: Host,
    private readonly history: History,
    private readonly warnings: Warnings,
    private readonly kind: Kind,
    private readonly branches: Branches,
  ) {}

  beginTry(working: ReadonlyMap<object, unknown>): void {
    if (!this.host.isAs04) this.stopWatching ??= Leftovers.watchSteps(() => working.keys(), (it) => (this.rescue = it));
  }

  endTry(step: string): void {
    if (!this.rescue?.noteProgress()) return;
    this.warnings.add(`step '${step}' takes long, so the promises of ended runs that may hold a permit are rejected; ${LIMITER_ADVICE}`);
  }

  rest(): void {
    this.stopWatching?.();
    this.stopWatching = undefined;
  }

  watchPause(pause: Promise<void>): Promise<void> {
    return this.host.isAs04 ? pause : Leftovers.of(this.kind).watch(pause, this.warnOfStall);
  }

  private readonly warnOfStall = (isFreed: boolean): void => {
    if (!isFreed && this.history.isAtEnd) return;
    const outcome = isFreed ? "the promises of ended runs are rejected" : "its replay does not go on";
    this.warnings.add(`the handler has long waited for a promise that is not its task's, so ${outcome}; ${LIMITER_ADVICE}`);
  };

  /** Refuses to wait without a time-out for a signal that has come already, but has gone to the loser of a race. */
  checkWait(sources: readonly Source[]): void {
    const { host } = this;
    for (const source of sources) {
      if (!(source instanceof NextSignal) || !this.branches.hasSwallowed(source.signal)) continue;
      const why =
        `the handler waits for the signal '${source.signal}', but a branch that had lost a race has taken the last one;` +
        " use the option 'timeout' or task.first in place of the race";
      if (!host.isAs04) throw host.refuse(why);
      this.warnings.add(why);
    }
  }

  /** Warns if the handler has left waits behind, unless they may belong to the loser of a race, or only listen for signals that have not come. */
  noteOpenWaits(open: readonly { readonly sources: readonly Source[] }[]): void {
    const waits = open.filter(({ sources }) => sources.some((it) => !(it instanceof NextSignal) || this.history.has(it.entry)));
    if (waits.length === 0 || this.host.isAs04 || this.branches.mayHavePendingLoser()) return;
    const entries = [...new Set(waits.flatMap((it) => it.sources.map((source) => `'${source.entry}'`)))];
    this.warnings.add(
      `the handler has returned while a branch still waits for ${entries.slice(0, 3).join(", ")}, so the rest of that branch never runs;` +
        " await each branch, as with Promise.all(items.map(...))",
    );
  }

  /** Warns of each swallowed signal. Such a signal counts as taken, so no later run or task gets it. */
  noteSuccess(takenSignals: Iterable<string>): void {
    for (const signal of takenSignals) {
      if (!this.branches.hasSwallowed(signal)) continue;
      this.warnings.add(
        `a branch that had lost a race has taken a signal '${signal}', which may be lost; use the option 'timeout' or task.first in place of the race`,
      );
    }
  }

  noteSuspended(unwind: () => boolean): void {
    const values = [dataOf(this.host.run.claimed, "payload"), ...Array.from(this.history.entries.values(), (it) => it.value)];
    const bytes = values.reduce((sum, it) => sum + it.length + ENTRY_BYTES, this.host.transferredBytes);
    this.addLeftover(unwind, bytes);
  }

  noteParked(unwind: () => boolean): (() => void) | undefined {
    return this.addLeftover(unwind, 0);
  }

  /** Lets a stall of another run unwind this one, which release 0.4 never did. Returns what takes that back. */
  private addLeftover(unwind: () => boolean, valueBytes: number): (() => void) | undefined {
    return this.host.isAs04 ? undefined : Leftovers.of(this.kind).add(unwind, valueBytes, this.branches.mayHoldPermit, this.warnings.log);
  }
}
