/** Runs each tool as a step or as handler code. */

import { OutcomeUnknown, PermanentFailure, refuseInTask, RetryAfter, type RunningStep, WrongVersion } from "../../index.js";
import { Copy } from "../copies.js";
import { causesOf, isOutcomeUnknown, textOf, toolError } from "../errors.js";
import { ID, lastOf, type Marked, PLACE, STEP, stepOptionsOf, TASK } from "../marks.js";
import { startsOnce } from "../once.js";
import type { Callback, Tool, ToolCall } from "../sdk.js";
import type { AgentCall } from "./agent-call.js";

const MAX_NAME_LENGTH = 100;

export function durableTool(agent: AgentCall, name: string, tool: Marked): Tool {
  const { task, halt } = agent;
  const ask = (input: unknown, call: ToolCall): unknown => (tool.needsApproval as Callback)(input, { ...call, [TASK]: task, [ID]: agent.idOf(call.toolCallId) });
  return {
    ...tool,
    ...(typeof tool.needsApproval === "function" && { needsApproval: halt.guard(ask, () => true) }),
    ...(tool.execute && { execute: halt.guard((input: unknown, call: ToolCall) => execute(agent, name, tool, input, call)) }),
  };
}

async function execute(agent: AgentCall, name: string, tool: Marked, input: unknown, call: ToolCall): Promise<unknown> {
  agent.checkGoesOn(call.abortSignal);
  const { task } = agent;
  const { [PLACE]: place = {} } = tool;
  const id = agent.startTool(call.toolCallId);
  const withTask = { ...call, [TASK]: task, [ID]: id };
  const run = async (more?: object): Promise<unknown> => lastOf(tool.execute?.(input, { ...withTask, ...more }));
  if (place === "handler") return run();
  const work = async (step: RunningStep): Promise<unknown> => {
    const output = await startsOnce.run(place.atMostOnce === true, run, { abortSignal: step.signal, [STEP]: step }).catch((it: unknown) => Promise.reject(toolFailure(it)));
    // By default, the model sees only the JSON of a result, so its methods and classes need not be storable.
    return place.result || tool.toModelOutput ? output : new Copy(output).data;
  };
  const onTaskCall = (): void => refuseInTask(`the tool '${name}' is a step, but waits for its task or starts a step, a child or a durable agent; wrap that tool in inHandler`);
  const stepName = `${agent.name}.tool.${name.replace(/[^\w.-]/g, "_")}`.slice(0, MAX_NAME_LENGTH);
  try {
    return await task.step(stepName, work, { ...stepOptionsOf(place, task, input), id, args: input, onTaskCall });
  } catch (failure) {
    throw toolError(failure);
  }
}

/** Returns the failure of a tool's step. A carrier keeps what the copy of an error would lose: its own text, or a value that is no error. */
function toolFailure(thrown: unknown): Error {
  if (!(thrown instanceof Error)) return Object.assign(new Error(textOf(thrown)), { carried: { value: new Copy(thrown).data } });
  if (causesOf(thrown).some(isOutcomeUnknown)) return Object.assign(new OutcomeUnknown(thrown.message), { stack: thrown.stack });
  if (thrown instanceof WrongVersion || thrown instanceof RetryAfter || textOf(thrown) === Error.prototype.toString.call(thrown)) return thrown;
  return Object.assign(new (thrown instanceof PermanentFailure ? PermanentFailure : Error)(textOf(thrown), { cause: thrown }), { carried: {} });
}
