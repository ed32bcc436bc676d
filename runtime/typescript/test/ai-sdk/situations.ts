/** Ordinary agents, after the ideas in the SDK's guides. Each runs with and without the mesh. */
import { randomUUID } from "node:crypto";
import { createMCPClient, type MCPTransport } from "@ai-sdk/mcp";
import { APICallError, embed, generateText, hasToolCall, isStepCount, type ModelMessage, NoObjectGeneratedError, Output, streamText, tool, ToolLoopAgent, type ToolSet, wrapLanguageModel } from "ai";
import { z } from "zod";
import { durable, idOf, inHandler, stepOf } from "../../src/ai-sdk/index.js";
import type { TaskContext } from "../../src/index.js";
import { openaiAt, type Reply, type Request, resultsIn, turnOf } from "./provider.js";

type Settings = ConstructorParameters<typeof ToolLoopAgent<never, ToolSet>>[0];

interface Answer {
  readonly text: string;
  readonly content: readonly { readonly type: string; readonly approvalId?: string }[];
  readonly messages: ModelMessage[];
  output(): Promise<unknown>;
}

export class Blocked extends Error {}

/** Returns a prompt that tells `followPlan` its replies. */
export const plan = (...replies: Reply[]): string => JSON.stringify(replies);
export const calls = (...names: string[]): Reply => ({ calls: names.map((name, at) => [name, { item: `item ${at}` }]) });

/** Gives the replies in the latest prompt, and then the results of the tools. */
export function followPlan(request: Request): Reply {
  if ("input" in request) return { body: { data: [{ embedding: [1, 0] }] } };
  const messages = request.messages.slice(request.messages.findLastIndex((it) => it.role === "user"));
  return (JSON.parse(messages[0]!.content) as Reply[])[turnOf({ ...request, messages })] ?? { text: `got ${resultsIn(request).join()}` };
}

const inputSchema = z.object({ item: z.string() });

/** The surroundings of one situation. Without a task, it uses the bare SDK. */
export class World {
  readonly model;
  readonly pay: ToolSet[string] = tool({ inputSchema, execute: ({ item }, call) => this.effect(`pay ${item}`, this.task && stepOf(call).idempotencyKey).then(() => ({ paid: item })) });

  /** @param way chooses among generateText, streamText, and an agent's generate and stream */
  constructor(readonly url: string, private readonly way: number, private readonly label: string, readonly task?: TaskContext) {
    this.model = openaiAt(url).chat("scripted");
  }

  async ask(prompt: string | ModelMessage[], given: Partial<Settings> = {}): Promise<Answer> {
    const adapt = <T extends Parameters<typeof durable>[1]>(it: T): T => (this.task ? durable(this.task, it) : it);
    const settings = { model: this.model, stopWhen: isStepCount(9), onError: () => undefined, ...given };
    const agent = adapt(new ToolLoopAgent(settings as { model: Settings["model"] }));
    const call = { ...(settings as { model: Settings["model"] }), prompt };
    const result = await [() => adapt(generateText)(call), () => adapt(streamText)(call), () => agent.generate({ prompt }), () => agent.stream({ prompt })][this.way]!();
    if ("fullStream" in result) for await (const part of result.fullStream) if (part.type === "error") throw part.error;
    return { text: await result.text, content: await result.content, messages: await result.responseMessages, output: async (): Promise<unknown> => result.output };
  }

  async text(...args: Parameters<World["ask"]>): Promise<string> {
    return (await this.ask(...args)).text;
  }

  async effect(effect: string, key: string = randomUUID()): Promise<void> {
    await (await fetch(this.url, { method: "POST", body: JSON.stringify({ effect: `${this.label} ${effect}`, key }) })).text();
  }

  /** Has an effect in a step, and returns the value of the first run. */
  step<T>(name: string, value: T, id = this.label): Promise<T> {
    const work = (step?: { idempotencyKey: string }): Promise<T> => this.effect(name, step?.idempotencyKey).then(() => value);
    return this.task?.step(name, work, { id }) ?? work();
  }

  async wait(): Promise<void> {
    await this.task?.sleep(1);
  }
}

const server: MCPTransport = {
  start: () => Promise.resolve(),
  close: () => Promise.resolve(),
  async send(message) {
    if (!("method" in message && "id" in message)) return;
    const results: Record<string, Record<string, unknown>> = {
      initialize: { protocolVersion: message.params?.protocolVersion, capabilities: { tools: {} }, serverInfo: { name: "shop", version: "1" } },
      "tools/list": { tools: [{ name: "stock", inputSchema: z.toJSONSchema(inputSchema) }] },
      "tools/call": { content: [{ type: "text", text: JSON.stringify(message.params?.arguments) }] },
    };
    setImmediate(() => server.onmessage?.({ jsonrpc: "2.0", id: message.id, result: results[message.method]! }));
  },
};
const mcp = await createMCPClient({ transport: server });
const mcpTools = (await mcp.tools()) as Settings["tools"];

async function approve(world: World, more: object): Promise<unknown> {
  const settings = { tools: { pay: world.pay, tip: world.pay }, toolApproval: { pay: "user-approval", tip: "approved" } as const, ...more };
  const question: ModelMessage = { role: "user", content: plan(calls("pay", "pay", "tip")) };
  const first = await world.ask([question], settings);
  const mailed = await world.step("mail", first.content.flatMap((it) => (it.type === "tool-approval-request" ? [it.approvalId!] : [])));
  await world.wait();
  const content = mailed.slice(0, 2).map((approvalId, at) => ({ type: "tool-approval-response" as const, approvalId, approved: at === 1 }));
  return world.text([question, ...first.messages, { role: "tool", content }], settings);
}

