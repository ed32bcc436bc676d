/**
 * Durable agents with Vercel's AI SDK. Only this entry of the package needs `ai`.
 *
 * The SDK's loop runs as handler code. model.ts makes a step of each call of the model, tools.ts of each tool,
 * and settings.ts puts both into the settings of a call. calls.ts binds the input and the step of a tool to its place in a stored answer.
 * decisions.ts stores the answers of callbacks, and halts.ts brings errors past the SDK to the handler.
 * The frozen folder release05 finds the changes that a replay would lose, behind the interfaces of observer.ts.
 */

import { PermanentFailure, type Task, type TaskContext } from "../index.js";
import { markPure } from "./release05/decisions.js";
import { Halt } from "./halts.js";
import type { AgentOptions } from "./options.js";
import { type Settings, ToolLoopAgent } from "./sdk.js";
import { durableSettings } from "./release05/settings.js";

export type { AgentOptions } from "./options.js";
export { asStep, inHandler, stepOf, taskOf, type ToolStepOptions } from "./release05/tools.js";

const OPTIONS = ["name", "emit", "timeout", "backoff"];

/**
 * Returns `generateText`, `streamText` or a `ToolLoopAgent` in a form that belongs to one task. The original stays unchanged.
 *
 * ```ts
 * worker.handle(ask, async (prompt, task) => {
 *   const { text } = await durable(task, generateText)({ model, tools, prompt });
 *   return text;
 * });
 * ```
 */
export function durable<T extends ((settings: never) => unknown) | { readonly settings: object }>(task: Task, target: T, options: AgentOptions = {}): T {
  const unknown = Object.keys(options).find((it) => !OPTIONS.includes(it));
  if (unknown !== undefined) throw new PermanentFailure(`durable has no option '${unknown}'; use { ${OPTIONS.join(", ")} }`);
  if (typeof target === "function") return ((settings: Settings) => callFunction(task as TaskContext, target, settings, options)) as unknown as T;
  const type: { name: string } | undefined = target?.constructor;
  if (type !== ToolLoopAgent) {
    throw new PermanentFailure(`durable has got an object of the class ${type?.name}; give it generateText, streamText or a ToolLoopAgent without a subclass`);
  }
  const settings = target.settings as Settings;
  const generate = (call: Settings): Promise<unknown> => {
    const halt = new Halt();
    return halt.outcomeOf(agentOf(task as TaskContext, halt, settings, options).generate(halt.guardListeners(call)));
  };
  const stream = async (call: Settings): Promise<object> => {
    const halt = new Halt();
    const experimental_transform = halt.transforms(call.experimental_transform, settings.onError);
    return halt.watch(await agentOf(task as TaskContext, halt, settings, options).stream({ ...halt.guardListeners(call), experimental_transform }));
  };
  return Object.assign(new ToolLoopAgent(settings as never) as object, { generate, stream }) as unknown as T;
}

function callFunction(task: TaskContext, target: (settings: never) => unknown, given: Settings, options: AgentOptions): unknown {
  const halt = new Halt();
  const settings = durableSettings(task, halt, halt.guardListeners(given), options);
  const result = target({ ...settings, experimental_transform: halt.transforms(given.experimental_transform, given.onError) } as never) as object;
  if (!(result instanceof Promise)) return halt.watch(result);
  // A wrapper of streamText may return its result in a promise.
  return halt.outcomeOf(result).then((it: unknown) => ("consumeStream" in Object(it) ? halt.watch(it as object) : it));
}

/** Returns an agent for one call. */
function agentOf(task: TaskContext, halt: Halt, settings: Settings, options: AgentOptions): Record<"generate" | "stream", (call: Settings) => Promise<object>> {
  // The agent gives prepareCall all settings of a call, and uses those that it returns.
  const prepareCall = async (call: Settings): Promise<Settings> => {
    if (!settings.stopWhen) markPure(call.stopWhen);
    return durableSettings(task, halt, (await settings.prepareCall?.(call)) ?? call, options);
  };
  return new ToolLoopAgent({ ...halt.guardListeners(settings), prepareCall } as never) as never;
}
