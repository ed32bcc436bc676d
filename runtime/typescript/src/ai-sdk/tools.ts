/** Runs each tool as a step or as handler code. */

import { Cancelled, PermanentFailure, type StepContext, type StepOptions, type Task, type TaskContext, WrongVersion } from "../index.js";
import { causesOf, isOutcomeUnknown, toolError, toolFailure } from "./failures.js";
import { type Agent, refusalOf } from "./options.js";
import { pack, unpack } from "./results.js";
import type { Tool, ToolCall } from "./sdk.js";

/** A tool has no retries by default, because the model is told of its failure. */
export type ToolStepOptions = Pick<StepOptions<unknown>, "retries" | "backoff" | "timeout" | "atMostOnce" | "result">;

// These are properties, so that they stay with the copy of a tool or of a call.
const PLACE = Symbol("mesh.place");
const TASK = Symbol("mesh.task");

interface Marked extends Tool {
  readonly [PLACE]?: "handler" | ToolStepOptions;
}

/** Returns a copy of a tool that runs as handler code. It may wait and start children, and its I/O belongs in steps. */
export function inHandler<T extends object>(tool: T): T {
  return { ...tool, [PLACE]: "handler" };
}

/** Returns a copy of a tool whose step has these options. */
export function asStep<T extends object>(tool: T, options: ToolStepOptions): T {
  return { ...tool, [PLACE]: options };
}

/** Returns the task of a tool's call, which is the second argument of `execute`. A step may use only what `task.step` allows. */
export function taskOf(call: { readonly toolCallId: string }): TaskContext {
  const task = (call as { [TASK]?: TaskContext })[TASK];
  if (!task) throw new PermanentFailure(`the tool call '${call.toolCallId}' has no task; run its agent with durable(task, ...)`);
  return task;
}

/** Carries an error past the SDK, which would show it to the model and go on. The SDK catches nothing of `toModelOutput`. */
class Halt {
  constructor(readonly error: Error) {}
}

export function durableTool({ task, calls }: Agent, name: string, tool: Marked): Tool {
  const { execute, [PLACE]: place = {} } = tool;
  const inputSchema = calls.schemaOf(name);
  if (!execute) return { ...tool, inputSchema };
  /** The stored results of `toModelOutput`, by the id of the call. */
  const modelOutputs = new Map<string, unknown>();
  const run = async (input: unknown, call: ToolCall): Promise<unknown> => {
    if (!calls.isComplete(input)) throw incompleteInput(name);
    return lastOf(execute.call(tool, input, withTask(call, task)));
  };
  const step = async (input: unknown, call: ToolCall, options: ToolStepOptions): Promise<unknown> => {
    const { toolCallId } = call;
    const work = async ({ signal }: StepContext): Promise<unknown> => {
      const output = await run(input, { ...call, abortSignal: signal }).catch(fail);
      return pack(output, options.result !== undefined, tool.toModelOutput && (() => tool.toModelOutput?.({ toolCallId, input, output })));
    };
    const { output, modelOutput } = unpack(await task.step(calls.stepOf(name, call), work, { ...options, finalFailure: true }));
    modelOutputs.set(toolCallId, modelOutput);
    return output;
  };
  return {
    ...tool,
    inputSchema,
    async execute(input, call) {
      const refusal = refusalOf(task, call.abortSignal);
      if (refusal) return new Halt(refusal);
      try {
        return await (place === "handler" ? run(input, call) : step(input, call, place));
      } catch (error) {
        if (isForHandler(error)) return new Halt(error);
        throw place === "handler" ? error : toolError(error);
      }
    },
    toModelOutput(result) {
      const { output } = result;
      if (output instanceof Halt) {
        calls.halt(output.error);
        return { type: "json", value: null };
      }
      if (tool.toModelOutput) return modelOutputs.get(result.toolCallId) ?? tool.toModelOutput(result);
      return typeof output === "string" ? { type: "text", value: output } : { type: "json", value: JSON.parse(JSON.stringify(output) ?? "null") as unknown };
    },
  };
}

function withTask(call: ToolCall, task: Task): ToolCall {
  return Object.assign({ [TASK]: task }, call);
}

function fail(thrown: unknown): never {
  throw toolFailure(thrown);
}

function incompleteInput(name: string): Error {
  return new WrongVersion(`the schema of the tool '${name}' now refuses a stored input, whose objects only that schema can create; accept that input again, and create them in 'execute'`);
}

/** Returns whether an error is for the handler. A model would answer an unknown outcome with a second call. A wait and a lost lease throw nothing. */
function isForHandler(error: unknown): error is Error {
  return causesOf(error).some((it) => it instanceof Cancelled || it instanceof WrongVersion || isOutcomeUnknown(it) || it.name === "RunEnded");
}

/** Returns a tool's result. That is the last value if the tool yields preliminary ones. */
async function lastOf(result: unknown): Promise<unknown> {
  if (!(Symbol.asyncIterator in Object(result))) return result;
  let last: unknown;
  for await (const it of result as AsyncIterable<unknown>) last = it;
  return last;
}
