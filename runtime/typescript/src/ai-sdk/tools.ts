/** Runs each tool as a step or as handler code. */

import { Cancelled, PermanentFailure, type StepOptions, type Task, type TaskContext, WrongVersion } from "../index.js";
import { toolError, toolFailure } from "./failures.js";
import { type Agent, refusalOf } from "./options.js";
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
  constructor(readonly error: unknown) {}
}

export function durableTool({ task, name: agent }: Agent, name: string, tool: Marked): Tool {
  const { execute, [PLACE]: place = {} } = tool;
  if (!execute) return tool;
  const stepName = `${agent}.tool.${name.replace(/[^\w.-]/g, "_").slice(0, 64)}`;
  const run = async (input: unknown, call: ToolCall): Promise<unknown> => lastOf(execute.call(tool, input, withTask(call, task)));
  const step = (input: unknown, call: ToolCall, options: ToolStepOptions): Promise<unknown> =>
    task.step(stepName, ({ signal }) => run(input, { ...call, abortSignal: signal }).catch(fail), { ...options, finalFailure: true });
  return {
    ...tool,
    async execute(input, call) {
      const refusal = refusalOf(task, call.abortSignal);
      if (refusal) return new Halt(refusal);
      try {
        return await (place === "handler" ? run(input, call) : step(input, call, place));
      } catch (error) {
        if (isControlFlow(error)) return new Halt(error);
        throw place === "handler" ? error : toolError(error);
      }
    },
    toModelOutput(result) {
      const { output } = result;
      if (output instanceof Halt) throw output.error;
      if (tool.toModelOutput) return tool.toModelOutput(result);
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

/** Also looks at the causes, because a tool may wrap what it catches. A wait and a lost lease throw nothing. */
function isControlFlow(error: unknown): boolean {
  const seen = new Set<Error>();
  for (let it = error; it instanceof Error && !seen.has(it); it = it.cause) {
    if (it instanceof Cancelled || it instanceof WrongVersion || it.name === "RunEnded") return true;
    seen.add(it);
  }
  return false;
}

/** Returns a tool's result. That is the last value if the tool yields preliminary ones. */
async function lastOf(result: unknown): Promise<unknown> {
  if (!(Symbol.asyncIterator in Object(result))) return result;
  let last: unknown;
  for await (const it of result as AsyncIterable<unknown>) last = it;
  return last;
}