export const SITUATIONS: Record<string, (world: World) => Promise<unknown>> = {
  "parallel tools"(world) {
    const fail = tool({ inputSchema, execute: (): string => { throw new RangeError("sold out"); } });
    const track = tool({ inputSchema, async *execute() { yield* ["looking", "found"]; } });
    return world.text(plan(calls("pay", "fail", "pay", "missing"), calls("track")), { tools: { pay: world.pay, fail, track } });
  },
  "parallel agents": (world) => Promise.all([plan(calls("pay")), plan(calls("pay", "pay"))].map((it) => world.text(it, { tools: { pay: world.pay } }))),
  async "structured output"(world) {
    const read = async (text: string) => (await world.ask(plan({ text }), { output: Output.object({ schema: inputSchema }) as never })).output();
    return [await read("{}").catch((it) => NoObjectGeneratedError.isInstance(it)), await read('{ "item": "lamp" }')];
  },
  async "a hand-off"(world) {
    const tools = { transfer: tool({ inputSchema, execute: () => "billing" }) };
    const question: ModelMessage = { role: "user", content: plan(calls("transfer"), calls("pay")) };
    const { messages } = await world.ask([question], { tools, stopWhen: hasToolCall("transfer") });
    return world.text([question, ...messages], { instructions: "You bill.", tools: { pay: world.pay } });
  },
  "agents as tools"(world) {
    const delegate = inHandler(tool({ inputSchema, execute: () => world.text(plan(calls("pay")), { tools: { pay: world.pay } }) }));
    return world.text(plan(calls("delegate", "delegate")), { tools: { delegate } });
  },
  async "a tool with state and a budget"(world) {
    const cart: string[] = [];
    let turns = 0;
    const add = inHandler(tool({ inputSchema, execute: async ({ item }, call) => cart.push(await world.step("reserve", item, idOf(call))) }));
    await world.ask(plan(calls("add"), calls("add"), calls("add")), { tools: { add }, stopWhen: () => ++turns === 2 });
    return [cart, turns];
  },
  async "chat memory"(world) {
    const { messages } = await world.ask(plan(calls("pay")), { tools: { pay: world.pay } });
    const saved = await world.step("save", messages);
    await world.wait();
    return world.text([...saved, { role: "user", content: plan() }]);
  },
  "a retriever with a cache"(world) {
    const cache = new Map<string, number[]>();
    const find = async (value: string) => cache.get(value) ?? cache.set(value, (await embed({ model: openaiAt(world.url).embedding("small"), value })).embedding).get(value);
    const model = wrapLanguageModel({ model: world.model, middleware: {
      transformParams: async ({ params }) => ({ ...params, prompt: [{ role: "system", content: String(await find("topic")) }, ...params.prompt] }),
    } });
    return world.text(plan(calls("find")), { model, tools: { find: tool({ inputSchema, execute: ({ item }) => find(item) }) } });
  },
  "a guardrail"(world) {
    const model = wrapLanguageModel({ model: world.model, middleware: { transformParams: () => Promise.reject(new Blocked("rude")) } });
    return world.text(plan(), { model }).catch((it) => [it instanceof Blocked, String(it)]);
  },
  "a fallback"(world) {
    return world.text(plan({ status: 400, text: "too long", headers: { "x-request-id": "7" } })).catch(async (it) =>
      APICallError.isInstance(it) && [String(it), it.statusCode, it.isRetryable, it.data, it.responseBody, it.responseHeaders?.["x-request-id"], await world.text(plan())]);
  },
  "an approval by a person": (world) => approve(world, {}),
  "a signed approval": (world) => approve(world, { experimental_toolApprovalSecret: "the secret" }),
  "a policy that waits"(world) {
    let budget = 1;
    return world.text(plan(calls("pay", "pay")), { tools: { pay: world.pay }, toolApproval: () => world.wait().then(() => (budget-- > 0 ? "approved" : "denied")) });
  },
  "a repair"(world) {
    return world.text(plan({ calls: [["pay", {}]] }), {
      tools: { pay: world.pay },
      experimental_repairToolCall: async ({ toolCall }) => ({ ...toolCall, input: await world.text(plan({ text: '{"item":"mended"}' })) }),
    });
  },
  "a change of model"(world) {
    const later = { model: openaiAt(world.url).chat("larger"), activeTools: [] };
    return world.text(plan(calls("pay")), { tools: { pay: world.pay }, prepareStep: ({ stepNumber, model }) => (stepNumber > 0 ? later : { model }) });
  },
  "an MCP server": (world) => world.text(plan(calls("stock", "stock")), { tools: mcpTools }),
  files(world) {
    const scan = tool({ inputSchema, execute: () => Buffer.of(0, 255), toModelOutput: ({ output }) => ({ type: "text", value: output.toString("hex") }) });
    const file = { type: "file", mediaType: "application/pdf", data: new URL(`${world.url}/a.pdf`) } as const;
    return world.text([{ role: "user", content: [file] }, { role: "user", content: plan(calls("scan")) }], {
      tools: { scan },
      experimental_download: async (all) => all.map(() => ({ data: Uint8Array.of(1, 2, 3), mediaType: "application/pdf" })),
    });
  },
};

/** Groups of situations with their ways. The members of a group run side by side. */
export interface Program {
  readonly url: string;
  readonly groups: readonly (readonly (readonly [situation: string, way: number])[])[];
}

export async function play({ url, groups }: Program, task?: TaskContext): Promise<unknown[]> {
  const results = [];
  for (const [at, group] of groups.entries()) results.push(await Promise.all(group.map(([name, way], place) => SITUATIONS[name]!(new World(url, way, `${at}.${place}`, task)))));
  return results;
}
