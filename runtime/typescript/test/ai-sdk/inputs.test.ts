/** A replay gives each call of a tool its own input and its own step, whatever the schema says by then. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { generateText, isStepCount, type ModelMessage, tool, type ToolCallRepairFunction, type ToolSet } from "ai";
import { Decimal } from "decimal.js";
import { z } from "zod";
import { durable, inHandler, taskOf } from "../../src/ai-sdk/index.js";
import type { ContextHandler } from "../../src/index.js";
import { inputSchema, limit, start, WAYS } from "./kit.js";
import { provider, type Reply, resultsIn, type Script, turnOf } from "./provider.js";

const approve = inHandler(tool({ inputSchema, execute: (_, call) => taskOf(call).signal<string>("approved") }));
const turns = (...calls: Reply["calls"][]): Script => (request) => ({ calls: calls[turnOf(request)], text: resultsIn(request).join("|") });
const REFUNDS = [["refund", { cents: 500 }], ["refund", { cents: 50 }]] as const;
const WAIT = ["approve", {}] as const;
const chat = { prompt: "the prompt", stopWhen: isStepCount(9) };

/** A tool whose limit changes while its task waits. */
class Refunds {
  readonly paid: number[] = [];
  constructor(public maxCents: number) {}

  readonly tool = tool({
    inputSchema: z.object({ cents: z.number().refine((it) => it <= this.maxCents, "too much") }),
    execute: ({ cents }) => (this.paid.push(cents), `paid ${cents}`),
  });
}

async function resultAfter(change: () => unknown, handler: ContextHandler): Promise<unknown> {
  const { kit, task } = await start(handler);
  await kit.runUntilIdle();
  change();
  await task.signal("approved", "yes");
  const result = await task.result();
  assert.equal((await task.describe()).warnings, undefined);
  return result;
}

for (const [way, run] of WAYS) {
  for (const maxCents of [1000, 10]) {
    test(`${way} keeps its verdicts when a schema's limit goes from 100 to ${maxCents}`, limit, async (t) => {
      const refunds = new Refunds(100);
      const { model } = await provider(t, turns([...REFUNDS, WAIT]));
      const tools = { refund: refunds.tool, approve: tool({ inputSchema, execute: () => "yes" }) };
      const plain = await generateText({ ...chat, model, tools });
      refunds.paid.length = 0;
      const text = await resultAfter(() => (refunds.maxCents = maxCents), (_, task) => run(task, { model, tools: { ...tools, approve } }));
      assert.deepEqual([text, refunds.paid], [plain.text, [50]]);
    });
  }
}

test("a new tool does not run for an old call", limit, async (t) => {
  const refunds = new Refunds(1000);
  const { model } = await provider(t, turns([...REFUNDS, WAIT]));
  const tools: ToolSet = { approve };
  await resultAfter(() => (tools.refund = refunds.tool), (_, task) => WAYS[0]![1](task, { model, tools }));
  assert.deepEqual(refunds.paid, []);
});

test("a denied call stays denied", limit, async (t) => {
  const refunds = new Refunds(1000);
  const { model } = await provider(t, turns([...REFUNDS, WAIT]));
  let deniedCents = 500;
  const toolApproval = { refund: ({ cents }: { cents: number }) => (cents === deniedCents ? "denied" : undefined) } as const;
  const text = await resultAfter(() => (deniedCents = 0), async (_, task) =>
    (await durable(task, generateText)({ ...chat, model, tools: { refund: refunds.tool, approve }, toolApproval })).text);
  assert.deepEqual([text, refunds.paid], ["Tool call execution denied.|paid 50|yes", [50]]);
});

test("generated defaults and refinements stay, and objects of classes arrive whole", limit, async (t) => {
  const { model } = await provider(t, turns([["book", { price: "1.5" }], ["book", { price: "1.5" }]], [WAIT]));
  const seen: string[] = [];
  let isOpen = true;
  const schema = z.object({ id: z.string().default(randomUUID), price: z.string().refine(() => isOpen).transform((it) => new Decimal(it)) });
  const book = tool({ inputSchema: schema, execute: ({ id, price }) => seen.push(`${id} ${price.plus(1).toString()}`) });
  const experimental_refineToolInput = { book: (it: z.infer<typeof schema>) => ({ ...it, id: it.id + randomUUID() }) };
  const ids = await resultAfter(() => (isOpen = false), async (_, task) => {
    const { steps } = await durable(task, generateText)({ ...chat, model, tools: { book, approve }, experimental_refineToolInput });
    return steps[0]!.toolCalls.map((it) => `${(it.input as { id: string }).id} 2.5`);
  });
  assert.deepEqual([ids, new Set(seen).size], [seen, 2]);
});

test("a tool does not run without the objects that its schema no longer creates", limit, async (t) => {
  const { model, requests } = await provider(t, turns([["book", { price: "1.5" }]]));
  let parses = 0;
  const execute = t.mock.fn(() => "booked");
  const book = tool({ inputSchema: z.object({ price: z.string().refine(() => ++parses === 1).transform((it) => new Decimal(it)) }), execute });
  const { task } = await start((_, it) => WAYS[0]![1](it, { model, tools: { book } }).catch((error: Error) => error.message));
  assert.match(String(await task.result()), /create them in 'execute'/);
  assert.deepEqual([execute.mock.callCount(), requests.length], [0, 1]);
});

test("a repaired input keeps its verdict", limit, async (t) => {
  const refunds = new Refunds(100);
  const { model } = await provider(t, turns([REFUNDS[0], WAIT]));
  const repairToolCall: ToolCallRepairFunction<ToolSet> = async ({ toolCall, tools }) => {
    assert.equal(tools.refund, refunds.tool);
    return { ...toolCall, input: '{"cents":99}' };
  };
  const text = await resultAfter(() => (refunds.maxCents = 10), async (_, task) =>
    (await durable(task, generateText)({ ...chat, model, tools: { refund: refunds.tool, approve }, repairToolCall })).text);
  assert.deepEqual([text, refunds.paid], ["paid 99|yes", [99]]);
});

test("an approved call keeps the verdict of its second check", limit, async (t) => {
  const refunds = new Refunds(1000);
  const { model } = await provider(t, turns(REFUNDS, [WAIT]));
  const text = await resultAfter(() => (refunds.maxCents = 1000), async (_, task) => {
    const settings = { model, tools: { refund: refunds.tool, approve }, stopWhen: chat.stopWhen, toolApproval: { refund: "user-approval" } } as const;
    const messages: ModelMessage[] = [{ role: "user", content: "go" }];
    const asked = await durable(task, generateText)({ ...settings, messages });
    await task.step("tighten", () => (refunds.maxCents = 100));
    const content = asked.content.flatMap((it) => (it.type === "tool-approval-request" ? [{ type: "tool-approval-response", approvalId: it.approvalId, approved: true } as const] : []));
    return (await durable(task, generateText)({ ...settings, messages: [...messages, ...asked.responseMessages, { role: "tool", content }] })).text;
  });
  assert.match(String(text), /too much/);
  assert.deepEqual(refunds.paid, [50]);
});
