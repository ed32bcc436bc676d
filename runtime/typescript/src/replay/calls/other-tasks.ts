/** The work of the steps that signal or cancel another task. */

import { InvalidValue } from "../../values/errors.js";
import { snapshotOf } from "../../values/snapshots.js";
import { byLibrary, refusal } from "../../workflow/defects.js";
import { MeshError } from "../../workflow/errors.js";
import { checkOptions, type Kind, type Signal } from "../../workflow/kinds.js";
import type { TaskOptions } from "../../workflow/options.js";
import type { CallId, RunningStep, SendOptions, StepOptions } from "../../workflow/task.js";
import type { Door } from "../flow/pending.js";
import type { OtherTasks } from "../host/other-tasks.js";

/** These steps outlast an outage of the mesh, whatever the retries of their kind are. */
const SEND_RETRIES = 1000;

type Work = (step: RunningStep) => Promise<boolean>;

export function sendOptions(id: CallId | undefined, args: object): StepOptions<boolean> {
  return byLibrary({ id, retries: SEND_RETRIES, args });
}

export function signalling(door: Door, taskId: string, signal: Signal | string, value: unknown, options: SendOptions): Work {
  checkCall(door, "signalTask(name, taskId, signal, value)", taskId, options, ["id", "headers"]);
  const data = door.flow.host.run.others?.encodeSignal(signal, value);
  const headers = { ...door.flow.host.headers, ...options.headers };
  return workOf(door, (others, step) => others.signal(taskId, signal, data, { id: step.idempotencyKey, headers, signal: step.signal }));
}

export function signallingOrStarting(
  door: Door,
  kind: Kind | string,
  payload: unknown,
  task: TaskOptions & { readonly id: string },
  signal: Signal | string,
  value: unknown,
  options: SendOptions,
): Work {
  checkCall(door, "signalOrStart(name, kind, payload, { id: taskId }, signal, value)", task?.id, options, ["id", "headers"]);
  const { host } = door.flow;
  const [encodedPayload, data] = [host.run.others?.encodePayload(kind, payload), host.run.others?.encodeSignal(signal, value, kind)];
  const [given, ofSignal] = snapshotOf([task, options.headers]) as [typeof task, typeof options.headers];
  return workOf(door, async (others, step) => {
    const { traceparent, tracestate } = host.run.claimed;
    const fields = { ...(given.traceparent === undefined && { traceparent, tracestate }), ...given, headers: { ...host.headers, ...given.headers } };
    const headers = ofSignal && { ...fields.headers, ...ofSignal };
    await others.signalOrStart(kind, encodedPayload, fields, signal, data, { id: step.idempotencyKey, headers, signal: step.signal });
    return true;
  });
}

export function cancelling(door: Door, taskId: string, options: SendOptions): Work {
  checkCall(door, "cancelTask(name, taskId)", taskId, options, ["id"]);
  return workOf(door, async (others, { checkpoint, signal }) => {
    // A later try cannot see whether the task was open before the first one.
    if (!(await checkpoint.load())) {
      if (!(await others.isOpen(taskId, signal))) return false;
      await checkpoint.save(true);
    }
    await others.cancel(taskId, signal);
    return true;
  });
}

function checkCall(door: Door, usage: string, taskId: unknown, options: unknown, known: readonly string[]): void {
  door.call(() => {
    if (typeof taskId !== "string" || !taskId) throw new InvalidValue(`the handler names no task by a text; write task.${usage}`);
    checkOptions(usage, options, known);
  });
}

/** Lets the step be retried only while the mesh is unavailable. */
function workOf({ flow: { host } }: Door, call: (others: OtherTasks, step: RunningStep) => Promise<boolean>): Work {
  return async (step) => {
    if (!host.run.others) throw new Error("this run cannot reach other tasks");
    try {
      return await call(host.run.others, step);
    } catch (cause) {
      const isRefusal = cause instanceof InvalidValue || (cause instanceof MeshError && !cause.isPassing && cause.code !== "");
      throw isRefusal ? refusal(cause.message, { cause }) : cause;
    }
  };
}
