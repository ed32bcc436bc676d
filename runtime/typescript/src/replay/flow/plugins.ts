/** The parts of a run that the engine does not implement itself. ../execution.ts chooses them, once the history is read. */

import type { PartMatcher } from "../../values/part-matcher.js";
import type { Kind } from "../../workflow/kinds.js";
import type { CallId } from "../../workflow/task.js";
import type { History } from "../history/history.js";
import type { Source } from "../history/sources.js";
import type { Warnings } from "../history/warnings.js";
import type { BranchObserver } from "../host/branch-observer.js";
import type { EntryKind } from "../host/entries.js";
import type { Host } from "../host/host.js";

/** Decides which entry of the history belongs to a call. A method may end the run, and then throws LEFT. */
export interface CallNaming {
  /** Reads the notes of earlier runs, once the history is loaded. */
  load(): void;
  /** Requests the notes of this run, at the border of the replay. */
  store(): void;
  /**
   * Returns the entry of a step, a child, a timer or a `first`.
   *
   * @param isStrict whether `args` must be the same in every run
   */
  named(kind: EntryKind, name: string, id?: CallId, args?: unknown, isStrict?: boolean): string;
  /** Notes that a call without a name has got the next entry of its prefix. */
  noteUnnamed(prefix: string, entry: string): void;
  /** Notes that the handler takes the next signal of a name. */
  noteSignal(signal: string, isReplayed: boolean): void;
  /** Notes that the handler has asked for a timer or a signal. */
  countWait(): void;
}

/** Watches the steps, the waits and the end of one run. */
export interface CallObserver {
  /** Notes that a try of a step begins. The keys of `working` are always the tries that have not returned. */
  beginTry(working: ReadonlyMap<object, unknown>): void;
  endTry(step: string): void;
  /** Stops watching the tries, until another one begins. */
  rest(): void;
  /** Watches a handler that waits for a promise which is not its task's. Settles as `pause` does. */
  watchPause(pause: Promise<void>): Promise<void>;
  /** Checks the sources for which the task is about to wait without a time-out. May end the run, and then throws LEFT. */
  checkWait(sources: readonly Source[]): void;
  /** Notes that the handler has returned while its branches still have these waits. */
  noteOpenWaits(waits: readonly { readonly sources: readonly Source[] }[]): void;
  /** Notes that the task completes or continues as new. */
  noteSuccess(takenSignals: Iterable<string>): void;
  /** Notes that the run has ended in the middle of its handler. `unwind` rejects the handler's promises, and returns whether there were any. */
  noteSuspended(unwind: () => boolean): void;
  /** Notes the same for a kept run. Returns what to call when that run is parked no more. */
  noteParked(unwind: () => boolean): (() => void) | undefined;
}

/** The plugins of one run. */
export interface Plugins {
  readonly branches: BranchObserver;
  readonly matchParts: PartMatcher;
  createNaming(host: Host, history: History): CallNaming;
  createObserver(host: Host, history: History, warnings: Warnings, kind: Kind): CallObserver;
}
