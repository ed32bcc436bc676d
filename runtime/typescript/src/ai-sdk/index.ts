/**
 * Durable agents with Vercel's AI SDK. Only this entry of the package needs `ai`.
 *
 * The SDK's loop runs as handler code. model.ts makes a step of each call of the model, tools.ts of each tool,
 * and settings.ts puts both into the settings of a call. calls.ts binds the input and the step of a tool to its place in a stored answer.
 */

import { PermanentFailure, type Task } from "../index.js";
import type { AgentOptions } from "./options.js";
import { type Settings, ToolLoopAgent } from "./sdk.js";
import { durableSettings } from "./settings.js";

export type { AgentOptions } from "./options.js";
export { asStep, inHandler, taskOf, type ToolStepOptions } from "./tools.js";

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
  if (typeof target === "function") return ((settings: Settings) => target(durableSettings(task, settings, options) as never)) as unknown as T;
  const type: { name: string } | undefined = target?.constructor;
  if (type !== ToolLoopAgent) {
    throw new PermanentFailure(`durable has got an object of the class ${type?.name}; give it generateText, streamText or a ToolLoopAgent without a subclass`);
  }
  const settings = target.settings as Settings;
  // The agent gives prepareCall all settings of a call, and uses those that it returns.
  const prepareCall = async (call: Settings): Promise<Settings> => durableSettings(task, (await settings.prepareCall?.(call)) ?? call, options);
  return new ToolLoopAgent({ ...settings, prepareCall } as never) as unknown as T;
}
