/** Stores the answers of the callbacks that steer the SDK's loop, so that a replay takes the same way. */

import { Ids } from "./ids.js";
import type { Agent } from "./options.js";
import { type Changes, checkChanges, type Roots, watch } from "./release05/changes.js";
import { mayBelongToRun, noteUse, readsStore } from "./release05/closures.js";
import { type Approval, type Callback, hasToolCall, type Settings, stepCountIs, type ToolCall } from "./sdk.js";

/** Matches the source of a callback that seems to change a variable, as one that adds up a budget does. */
const WRITES = /\+\+|--|[-+*|&?]=|\.(push|add|set|delete|pop|shift|splice)\(|(?<!\b(const|let|var)\s+[\w$]*)[\w$]\s*=(?![=>])/;
/** The sources of the SDK's conditions, which depend only on the stored turns. */
const PURE = [stepCountIs(1), hasToolCall(""), () => false].map(String);

const pure = new WeakSet<object>();
const handlerCode = new WeakSet<object>();

export function markPure(condition: unknown): void {
  if (typeof condition === "function") pure.add(condition);
}

/** Returns a copy of a callback that each replay calls again. */
export function asHandlerCode(callback: object): object {
  const copy: Callback = (...args) => (callback as Callback)(...args);
  handlerCode.add(copy);
  return copy;
}

/**
 * Returns a callback that is asked once, in a step.
 *
 * If the callback calls its task, each replay must repeat that call. So it starts again as handler code, and a second step keeps its first answer.
 */
export function decision<A extends unknown[]>(agent: Agent, what: string, callback: Callback<A>, stepOf: (...args: A) => string): Callback<A> {
  const { task } = agent;
  noteUse(task, callback);
  return async (...args) => {
    const name = stepOf(...args);
    if (!handlerCode.has(callback)) {
      const roots = rootsIn(args);
      let isAsked = false;
      let onTaskCall = (): void => undefined;
      const ask = (): Promise<{ answer?: unknown; usesTask?: true; changes?: Changes }> => new Promise((resolve, reject) => {
        isAsked = true;
        const changesOf = watch(task, roots);
        onTaskCall = () => {
          const path = changesOf()?.places[0]?.path.join(".");
          if (path) task.warn(`${what} has changed '${path}' before it used its task, and starts again, so that change is made twice; wrap that callback in inHandler`);
          resolve({ usesTask: true });
        };
        Ids.apart(async () => {
          const answer = await callback(...args);
          const changes = changesOf();
          return { answer, ...(changes && { changes }) };
        }).then(resolve, reject);
      });
      const { answer, usesTask, changes } = await task.step(name, ask, { finalFailure: true, onTaskCall: () => onTaskCall() });
      if (!isAsked) checkChanges(agent, what, roots, changes);
      if (!usesTask && !isAsked && WRITES.test(String(callback)) && (readsStore(callback) || mayBelongToRun(callback))) {
        task.warn(`a replay skips ${what}, so its changes to the handler's variables are lost; wrap that callback in inHandler, and put its effects and other I/O into steps`);
      }
      if (!usesTask) return answer;
    }
    const answer = await callback(...args);
    return (await task.step(name, () => ({ answer }))).answer;
  };
}

/** Finds the input and the contexts in the arguments of a callback. Only the approval of one tool has two arguments. */
function rootsIn(args: unknown[]): Roots {
  const about = Object(args.at(-1)) as Roots & { readonly toolCall?: Roots; readonly steps?: readonly Roots[] };
  const { context, toolContext, toolsContext, runtimeContext } = about.steps?.at(-1) ?? about;
  return { input: args.length > 1 ? args[0] : about.toolCall?.input, context, toolContext, toolsContext, runtimeContext };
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
  const conditions = [stopWhen ?? (stepCountIs(1) as Callback<[unknown]>)].flat().map((it, at) =>
    pure.has(it) || PURE.includes(String(it)) ? it : decision(agent, "a condition of stopWhen", it, () => `${agent.name}.stop.${agent.calls.turn}-${at + 1}`));
  return agent.halt.guard(async (turns: unknown) => {
    agent.halt.check();
    return (await Promise.all(conditions.map((it) => it(turns)))).some(Boolean);
  }, () => true);
}
