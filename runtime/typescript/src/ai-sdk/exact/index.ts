/**
 * The adapter of exact runs. It uses only the SDK's public settings, and watches no memory.
 *
 * The steps are the requests (requests.ts), the tools (tools.ts) and the ids of approvals (approvals.ts), and agent-call.ts numbers them.
 * All callbacks and schemas are handler code.
 */

import type { TaskContext } from "../../index.js";
import type { Adapter } from "../adapter.js";
import { type AgentOptions, checkInclude, retriesOf } from "../options.js";
import type { Callback, Settings, Turn } from "../sdk.js";
import { AgentCall } from "./agent-call.js";
import { Approvals } from "./approvals.js";
import { Requests } from "./requests.js";
import { durableTool } from "./tools.js";

export function exactAdapter(task: TaskContext, options: AgentOptions): Adapter {
  const agent = new AgentCall(task, options);
  const approvals = new Approvals(agent);
  const { halt } = agent;
  return {
    halt,
    withSteps(settings) {
      approvals.areSigned = settings.experimental_toolApprovalSecret !== undefined;
      return withSteps(agent, settings);
    },
    withListeners(settings) {
      const onStepEnd = async (turn: Turn): Promise<void> => {
        await approvals.restoreIn(turn);
        await (settings.onStepEnd ?? settings.onStepFinish)?.(turn);
      };
      return halt.guardListeners({ ...settings, onStepEnd, onStepFinish: onStepEnd });
    },
    transforms: (own, onError) => [() => approvals.transform(), ...halt.transforms(own, onError)],
  };
}

function withSteps(agent: AgentCall, settings: Settings): Settings {
  checkInclude(settings);
  const { halt } = agent;
  const { tools, stopWhen, toolApproval, experimental_refineToolInput: refiners, repairToolCall = settings.experimental_repairToolCall } = settings;
  const requests = new Requests(agent, retriesOf(settings), (settings.maxRetries ?? settings.streamRetries) !== undefined);
  const repair = repairToolCall && halt.guard(repairToolCall);
  // A stream would lose the error of a condition or an approval.
  const guarded = <T>(it: T): T => (typeof it === "function" ? (halt.guard(it as Callback, () => true) as T) : it);
  return {
    ...settings,
    model: requests.modelOf(settings.model),
    tools: tools && mapValues(tools, (tool, name) => durableTool(agent, name, tool)),
    experimental_download: requests.downloadOf(settings.experimental_download),
    maxRetries: 0,
    streamRetries: undefined,
    async prepareStep(turn) {
      halt.check();
      const changes = await settings.prepareStep?.(turn);
      return changes?.model ? { ...changes, model: requests.modelOf(changes.model) } : changes;
    },
    stopWhen: stopWhen && [stopWhen].flat().map((it) => guarded((turns: unknown) => halt.isRaised || it(turns))),
    toolApproval: toolApproval && typeof toolApproval === "object" ? mapValues({ ...toolApproval }, guarded) : guarded(toolApproval),
    experimental_refineToolInput: refiners && mapValues(refiners, (it) => it && halt.guard(it)),
    repairToolCall: repair,
    experimental_repairToolCall: repair,
  };
}

function mapValues<T>(record: Readonly<Record<string, T>>, change: (value: T, key: string) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value, key)]));
}
