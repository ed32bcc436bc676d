/** Shows a replay a later time. */

import { AsyncLocalStorage } from "node:async_hooks";

/** A day, an hour, a minute and a second. */
const LATER_MILLIS = 90_061_000;
const shift = new AsyncLocalStorage<number>();
let replays = 0;
let restore: (() => void) | undefined;

export function shiftMillis(): number {
  return shift.getStore() ?? 0;
}

/** Moves Date.now() and the kit's now(), but only for the async context of the work. */
export async function withLaterClock<T>(work: () => Promise<T>): Promise<T> {
  if (replays++ === 0) {
    const [clock, now] = [Date, Reflect.get(Date, "now")];
    Reflect.set(clock, "now", () => now.call(clock) + shiftMillis());
    restore = () => Reflect.set(clock, "now", now);
  }
  try {
    return await shift.run(LATER_MILLIS, work);
  } finally {
    if (--replays === 0) restore?.();
  }
}
