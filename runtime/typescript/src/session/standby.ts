/** The requests that the keeper's thread sends if the event loop of their owner is blocked. */

import type { Worker as Thread } from "node:worker_threads";
import { BLOCKED_MILLIS, type StandbyNews, type StandbyRequest } from "./keeper.js";

const untold: StandbyNews[] = [];
let latest = 0;
let open = 0;
let heartbeat: NodeJS.Timeout | undefined;

/** Leaves a request with the thread, which has it after the caller's next `await`. Returns what takes it back. */
export function leaveWith(keeper: Thread, request: StandbyRequest): () => void {
  const tell = (news: StandbyNews): void => {
    // Runs that begin or go on together share a message, because each one wakes the thread.
    if (untold.push(news) === 1) void Promise.resolve().then(() => keeper.postMessage(untold.splice(0)));
  };
  const standby = ++latest;
  let isOpen = true;
  tell({ standby, request });
  if (++open === 1) heartbeat = setInterval(() => keeper.postMessage([]), BLOCKED_MILLIS / 5).unref();
  return () => {
    if (!isOpen) return;
    isOpen = false;
    tell({ standby });
    if (--open === 0) clearInterval(heartbeat);
  };
}
