/** What the tests of agents share. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import type { TestContext } from "node:test";
import { generateText, isStepCount, type LanguageModel, streamText, ToolLoopAgent, type ToolSet } from "ai";
import { z } from "zod";
import { type AgentOptions, durable } from "../../src/ai-sdk/index.js";
import { type ContextHandler, kind, type KindOptions, type StreamEvent, type Task, type TaskHandle, withdraws } from "../../src/index.js";
import { WorkflowKit } from "../../src/testing/index.js";
import { PATIENCE_MILLIS } from "../timing.js";

export const limit = { timeout: PATIENCE_MILLIS };
export const inputSchema = z.object({});

type Way = (task: Task, settings: { model: LanguageModel; tools?: ToolSet; maxRetries?: number; turns?: number }, options?: AgentOptions) => Promise<string>;

const prompt = "the prompt";

/** The ways to run an agent. Each returns its last text. */
export const WAYS = Object.entries<Way>({
  generateText: async (task, { turns = 9, ...it }, options) => (await durable(task, generateText, options)({ ...it, prompt, stopWhen: isStepCount(turns) })).text,
  streamText: async (task, { turns = 9, ...it }, options) => durable(task, streamText, options)({ ...it, prompt, stopWhen: isStepCount(turns) }).text,
  "agent.generate": async (task, { turns = 9, ...it }, options) => (await durable(task, new ToolLoopAgent({ ...it, stopWhen: isStepCount(turns) }), options).generate({ prompt })).text,
  "agent.stream": async (task, { turns = 9, ...it }, options) => (await durable(task, new ToolLoopAgent({ ...it, stopWhen: isStepCount(turns) }), options).stream({ prompt })).text,
});

/** Starts a task in a kit that replays its handler after every step. */
export async function start(handler: ContextHandler, options?: KindOptions<unknown, unknown>): Promise<{ kit: WorkflowKit; task: TaskHandle<unknown> }> {
  const kit = new WorkflowKit({ replayEveryStep: true });
  const chat = kind("chat", options);
  kit.worker.handle(chat, handler);
  return { kit, task: await kit.client.start(chat, null) };
}

export async function resultOf(handler: ContextHandler, options?: KindOptions<unknown, unknown>): Promise<unknown> {
  return (await start(handler, options)).task.result();
}

/** Returns the text that a reader is left with. */
export async function textOf(task: TaskHandle<unknown>): Promise<string> {
  let shown: StreamEvent[] = [];
  for await (const event of task.stream()) shown = [...shown.filter((it) => !withdraws(event, it)), event];
  return shown.map((it) => (it.type === "chunk" ? it.text : "")).join("");
}

/** Starts a worker, and returns what replaces it with a new one. `afterDeath` runs in between. */
export function killable(t: TestContext, file: string, ...args: string[]): (afterDeath?: () => Promise<void>) => Promise<void> {
  const start = (): ChildProcess => fork(new URL(file, import.meta.url), args, { execArgv: [] });
  let worker = start();
  t.after(() => worker.kill("SIGKILL"));
  return async (afterDeath) => {
    const killed = worker;
    killed.kill("SIGKILL");
    await once(killed, "exit");
    await afterDeath?.();
    if (worker === killed) worker = start();
  };
}
