/** The calls that start a step, cancel one, or give one up. */

import { AsyncResource } from "node:async_hooks";
import { type Duration, millis } from "../../values/durations.js";
import { InvalidValue } from "../../values/errors.js";
import type { Schema } from "../../values/schema.js";
import { BY_LIBRARY } from "../../workflow/defects.js";
import { Cancelled } from "../../workflow/errors.js";
import { checkBackoff, checkClasses, checkName, checkOptions, checkRange, checkSchemas, isJob, type Kind } from "../../workflow/kinds.js";
import type { Pending, RunningStep, StepHandle, StepOptions } from "../../workflow/task.js";
import type { Flow } from "../flow/flow.js";
import { type Door, Started } from "../flow/pending.js";
import { ChildTask, Step, type StepPlan } from "../history/sources.js";
import { STEP } from "../host/entries.js";
import type { RunMode } from "../host/run-mode.js";
import { cancelCall } from "./handles.js";
import { addUndo, checkUndo, idOf } from "./undos.js";

const MAX_NODE_TIMER_MILLIS = 2 ** 31 - 1;

/** Reads the result of `now`, which is plain JSON at every feature level. */
const INSTANT: Schema<Date> = {
  "~standard": { version: 1, vendor: "mesh-coordinator", validate: (it) => ({ value: new Date(it as string) }) },
};

/** Starts a step that no interceptor sees. */
export function startStep<T>(door: Door, name: string, work: (step: RunningStep) => unknown, options: StepOptions<T> = {}, isUnnamed = false): StepHandle<T> {
  const started = door.start<T>(() => {
    const { cancels, names, steps } = door.flow;
    const plan = planOf(door.flow, `step '${checkName(name)}'`, work, options, isUnnamed);
    if (!plan.isDraw) cancels.checkMayStart();
    const id = isUnnamed ? undefined : idOf(door.flow, options.id);
    const step = new Step(names.named(STEP, name, id, options.args), options.result, plan);
    door.flow.host.run.noteCall?.(step.entry, options.args);
    checkUndo(door.flow, step.entry, options.undo);
    door.flow.addStarted(step);
    steps.add(step);
    if (options.undo) addUndo(door.flow, step, id, options.undo);
    return step;
  });
  return Object.assign(started, { cancel: () => door.promise(() => Promise.resolve(cancelCall(door.flow, door.sourceOf(started)))) });
}

/** Starts a step of the library, whose name is a prefix and a number. */
export function startUnnamedStep<T>(door: Door, prefix: string, work: () => T, options?: StepOptions<T>): Pending<T> {
  return startStep(door, door.call(() => door.flow.unnamed(prefix)) ?? prefix, work, options, true);
}

export function now(door: Door): Pending<Date> {
  return startUnnamedStep(door, "mesh.now.", () => door.flow.host.run.now?.() ?? new Date(), { result: INSTANT });
}

export function giveUp(door: Door, step: Pending<unknown>): void {
  door.call(() => {
    const source = step instanceof Started && step.door === door && door.sourceOf(step);
    if (source instanceof ChildTask) return giveUpChild(door.flow, source);
    if (!(source instanceof Step)) throw new InvalidValue("the handler gives up something that is no step of this run; pass the result of task.step");
    door.flow.steps.giveUp(source);
  });
}

/** This call cannot wait for a settling, so it leaves a cancel to the next one. */
function giveUpChild(flow: Flow, child: ChildTask): void {
  try {
    cancelCall(flow, child);
  } catch (error) {
    if (!(error instanceof Cancelled && flow.cancels.refused)) throw error;
  }
}

/** Checks the options of a step, and fills in those of its kind. Throws InvalidValue. */
function planOf({ host, kind }: Flow, what: string, work: StepPlan["work"], options: StepOptions<unknown>, isUnnamed: boolean): StepPlan {
  if (typeof work !== "function") throw new InvalidValue(`${what} has no function; pass () => work(), not its promise`);
  checkOptions(what, options, ["retries", "backoff", "timeout", "result", "args", "finalFailure", "atMostOnce", "repeatable", "onTaskCall", "id", "undo", "heartbeatTimeout", "doNotRetry"]);
  checkClasses(what, options.doNotRetry);
  checkSchemas(what, options.result);
  if (options.repeatable) checkRepeatable(what, options, kind, host.mode);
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
    timeoutMillis: timerMillis(`the time-out of ${what}`, timeout),
    heartbeatMillis: timerMillis(`the heartbeat time-out of ${what}`, options.heartbeatTimeout),
    doNotRetry: options.doNotRetry,
    isDraw: isUnnamed && host.mode.isExact,
    hasUndo: options.undo !== undefined,
    graceMillis: options.undo && kind.undoGrace !== undefined ? millis(kind.undoGrace) : undefined,
    isFinal,
    isAtMostOnce,
    isRepeatable: Boolean(options.repeatable) && host.mode.marksHistory && !host.run.reportsEveryStep,
    onTaskCall: options.onTaskCall,
    hasOwnZero: options.retries === 0 && !isJob(kind),
    namesRetries: options.retries !== undefined && !(BY_LIBRARY in options),
    isByLibrary: BY_LIBRARY in options,
    // A shared queue may make this call in the context of another task.
    context: host.scope && new AsyncResource("mesh.step"),
  };
}

function checkRepeatable(what: string, { atMostOnce, undo }: StepOptions<unknown>, kind: Kind, mode: RunMode): void {
  if (atMostOnce || undo) throw new InvalidValue(`${what} is repeatable, but ${undo ? "has an undo" : "starts at most once"}; remove one of these options`);
  if (!mode.hasExactKind) throw new InvalidValue(`${what} is repeatable, but the kind '${kind.name}' is not exact; declare it with { exact: true }`);
}

function timerMillis(what: string, span: Duration | undefined): number | undefined {
  return span === undefined ? undefined : checkRange(`${what} in ms`, millis(span), 1, MAX_NODE_TIMER_MILLIS);
}
