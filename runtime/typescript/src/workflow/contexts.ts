/** Keeps the async context of a caller from the runs that have interceptors. */

import { AsyncResource } from "node:async_hooks";

/** Node offers no empty context. That of the library's import is from before any request. */
const atImport = new AsyncResource("mesh.root");

/** Calls a function without the caller's AsyncLocalStorage. An `enterWith` inside reaches no later call. */
export function outsideCaller<T>(call: () => T): T {
  return atImport.runInAsyncScope(() => new AsyncResource("mesh.run").runInAsyncScope(call));
}
