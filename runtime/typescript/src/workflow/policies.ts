/** Warns where the policy of a kind, or its handler, has no effect. A task gets the policy of the handler that runs it. */

import { millis } from "../values/durations.js";
import { isNewToLog } from "../values/losses.js";
import { kind, type Kind } from "./kinds.js";

const BUILT_IN = ["echo", "sleep", "sha256", "wordcount", "exec", "agree", "notify"];

/** The kind of this process's latest handler for each name. */
const handled = new Map<string, Kind>();

/** Returns the value of `note:policy`. */
export function policyOf({ retries, timeout = 0, backoff }: Kind): string {
  return `${retries} ${millis(timeout)} ${millis(backoff.first)} ${millis(backoff.longest)}`;
}

/** Reads that value. Its times are in milliseconds, and an empty one has the defaults of the mesh. */
export function readPolicy(text: string): { retries: number; timeout: number; first: number; longest: number } {
  const [retries = 0, timeout = 0, first = 200, longest = 30_000] = text.split(" ").map(Number);
  return { retries, timeout, first, longest };
}

export function noteHandler(declared: Kind, warn: (message: string) => void): void {
  handled.set(declared.name, declared);
  if (BUILT_IN.includes(declared.name)) warn(`'${declared.name}' is a built-in kind, so peers may run its tasks without your handler; choose another name`);
}

/** Checks the kind of a submission or a child. A bare name has no policy. */
export function checkPolicy(given: Kind | string, warn: (message: string) => void): void {
  if (typeof given === "string") return;
  const own = handled.get(given.name);
  const counting = own ?? (BUILT_IN.includes(given.name) ? kind(given.name) : given);
  if (counting === given || (policyOf(counting) === policyOf(given) && millis(counting.retention ?? 0) === millis(given.retention ?? 0))) return;
  const why = own ? "its handler was registered with another one; share one declaration" : "peers run that built-in kind; give the task its own options";
  const warning = `a task of kind '${given.name}' does not get the policy that it is submitted with, because ${why}`;
  if (isNewToLog(counting === own ? own : BUILT_IN, warning)) warn(warning);
}
