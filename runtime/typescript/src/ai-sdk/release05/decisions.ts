/** Stores the answers of the callbacks that steer the SDK's loop, so that a replay takes the same way. */

import { handlerCode } from "../marks.js";
import { type Approval, type Callback, type Settings, stepCountIs, type ToolCall } from "../sdk.js";
import type { Agent } from "./agent.js";
import { Ids } from "./ids.js";
import type { StoredChanges } from "./observer.js";

const AFTER_ONE_TURN = stepCountIs(1) as Callback<[unknown]>;
const pure = new WeakSet<object>([AFTER_ONE_TURN]);

export function markPure(condition: unknown): void {
  if (typeof condition === "function") pure.add(condition);
}

/**
 * Returns a callback that is asked once, in a step.
 *
 * If the callback calls its task, each replay must repeat that call. So it starts again as handler code, and a second step keeps its first answer.
 */
export function decision<A extends unknown[]>(agent: Agent, what: string, callback: Callback<A>, stepOf: (...args: A) => string): Callback<A> {
  const { task, observer } = agent;
  return async (...args) => {
    const name = stepOf(...args);
    if (!handlerCode.has(callback)) {
      const watch = observer.watchCallback(what, args);
      let isAsked = false;
      let onTaskCall = (): void => undefined;
      const ask = (): Promise<{ answer?: unknown; usesTask?: true; changes?: StoredChanges }> => new Promise((resolve, reject) => {
        isAsked = true;
        const changesOf = watch.begin();
        onTaskCall = () => {
          const changes = changesOf();
          if (changes) watch.noteUnstored(changes);
          resolve({ usesTask: true });
        };
        Ids.apart(async () => {
          const answer = await callback(...args);
          const changes = changesOf();
          return { answer, ...(changes && { changes }) };
        }).then(resolve, reject);
      });
      const { answer, usesTask, changes } = await task.step(name, ask, { finalFailure: true, onTaskCall: () => onTaskCall() });
      if (!usesTask && !isAsked) watch.noteSkipped(changes);
      if (!usesTask) return answer;
    }
    const answer = await callback(...args);
    return (await task.step(name, () => ({ answer }))).answer;
  };
}

/** Returns the approval of one tool, which may also be a fixed value. */
export function approvalOf(agent: Agent, toolName: string, approval: unknown): unknown {
  if (typeof approval !== "function") return approval;
  const stepOf = (_: unknown, call: ToolCall): string => agent.calls.stepOf("approval", toolName, call);
  return agent.halt.guard(decision(agent, `the approval of the tool '${toolName}'`, approval as Callback<[unknown, ToolCall]>, stepOf), () => true);
}

export function approvalsOf(agent: Agent, given: unknown): unknown {
  const approvals = given as Approval | undefined;
  if (typeof approvals !== "function") return approvals && Object.fromEntries(Object.entries(approvals).map(([key, it]) => [key, approvalOf(agent, key, it)]));
  const stored = decision(agent, "toolApproval", approvals, ({ toolCall, messages }) => agent.calls.stepOf("approval", toolCall.toolName, { ...toolCall, messages }));
  return agent.halt.guard(stored, () => true);
}

/** Returns one condition for all, which also ends a halted call. */
export function stopOf(agent: Agent, stopWhen: Settings["stopWhen"]): Callback<[unknown]> {
  const conditions = [stopWhen ?? AFTER_ONE_TURN].flat().map((it, at) =>
    pure.has(it) || agent.observer.isPure(it) ? it : decision(agent, "a condition of stopWhen", it, () => `${agent.name}.stop.${agent.calls.turn}-${at + 1}`));
  return agent.halt.guard(async (turns: unknown) => {
    agent.halt.check();
    return (await Promise.all(conditions.map((it) => it(turns)))).some(Boolean);
  }, () => true);
}
