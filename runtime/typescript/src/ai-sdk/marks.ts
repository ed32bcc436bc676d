/** The marks that say where a tool runs, and the parts that a tool's call gets from its task. */

import type { ExactContext, RunningStep, StepOptions, TaskContext, Undone } from "../index.js";
import { byLibrary, refusal } from "../workflow/defects.js";
import { guardOnce } from "./once.js";
import type { Callback, Tool } from "./sdk.js";

/** A tool has no retries by default, because the model is told of its failure. */
export type ToolStepOptions = Pick<StepOptions<unknown>, "retries" | "backoff" | "timeout" | "atMostOnce" | "repeatable" | "result" | "heartbeatTimeout" | "doNotRetry"> & {
  /** Takes a call of the tool back. This is handler code, so it works in steps of the given task. Needs an exact kind. */
  undo?(this: void, was: Undone<unknown> & { readonly input: unknown }, task: ExactContext): unknown;
};

// These are properties, so that they stay with the copy of a tool or of a call.
export const PLACE = Symbol("mesh.place");
export const TASK = Symbol("mesh.task");
export const STEP = Symbol("mesh.step");
export const ID = Symbol("mesh.id");

/** The callbacks with `inHandler`. An exact run treats all callbacks in that way. */
export const handlerCode = new WeakSet<object>();

export interface Marked extends Tool {
  readonly [PLACE]?: "handler" | ToolStepOptions;
}

/** Returns a copy of a tool or a callback that runs as handler code. It may wait and start children, and its I/O belongs in steps. */
export function inHandler<T extends object>(tool: T): T {
  return typeof tool === "function" ? (asHandlerCode(tool) as T) : { ...tool, [PLACE]: "handler" };
}

/** Returns a copy of a tool whose step has these options. */
export function asStep<T extends object>(tool: T, options: ToolStepOptions): T {
  const { execute } = tool as Tool;
  return { ...tool, ...(options.atMostOnce && execute && { execute: guardOnce(execute) }), [PLACE]: options };
}

/** Returns the task of a tool's call, which is the second argument of `execute`. A step may use only what `task.step` allows. */
export function taskOf(call: { readonly toolCallId: string }): TaskContext {
  const task = (call as { [TASK]?: TaskContext })[TASK];
  if (!task) throw refusal(`the tool call '${call.toolCallId}' has no task; run its agent with durable(task, ...)`);
  return task;
}

/** Returns the step of a tool's call, which has its `idempotencyKey` and its `tryNumber`. */
export function stepOf(call: { readonly toolCallId: string }): RunningStep {
  const step = (call as { [STEP]?: RunningStep })[STEP];
  if (!step) throw refusal(`the tool call '${call.toolCallId}' is no step; run its agent with durable(task, ...), and in a tool with inHandler use task.step`);
  return step;
}

/** Returns an id for the steps, children and timers of a tool's call. Unlike `toolCallId`, it never repeats in an exact task. */
export function idOf(call: { readonly toolCallId: string }): string {
  return (call as { [ID]?: string })[ID] ?? call.toolCallId;
}

/** Returns a copy of a callback that each replay calls again. */
function asHandlerCode(callback: object): object {
  const copy: Callback = (...args) => (callback as Callback)(...args);
  handlerCode.add(copy);
  return copy;
}

/** Returns a tool's result. That is the last value if the tool yields preliminary ones. */
export async function lastOf(result: unknown): Promise<unknown> {
  if (!(Symbol.asyncIterator in Object(result))) return result;
  let last: unknown;
  for await (const it of result as AsyncIterable<unknown>) last = it;
  return last;
}

/** Returns the options for the step of one call of a tool. */
export function stepOptionsOf({ undo, ...options }: ToolStepOptions, task: TaskContext, input: unknown): StepOptions<unknown> {
  const all: StepOptions<unknown> = { ...options, finalFailure: true, ...(undo && { undo: (was) => undo({ ...was, input }, task as ExactContext) }) };
  return options.retries === undefined ? byLibrary(all) : all;
}
