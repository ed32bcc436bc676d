/** Replaces each setting of a call that would do I/O in handler code. */

import type { TaskContext } from "../../index.js";
import type { Halt } from "../halts.js";
import { type AgentOptions, checkInclude, retriesOf } from "../options.js";
import { createDownload, type Download, type File, type Repair, type Settings } from "../sdk.js";
import type { Agent } from "./agent.js";
import { Calls } from "./calls.js";
import { approvalsOf, decision, stopOf } from "./decisions.js";
import { providerFailure } from "./failures.js";
import { MemoryGuesses } from "./guesses.js";
import { Ids } from "./ids.js";
import { durableModel } from "./model.js";
import { durableTool } from "./tools.js";

type WithInternals = Settings & { readonly _internal?: object };

export function durableSettings(task: TaskContext, halt: Halt, settings: WithInternals, options: AgentOptions): WithInternals {
  const { model, tools, prepareStep } = settings;
  checkInclude(settings);
  const name = options.name ?? "agent";
  const calls = new Calls(task, name, tools ?? {});
  const observer = new MemoryGuesses(task, halt);
  const agent: Agent = { ...options, task, name, calls, halt, observer, retries: retriesOf(settings) };
  agent.observer.noteContexts(settings);
  const { next } = Ids.of(task);
  const prepare = async (step: unknown): Promise<Settings | undefined> => {
    const changes = await prepareStep?.(step);
    // These two decide which stored calls count. The other changes only shape a request, and may not be storable.
    const choices = await task.step(`${name}.prepare`, () => ({ activeTools: changes?.activeTools, toolChoice: changes?.toolChoice }));
    return { ...changes, activeTools: choices.activeTools, toolChoice: choices.toolChoice, model: changes?.model ? durableModel(agent, changes.model) : undefined };
  };
  const { experimental_refineToolInput: refiners, repairToolCall = settings.experimental_repairToolCall } = settings;
  const ask = repairToolCall && decision(agent, "repairToolCall", repairToolCall, ({ toolCall }) => calls.stepOf("repair", toolCall.toolName, toolCall));
  // A repair may use the tools and their schemas in a call of its own, so it gets the originals.
  const repair: Repair | undefined = ask && halt.guard((failure) => ask({ ...failure, tools: mapValues(failure.tools, (key, tool) => tools?.[key] ?? tool) }));
  return {
    ...settings,
    model: durableModel(agent, model),
    tools: tools && mapValues(tools, (key, tool) => durableTool(agent, key, tool)),
    experimental_refineToolInput: refiners && mapValues(refiners, (key, refine) => refine && calls.refinerOf(key, refine)),
    repairToolCall: repair,
    experimental_repairToolCall: repair,
    toolApproval: approvalsOf(agent, settings.toolApproval),
    stopWhen: stopOf(agent, settings.stopWhen),
    prepareStep: prepareStep && prepare,
    maxRetries: 0,
    streamRetries: undefined,
    experimental_download: durableDownload(agent, settings.experimental_download),
    _internal: { generateId: next, generateCallId: next, ...settings._internal },
  };
}

function mapValues<T>(record: Readonly<Record<string, T>>, change: (key: string, value: T) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(key, value)]));
}

/** Loads each file once, although the SDK asks for the files of the prompt in each turn. */
function durableDownload({ task, name, retries, backoff, timeout }: Agent, own: Download | undefined): Download {
  const files = new Map<string, Promise<File | null>>();
  const load = async (url: URL, isUrlSupportedByModel: boolean): Promise<File | null> => {
    const work = async (abortSignal: AbortSignal): Promise<File | null | undefined> =>
      own ? (await own([{ url, isUrlSupportedByModel, abortSignal }]))[0] : createDownload()({ url, abortSignal });
    const stored = await task.step(`${name}.download`, async ({ signal }) => {
      const file = await work(signal).catch((error: unknown) => Promise.reject(providerFailure(error)));
      return file ? { base64: Buffer.from(file.data).toString("base64"), mediaType: file.mediaType } : null;
    }, { retries, backoff, timeout, finalFailure: true });
    return stored && { data: Buffer.from(stored.base64, "base64"), mediaType: stored.mediaType };
  };
  return (requests) =>
    Promise.all(requests.map(async ({ url, isUrlSupportedByModel }) => {
      if (isUrlSupportedByModel && !own) return null;
      const key = `${isUrlSupportedByModel} ${url.href}`;
      const file = files.get(key) ?? load(url, isUrlSupportedByModel);
      files.set(key, file);
      return file;
    }));
}
