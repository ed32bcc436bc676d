/** The recorded workflows of the adapter for the AI SDK. */

import { randomUUID } from "node:crypto";
import { generateText, hasToolCall, isLoopFinished, isStepCount, simulateReadableStream, tool, ToolLoopAgent } from "ai";
import { MockLanguageModelV4 } from "ai/test";
import { z } from "zod";
import { asStep, durable, idOf, inHandler, stepOf, taskOf } from "../src/ai-sdk/index.js";
import type { Worker } from "../src/index.js";
import { end, named, working } from "./recorded-calls.js";
import { exact, stepsFor } from "./recorded-exact.js";
import type { Witness } from "./recorded-workflows.js";

type Request = Parameters<MockLanguageModelV4["doGenerate"]>[0];

const usage = { inputTokens: { total: 3, noCache: 3, cacheRead: 0, cacheWrite: 0 }, outputTokens: { total: 2, text: 2, reasoning: 0 } };
const inputSchema = z.object({ order: z.string() });

/** Returns a model that calls one tool after the other, and then answers with all their results. */
function scripted(witness: Witness, ...tools: string[]): MockLanguageModelV4 {
  const answer = async ({ prompt }: Request) => {
    await witness("model");
    const results = prompt.flatMap((it) => (it.role === "tool" ? it.content : [])).flatMap((it) => (it.type === "tool-result" ? [it.output] : []));
    const toolName = tools[results.length];
    const call = toolName === undefined ? undefined : ({ type: "tool-call", toolCallId: toolName, toolName, input: '{"order":"tea"}' } as const);
    return { call, text: JSON.stringify(results), finishReason: { unified: call ? "tool-calls" : "stop", raw: undefined } as const };
  };
  return new MockLanguageModelV4({
    async doGenerate(request) {
      const { call, text, finishReason } = await answer(request);
      return { content: [call ?? { type: "text", text }], finishReason, usage, warnings: [] };
    },
    async doStream(request) {
      const { call, text, finishReason } = await answer(request);
      const parts = call ? [call] : ([{ type: "text-start", id: "0" }, { type: "text-delta", id: "0", delta: text }, { type: "text-end", id: "0" }] as const);
      return { stream: simulateReadableStream({ chunks: [...parts, { type: "finish", finishReason, usage } as const] }) };
    },
  });
}

export function registerAgents(worker: Worker, witness: Witness): void {
  const support = new ToolLoopAgent({
    model: scripted(witness, "find", "check", "ask", "pay"),
    tools: {
      find: tool({ inputSchema, execute: working(witness, "find", { cents: 4200 }) }),
      check: tool({ inputSchema, execute: (): Promise<string> => Promise.reject(new RangeError("no such card")) }),
      ask: inHandler(tool({ inputSchema, execute: (_, call) => taskOf(call).signal("approved") })),
      pay: asStep(tool({ inputSchema, needsApproval: working(witness, "approval", false), execute: working(witness, "once", "paid") }), { atMostOnce: true }),
    },
    stopWhen: [isStepCount(9), hasToolCall("other"), isLoopFinished()], // none of these is a step
  });
  worker.handle(named("agent"), async (_, task) => {
    const result = await durable(task, support).stream({ prompt: "Refund my tea." });
    return end(task, await result.text, (await result.totalUsage).totalTokens);
  });

  // A replay restores the tool's input, and leaves a shared cache alone.
  const cache = { hits: 0 };
  const add = tool({
    inputSchema: inputSchema.extend({ id: z.string().default(() => randomUUID()) }),
    contextSchema: z.custom<{ cache: typeof cache }>(),
    execute(input, { context }) {
      input.order = "green tea";
      context.cache.hits++;
      return input.id;
    },
  });
  worker.handle(named("agent-state"), async (_, task) => {
    cache.hits = 0;
    const isFirstRun = task.attempt === 1;
    const { steps } = await durable(task, generateText, { name: "shop", emit: false })({
      model: scripted(witness, "add"),
      prompt: "Buy tea.",
      tools: { add },
      toolsContext: { add: { cache } },
      prepareStep: () => ({ activeTools: isFirstRun ? ["add"] : [] }),
      stopWhen: working(witness, "stop", !isFirstRun),
    });
    const { input, output } = steps[0]!.staticToolResults[0]!;
    return end(task, steps.length, input.order, input.id === output, cache.hits);
  });
}

export function registerExactAgents(worker: Worker, witness: Witness): void {
  const { keyed, undo } = stepsFor(witness);
  const shop = new ToolLoopAgent({
    model: scripted(witness, "pay", "check", "ask"),
    tools: {
      pay: asStep(tool({ inputSchema, execute: (_, call) => keyed("pay")(stepOf(call)) }), { undo: (was, task) => undo(task, "pay")(was) }),
      check: tool({ inputSchema, execute: (): Promise<string> => Promise.reject(new RangeError("no such card")) }),
      ask: inHandler(tool({
        inputSchema,
        execute: async (_, call) => [await taskOf(call).step("mail", keyed("mail"), { id: idOf(call) }), await taskOf(call).signal("approved")],
      })),
    },
    stopWhen: isStepCount(9),
  });
  worker.handle(exact("agent-exact"), async (_, task) => {
    const result = await durable(task, shop).stream({ prompt: "Buy tea." });
    return end(task, await result.text, (await result.totalUsage).totalTokens);
  });

  worker.handle(exact("agent-exact-guests"), async (_, task) => {
    const seen = [];
    for (const guest of ["ada", "bob"]) {
      const find = asStep(tool({ inputSchema, execute: () => `the room of ${guest}` }), { atMostOnce: true });
      const generate = durable(task, generateText, { name: "host", emit: false });
      seen.push((await generate({ model: scripted(witness, "find"), prompt: "Greet.", tools: { find }, stopWhen: isStepCount(9) })).text);
    }
    return end(task, seen);
  });
}
