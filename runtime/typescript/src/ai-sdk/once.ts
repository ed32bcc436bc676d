/** Keeps a tool with `atMostOnce` from running where a crash would repeat it. */

import { AsyncLocalStorage } from "node:async_hooks";
import { refuseInTask } from "../index.js";
import type { Tool } from "./sdk.js";

const REFUSAL = "a tool with 'atMostOnce' is called outside a step with that option, so a crash could repeat it;" +
  " run its agent with durable(task, ...), for an inner agent in a tool with inHandler, or give the calling tool 'atMostOnce', too";

/** Is true in the work of a tool's step with `atMostOnce`. */
export const startsOnce = new AsyncLocalStorage<boolean>();

/** Returns an `execute` that fails the whole task, because an agent without the adapter would only show an error to its model. */
export function guardOnce(execute: NonNullable<Tool["execute"]>): Tool["execute"] {
  return function (this: unknown, input, call) {
    if (!startsOnce.getStore()) refuseInTask(REFUSAL);
    return execute.call(this, input, call);
  };
}
