/** The timers from the time of the import. The fake timers of a user's test govern the time-outs of steps, but must not stop the engine. */

import { clearTimeout, setImmediate, setTimeout } from "node:timers";

export const nextTick = process.nextTick.bind(process);
export const nextLoop = setImmediate;
const [startTimer, stopTimer] = [setTimeout, clearTimeout];

/** Calls an action after some real time. Returns what stops the timer. */
export function afterRealTime(millis: number, action: () => void): () => void {
  const timer = startTimer(action, millis);
  return () => stopTimer(timer);
}
