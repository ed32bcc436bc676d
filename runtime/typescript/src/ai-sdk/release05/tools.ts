/** Runs each tool as a step or as handler code. */

import { PermanentFailure, type RunningStep, type StepOptions, type Task, type TaskContext, WrongVersion } from "../../index.js";
import { approvalOf, asHandlerCode } from "./decisions.js";
import { changesIn, isForHandler, toolError, toolFailure } from "./failures.js";
import { countedStep } from "./ids.js";
import { guardOnce, startsOnce } from "../once.js";
import { type Agent, refusalOf } from "../options.js";
import { pack, unpack, withChanges } from "./results.js";
import type { Tool, ToolCall } from "../sdk.js";

/** A tool has no retries by default, because the model is told of its failure. */
export type ToolStepOptions = Pick<StepOptions<unknown>, "retries" | "backoff" | "timeout" | "atMostOnce" | "result">;

// These are properties, so that they stay with the copy of a tool or of a call.
const PLACE = Symbol("mesh.place");
const TASK = Symbol("mesh.task");
const STEP = Symbol("mesh.step");

interface Marked extends Tool {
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
  if (!task) throw new PermanentFailure(`the tool call '${call.toolCallId}' has no task; run its agent with durable(task, ...)`);
  return task;
}

/** Returns the step of a tool's call, which has its `idempotencyKey` and its `tryNumber`. */
export function stepOf(call: { readonly toolCallId: string }): RunningStep {
  const step = (call as { [STEP]?: RunningStep })[STEP];
  if (!step) throw new PermanentFailure(`the tool call '${call.toolCallId}' is no step; run its agent with durable(task, ...), and in a tool with inHandler use task.step`);
  return step;
}

export function durableTool(agent: Agent, name: string, tool: Marked): Tool {
  const { task, calls, halt, observer } = agent;
  const { execute, [PLACE]: place } = tool;
  const checked = { ...tool, inputSchema: calls.schemaOf(name), needsApproval: approvalOf(agent, name, tool.needsApproval) };
  if (!execute) return checked;
  /** The stored results of `toModelOutput`, by the id of the call. */
  const modelOutputs = new Map<string, unknown>();
  const run = async (input: unknown, call: ToolCall & { [STEP]?: RunningStep }): Promise<unknown> => {
    if (!calls.isComplete(input)) throw incompleteInput(name);
    return lastOf(execute.call(tool, input, withTask(call, task)));
  };
  const step = async (input: unknown, call: ToolCall, options: ToolStepOptions): Promise<unknown> => {
    const { toolCallId } = call;
    const watch = observer.watchTool(name, Boolean(place), input, call.context);
    const hasSchema = options.result !== undefined;
    let hasRun = false;
    const work = async (running: RunningStep): Promise<unknown> => {
      hasRun = true;
      const changesOf = watch.begin();
      const output = await startsOnce.run(options.atMostOnce === true, run, input, { ...call, abortSignal: running.signal, [STEP]: running }).catch((thrown: unknown) => {
        throw toolFailure(thrown, changesOf());
      });
      const changes = changesOf();
      const packed = await pack(output, hasSchema, tool.toModelOutput && (() => tool.toModelOutput?.({ toolCallId, input, output })));
      if (!hasSchema) return withChanges(packed, changes);
      // The schema leaves no room for the changes in the result.
      if (changes) watch.noteUnstored(changes);
      return packed;
    };
    const { output, modelOutput, changes } = unpack(await countedStep(task, calls.stepOf("tool", name, call), work, { ...options, finalFailure: true }).catch((error: unknown) => {
      if (isForHandler(error)) throw error;
      if (!hasRun) watch.noteSkipped(changesIn(error));
      throw toolError(error);
    }));
    if (!hasRun) watch.noteSkipped(changes);
    modelOutputs.set(toolCallId, modelOutput);
    return output;
  };
  return {
    ...checked,
    execute: halt.guard((input: unknown, call: ToolCall) => {
      const refusal = refusalOf(task, call.abortSignal);
      if (!refusal) return place === "handler" ? run(input, call) : step(input, call, place ?? {});
      halt.raise(refusal);
      throw refusal;
    }),
    toModelOutput(result) {
      const { output } = result;
      if (tool.toModelOutput) return modelOutputs.get(result.toolCallId) ?? tool.toModelOutput(result);
      return typeof output === "string" ? { type: "text", value: output } : { type: "json", value: JSON.parse(JSON.stringify(output) ?? "null") as unknown };
    },
  };
}

function withTask(call: ToolCall, task: Task): ToolCall {
  return Object.assign({ [TASK]: task }, call);
}

function incompleteInput(name: string): Error {
  return new WrongVersion(`the schema of the tool '${name}' now refuses a stored input, whose objects only that schema can create; accept that input again, and create them in 'execute'`);
}

/** Returns a tool's result. That is the last value if the tool yields preliminary ones. */
async function lastOf(result: unknown): Promise<unknown> {
  if (!(Symbol.asyncIterator in Object(result))) return result;
  let last: unknown;
  for await (const it of result as AsyncIterable<unknown>) last = it;
  return last;
}
