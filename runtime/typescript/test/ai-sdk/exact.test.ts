import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { generateText, isStepCount, tool } from "ai";
import { durable, inHandler, stepOf, taskOf } from "../../src/ai-sdk/index.js";
import { inputSchema, limit, start, WAYS } from "./kit.js";
import { provider, resultsIn, type Script, turnOf } from "./provider.js";

const script: Script = (it) => (turnOf(it) < 2 ? { calls: [["pay", {}], ["pay", {}], ["wait", {}]] } : { text: resultsIn(it).join() });
const wait = inHandler(tool({ inputSchema, execute: (_, call) => taskOf(call).sleep("1d").then(() => "over") }));

for (const [name, way] of WAYS) {
  test(`${name} runs twice in an exact kind, and each call of a tool has a key of its own`, limit, async (t) => {
    const { model, requests } = await provider(t, script);
    const keys: string[] = [];
    const tools = { wait, pay: tool({ inputSchema, execute: (_, call) => keys.push(stepOf(call).idempotencyKey) }) };
    const { task } = await start(async (_, it) => [await way(it, { model, tools }), await way(it, { model, tools })], { exact: true });
    assert.deepEqual(await task.result(), ["1,2,over,3,4,over", "5,6,over,7,8,over"]);
    assert.deepEqual([new Set(keys).size, requests.length, (await task.describe()).warnings], [8, 6, undefined]);
  });
}

test("callbacks repeat their steps in an exact kind, and nothing watches a context", limit, async (t) => {
  const { model } = await provider(t, script);
  const { task } = await start(async (_, it) => (await durable(it, generateText)({
    model, prompt: "go", stopWhen: isStepCount(9), runtimeContext: { asked: 0 },
    tools: { wait, pay: tool({ inputSchema, execute: () => "paid" }) },
    prepareStep: () => ({}),
    experimental_refineToolInput: { pay: (input) => input },
    toolApproval: ({ runtimeContext }) => it.sleep(Math.sign(++runtimeContext.asked)).then(() => "approved" as const),
  })).text, { exact: true });
  assert.deepEqual([await task.result(), (await task.describe()).warnings], ["paid,paid,over,paid,paid,over", undefined]);
});

for (const [name, way] of WAYS) {
  test(`a cancel aborts a tool of ${name} in an exact kind, and undoes the work of another`, limit, async (t) => {
    const { model, requests } = await provider(t, (it) => ({ calls: [[turnOf(it) === 0 ? "book" : "search", {}]] }));
    const released: unknown[] = [];
    const book = inHandler(tool({
      inputSchema,
      execute: (_, call) => taskOf(call).step("book", () => "seat", { undo: (was) => taskOf(call).step("release", () => released.push(was.result)) }),
    }));
    const search = tool({ inputSchema, execute: (_, call): Promise<unknown> => Promise.all([task.cancel(), setTimeout(60_000, 0, { signal: call.abortSignal })]) });
    const { task } = await start((_, it) => way(it, { model, tools: { book, search } }), { exact: true });
    await assert.rejects(task.result(), /cancelled/);
    assert.deepEqual([released, requests.length], [["seat"], 2]);
  });
}
