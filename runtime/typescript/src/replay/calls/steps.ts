import { AsyncResource } from "node:async_hooks";
import { millis } from "../../values/durations.js";
import { InvalidValue } from "../../values/errors.js";
import { checkBackoff, checkOptions, checkRange, checkSchemas } from "../../workflow/kinds.js";
import type { StepOptions } from "../../workflow/task.js";
import type { Flow } from "../flow/flow.js";
import type { StepPlan } from "../history/sources.js";

const MAX_NODE_TIMER_MILLIS = 2 ** 31 - 1;

/** Checks the options of a step, and fills in those of its kind. Throws InvalidValue. */
export function planOf({ cancels, host, kind }: Flow, what: string, work: StepPlan["work"], options: StepOptions<unknown>): StepPlan {
  if (typeof work !== "function") throw new InvalidValue(`${what} has no function; pass () => work(), not its promise`);
  checkOptions(what, options, ["retries", "backoff", "timeout", "result", "args", "finalFailure", "atMostOnce", "onTaskCall"]);
  checkSchemas(what, options.result);
  const isAtMostOnce = Boolean(options.atMostOnce);
  const isFinal = isAtMostOnce || Boolean(options.finalFailure);
  const { retries = isFinal ? 0 : kind.retries, backoff = kind.backoff, timeout } = options;
  if (isAtMostOnce && retries > 0) throw new InvalidValue(`${what} starts at most once, but has ${retries} retries; remove one of these options`);
  checkBackoff(what, backoff);
  const longestPauseMillis = millis(backoff.longest);
  return {
    work,
    retries: checkRange(`the retries of ${what}`, retries, 0, 1000),
    firstPauseMillis: checkRange(`the first pause of ${what} in ms`, millis(backoff.first), 0, longestPauseMillis),
    longestPauseMillis,
    timeoutMillis: timeout === undefined ? undefined : checkRange(`the time-out of ${what} in ms`, millis(timeout), 1, MAX_NODE_TIMER_MILLIS),
    isShielded: cancels.isShielded,
    isFinal,
    isAtMostOnce,
    onTaskCall: options.onTaskCall,
    hasOwnZero: options.retries === 0,
    // A shared queue may make this call in the context of another task.
    context: host.scope && new AsyncResource("mesh.step"),
  };
}
