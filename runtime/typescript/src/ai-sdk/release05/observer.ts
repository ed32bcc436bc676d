import type { Callback, Settings } from "../sdk.js";

/** An observer's record of what a step has changed in memory. The adapter stores it with the step's outcome, and does not read it. */
export type StoredChanges = object;

/** Watches the user's code in one call of the SDK. */
export interface CallObserver {
  /** Notes that this run uses the contexts of these settings. */
  noteContexts(settings: Settings): void;
  /** Returns whether a condition of `stopWhen` depends only on the stored turns, so that it needs no step. */
  isPure(condition: Callback<[unknown]>): boolean;
  /** @param isMarked whether the tool has passed through `asStep` */
  watchTool(name: string, isMarked: boolean, input: unknown, context: unknown): StepWatch;
  /** @param what names the callback in a message */
  watchCallback(what: string, args: unknown[]): StepWatch;
}

/** Watches the step of one call of a tool or a callback. */
export interface StepWatch {
  /** Begins a try. Returns a function that tells what has changed since. */
  begin(): () => StoredChanges | undefined;
  /** Notes changes that the step's outcome will lack. */
  noteUnstored(changes: StoredChanges): void;
  /** Notes that a replay has skipped the step. May restore its input, or end the SDK's call and throw. */
  noteSkipped(changes: StoredChanges | undefined): void;
}
