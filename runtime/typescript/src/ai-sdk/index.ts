/**
 * Durable agents with Vercel's AI SDK. Only this entry of the package needs `ai`.
 *
 * The SDK's loop runs as handler code. The folder exact adapts a call of the SDK for an exact run, and the frozen release05 for any other run.
 * Both use the files beside this one: answers.ts stores a model's answers, marks.ts says where a tool runs, and halts.ts brings errors past the SDK.
 */

import type { Task, TaskContext } from "../index.js";
import { refusal } from "../workflow/defects.js";
import type { Adapter } from "./adapter.js";
import { exactAdapter } from "./exact/index.js";
import type { AgentOptions } from "./options.js";
import { adapterOf05 } from "./release05/index.js";
import { type Settings, ToolLoopAgent } from "./sdk.js";

export { asStep, idOf, inHandler, stepOf, taskOf, type ToolStepOptions } from "./marks.js";
export type { AgentOptions } from "./options.js";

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
  if (unknown !== undefined) throw refusal(`durable has no option '${unknown}'; use { ${OPTIONS.join(", ")} }`);
  const context = task as TaskContext;
  const begin = (): Adapter => (context.isExact ? exactAdapter : adapterOf05)(context, options);
  if (typeof target === "function") return ((settings: Settings) => callFunction(begin(), target, settings)) as unknown as T;
  const type: { name: string } | undefined = target?.constructor;
  if (type !== ToolLoopAgent) {
    throw refusal(`durable has got an object of the class ${type?.name}; give it generateText, streamText or a ToolLoopAgent without a subclass`);
  }
  const settings = target.settings as Settings;
  const generate = (call: Settings): Promise<unknown> => {
    const adapter = begin();
    return adapter.halt.outcomeOf(agentOf(adapter, settings).generate(adapter.withListeners(call)));
  };
  const stream = async (call: Settings): Promise<object> => {
    const adapter = begin();
    const experimental_transform = adapter.transforms(call.experimental_transform, settings.onError);
    return adapter.halt.watch(await agentOf(adapter, settings).stream({ ...adapter.withListeners(call), experimental_transform }));
  };
  return Object.assign(new ToolLoopAgent(settings as never) as object, { generate, stream }) as unknown as T;
}

function callFunction(adapter: Adapter, target: (settings: never) => unknown, given: Settings): unknown {
  const { halt } = adapter;
  const settings = adapter.withSteps(adapter.withListeners(given));
  const result = target({ ...settings, experimental_transform: adapter.transforms(given.experimental_transform, given.onError) } as never) as object;
  if (!(result instanceof Promise)) return halt.watch(result);
  // A wrapper of streamText may return its result in a promise.
  return halt.outcomeOf(result).then((it: unknown) => ("consumeStream" in Object(it) ? halt.watch(it as object) : it));
}

/** Returns an agent for one call. */
function agentOf(adapter: Adapter, settings: Settings): Record<"generate" | "stream", (call: Settings) => Promise<object>> {
  // The agent gives prepareCall all settings of a call, and uses those that it returns.
  const prepareCall = async (call: Settings): Promise<Settings> => {
    if (!settings.stopWhen) adapter.noteDefaultStop?.(call.stopWhen);
    return adapter.withSteps((await settings.prepareCall?.(call)) ?? call);
  };
  return new ToolLoopAgent({ ...adapter.withListeners(settings), prepareCall } as never) as never;
}
