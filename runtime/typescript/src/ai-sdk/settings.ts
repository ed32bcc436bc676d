/** Replaces each setting of a call that would do I/O in handler code. */

import { PermanentFailure, type Task } from "../index.js";
import { providerFailure } from "./failures.js";
import { Ids } from "./ids.js";
import { durableModel } from "./model.js";
import type { Agent, AgentOptions } from "./options.js";
import { createDownload, type Download, type File, type Settings } from "./sdk.js";
import { durableTool } from "./tools.js";

const DEFAULT_RETRIES = 10;

export function durableSettings(task: Task, settings: Settings, options: AgentOptions): Settings {
  const { model, tools, prepareStep, maxRetries = DEFAULT_RETRIES, include = settings.experimental_include } = settings;
  if (include?.requestBody || include?.responseBody) {
    throw new PermanentFailure("the history keeps no bodies of requests or responses, because they repeat the prompt; remove them from 'include'");
  }
  const agent: Agent = { ...options, task, name: options.name ?? "agent", retries: Math.max(maxRetries, settings.streamRetries ?? 0) };
  const { next } = Ids.of(task);
  const prepare = async (step: unknown): Promise<Settings | undefined> => {
    const changes = await prepareStep?.(step);
    return changes?.model ? { ...changes, model: durableModel(agent, changes.model) } : changes;
  };
  return {
    ...settings,
    model: durableModel(agent, model),
    tools: tools && Object.fromEntries(Object.entries(tools).map(([name, tool]) => [name, durableTool(agent, name, tool)])),
    prepareStep: prepareStep && prepare,
    maxRetries: 0,
    streamRetries: undefined,
    experimental_download: durableDownload(agent, settings.experimental_download),
    _internal: { generateId: next, generateCallId: next, ...settings._internal },
  };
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
