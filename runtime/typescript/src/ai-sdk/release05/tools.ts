/** Runs each tool as a step or as handler code. */

import { type RunningStep, type Task, WrongVersion } from "../../index.js";
import { isForHandler, toolError } from "../errors.js";
import { lastOf, type Marked, PLACE, STEP, stepOptionsOf, TASK, type ToolStepOptions } from "../marks.js";
import { startsOnce } from "../once.js";
import { refusalOf } from "../options.js";
import type { Tool, ToolCall } from "../sdk.js";
import type { Agent } from "./agent.js";
import { approvalOf } from "./decisions.js";
import { changesIn, toolFailure } from "./failures.js";
import { pack, unpack, withChanges } from "./results.js";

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
    const { output, modelOutput, changes } = unpack(await task.step(calls.stepOf("tool", name, call), work, stepOptionsOf(options, task, input)).catch((error: unknown) => {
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
