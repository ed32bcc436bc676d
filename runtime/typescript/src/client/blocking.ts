import { AsyncLocalStorage } from "node:async_hooks";

/** A handler's run, as the calls of a client see it. */
export interface CallingRun {
  /** The locks that the run has taken. */
  readonly locks: Set<{ readonly name: string }>;
  /** Tells the worker that the run waits for a task of a kind. Returns what to call after the wait. */
  block(kind: string): () => void;
}

/** Set for the code of a worker's run. */
export const callingRun = new AsyncLocalStorage<CallingRun>();

/** Waits for a task. If a run does so, its worker learns of that, because the task may need the run's slot. */
export async function blocking<T>(kindOfTask: () => string | Promise<string>, wait: () => Promise<T>): Promise<T> {
  const unblock = callingRun.getStore()?.block(await kindOfTask());
  try {
    return await wait();
  } finally {
    unblock?.();
  }
}
