import { AsyncLocalStorage } from "node:async_hooks";

/** Tells a worker that one of its runs waits for a task of a kind. Returns what to call after the wait. */
export type Block = (kind: string) => () => void;

/** Set for the code of a worker's run. */
export const blockOfRun = new AsyncLocalStorage<Block>();

/** Waits for a task. If a run does so, its worker learns of that, because the task may need the run's slot. */
export async function blocking<T>(kindOfTask: () => string | Promise<string>, wait: () => Promise<T>): Promise<T> {
  const unblock = blockOfRun.getStore()?.(await kindOfTask());
  try {
    return await wait();
  } finally {
    unblock?.();
  }
}
