/** Tells the library's choices from the user's, because only the user's end a task that waits for a fix. The agent adapter uses this file, too. */

import { PermanentFailure } from "./errors.js";

/** The key of an option which says that the library has chosen a step's `retries` and `finalFailure`. */
export const BY_LIBRARY = Symbol("mesh.byLibrary");

const refusals = new WeakSet<Error>();

/** Returns options whose `retries` and `finalFailure` are no decision of the user. */
export function byLibrary<T extends object>(options: T): T {
  return { ...options, [BY_LIBRARY]: true };
}

/** Returns the failure for something that the library refuses, and that a deploy can fix. */
export function refusal(why: string, options?: ErrorOptions): PermanentFailure {
  return markRefusal(new PermanentFailure(why, options));
}

export function markRefusal(error: Error): Error {
  refusals.add(error);
  return error;
}

export function isRefusal(error: unknown): boolean {
  return refusals.has(error as Error);
}
