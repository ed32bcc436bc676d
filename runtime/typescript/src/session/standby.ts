/** The requests that the keeper's thread sends if the event loop of their owner is blocked. */

import type { Worker as Thread } from "node:worker_threads";
import { BLOCKED_MILLIS, type StandbyNews, type StandbyRequest } from "./keeper.js";

let latest = 0;
let open = 0;
let heartbeat: NodeJS.Timeout | undefined;

/** Leaves a request with the thread. Returns what takes it back. */
export function leaveWith(keeper: Thread, request: StandbyRequest): () => void {
  const tell = (news: StandbyNews): void => keeper.postMessage(news);
  const standby = ++latest;
  let isOpen = true;
  tell({ standby, request });
  if (++open === 1) heartbeat = setInterval(() => tell({ standby: 0 }), BLOCKED_MILLIS / 5).unref();
  return () => {
    if (!isOpen) return;
    isOpen = false;
    tell({ standby });
    if (--open === 0) clearInterval(heartbeat);
  };
}
