import assert from "node:assert/strict";
import { test } from "node:test";
import { generateText, isStepCount, type ModelMessage, streamText, tool, ToolLoopAgent } from "ai";
import { z } from "zod";
import { asStep, durable, inHandler, taskOf } from "../../src/ai-sdk/index.js";
import { Cancelled, OutcomeUnknown, WrongVersion } from "../../src/index.js";
import { inputSchema, limit, resultOf, start, WAYS } from "./kit.js";
import { provider, resultsIn, type Script, turnOf } from "./provider.js";

/** Calls these tools side by side, and then answers with their results. */
const calling = (...names: string[]): Script => (request) => (turnOf(request) === 0 ? { calls: names.map((it) => [it, {}]) } : { text: resultsIn(request).join("|") });
const throwing = (thrown: unknown) => tool({ inputSchema, execute: (): string => { throw thrown; } });
const approve = inHandler(tool({ inputSchema, execute: (_, call) => taskOf(call).signal<string>("approved") }));

class Declined extends Error {
  override toString = (): string => "declined, in its own words";
}

for (const [way, run] of WAYS) {
  test(`${way} shows the model the results and failures that a plain run shows`, limit, async (t) => {
    const tools = {
      rich: tool({ inputSchema, execute: () => ({ at: new Date(5), bytes: Buffer.of(1), huge: 2 ** 60, none: undefined, nan: NaN }) }),
      ["long".repeat(25)]: tool({ inputSchema, execute: () => "named" }),
      nothing: tool({ inputSchema, execute: () => undefined }),
      "shaped tool": tool({ inputSchema, execute: () => new Date(7), toModelOutput: ({ output }) => ({ type: "text", value: `${output.getTime()} ms` }) }),
      yielding: tool({ inputSchema, async *execute() { yield* ["first", "last"]; } }),
      error: throwing(new RangeError("too far")),
      own: throwing(new Declined()),
      text: throwing("a text"),
      object: throwing({ code: 7 }),
    };
    const { model } = await provider(t, calling(...Object.keys(tools), "unknown"));
    const plain = await generateText({ model, tools, prompt: "plain", stopWhen: isStepCount(2) });
    const { task } = await start((_, it) => run(it, { model, tools }));
    assert.deepEqual((await task.result() as string).split("|").sort(), plain.text.split("|").sort());
    assert.match(String((await task.describe()).warnings), /^[^,]*lacks the class Declined[^;]*;[^;]*$/);
  });

  test(`${way} waits for a signal, a vote and a child while another tool runs once`, limit, async (t) => {
    const work = t.mock.fn(() => "worked");
    const vote = { question: "Pay?", voters: ["ada"], needed: 1, within: "9d" } as const;
    const tools = {
      approve,
      work: tool({ inputSchema, execute: work }),
      vote: inHandler(tool({ inputSchema, execute: async (_, call) => (await taskOf(call).vote("pay", vote)).status })),
      child: inHandler(tool({ inputSchema, execute: (_, call) => taskOf(call).child("helper", "helper", null) })),
    };
    const { model, requests } = await provider(t, calling(...Object.keys(tools)));
    const { kit, task } = await start((_, it) => run(it, { model, tools }));
    kit.worker.handle("helper", () => "helped");
    await kit.runFor("3d");
    assert.deepEqual([requests.length, work.mock.callCount()], [1, 1]);
    await kit.vote(`${task.id}:pay`, "ada", true);
    await task.signal("approved", "yes");
    assert.equal(await task.result(), "yes|worked|approved|helped");
    assert.deepEqual([requests.length, work.mock.callCount()], [2, 1]);
  });

  test(`${way} throws a cancel, also in its last turn`, limit, async (t) => {
    const { model, requests } = await provider(t, calling("approve", "work"));
    const tools = { approve, work: tool({ inputSchema, execute: () => "worked" }) };
    const ends: unknown[] = [];
    const { kit, task } = await start(async (_, it) => {
      const end = await run(it, { model, tools, turns: 1 }).catch((error: unknown) => error);
      await it.uncancellable(() => it.step("clean-up", () => ends.push(end)));
    });
    await kit.runUntilIdle();
    await task.cancel();
    await kit.runUntilIdle();
    assert.deepEqual([ends.map((it) => it instanceof Cancelled), requests.length], [[true], 1]);
  });

  test(`${way} keeps a wrong version from the model`, limit, async (t) => {
    const { model, requests } = await provider(t, calling("old"));
    const tools = { old: inHandler(throwing(new Error("wrapped", { cause: new WrongVersion("too old") }))) };
    assert.equal(await resultOf((_, task) => run(task, { model, tools }).catch((it: Error) => it.message)), "wrapped");
    assert.equal(requests.length, 1);
  });

  test(`${way} throws an unknown outcome, and keeps it from the model`, limit, async (t) => {
    const hang = (): Promise<string> => new Promise(() => undefined);
    const once = { timeout: 20, atMostOnce: true };
    const tools = {
      step: asStep(tool({ inputSchema, execute: hang }), once),
      handler: inHandler(tool({ inputSchema, execute: async (_, call) => taskOf(call).step("pay", hang, once) })),
      wrapped: throwing(new Error("wrapped", { cause: new OutcomeUnknown("no answer") })),
    };
    for (const name of Object.keys(tools)) {
      const { model, requests } = await provider(t, calling(name));
      const thrown = await resultOf((_, task) => run(task, { model, tools }).catch((it: Error) => it.name));
      assert.deepEqual([name, thrown, requests.length], [name, "OutcomeUnknown", 1]);
    }
  });

  test(`${way} takes the results that only a plain run could keep whole`, limit, async (t) => {
    const cycle = { format: () => "formatted", self: {} };
    cycle.self = cycle;
    const tools = {
      method: tool({ inputSchema, execute: () => ({ at: new Date(5), refresh: () => 1, list: [() => 1, Symbol()], error: new Error(), later: Promise.resolve() }) }),
      json: tool({ inputSchema, execute: () => ({ secret: 1, toJSON: () => ({ shown: 2 }) }) }),
      checked: asStep(tool({ inputSchema, execute: () => ({ paid: true, refresh: () => 1 }) }), { result: z.object({ paid: z.boolean() }) }),
      shaped: tool({ inputSchema, execute: () => cycle, toModelOutput: ({ output }) => ({ type: "text", value: output.format() }) }),
    };
    const { model } = await provider(t, calling(...Object.keys(tools)));
    const plain = await generateText({ model, tools, prompt: "plain", stopWhen: isStepCount(2) });
    const { task } = await start((_, it) => run(it, { model, tools }));
    assert.equal(await task.result(), plain.text);
    assert.match(JSON.stringify((await task.describe()).warnings), /ResultWithoutMethods/);
  });
}

test("a tool's step takes options", limit, async (t) => {
  let tries = 0;
  const flaky = asStep(tool({ inputSchema, execute: async () => (++tries < 3 ? Promise.reject(new Error("down")) : "up") }), { retries: 2 });
  const slow = asStep(tool({ inputSchema, execute: () => new Promise<string>(() => undefined) }), { timeout: 20 });
  const { model } = await provider(t, calling("flaky", "slow"));
  assert.match(String(await resultOf((_, task) => WAYS[0]![1](task, { model, tools: { flaky, slow } }))), /^up\|.*TimedOut/);
});

test("the unknown outcome of an approved tool reaches the handler", limit, async (t) => {
  const pay = asStep(tool({ inputSchema, execute: () => new Promise<string>(() => undefined) }), { timeout: 20, atMostOnce: true });
  const { model, requests } = await provider(t, calling("pay"));
  const messages: ModelMessage[] = [
    { role: "assistant", content: [{ type: "tool-call", toolCallId: "c", toolName: "pay", input: {} }, { type: "tool-approval-request", toolCallId: "c", approvalId: "a" }] },
    { role: "tool", content: [{ type: "tool-approval-response", approvalId: "a", approved: true }] },
  ];
  const settings = { model, tools: { pay }, messages };
  const isUnknown = (it: unknown): boolean => it instanceof OutcomeUnknown;
  assert.equal(await resultOf((_, task) => durable(task, generateText)(settings).catch(isUnknown)), true);
  assert.equal(await resultOf((_, task) => Promise.resolve(durable(task, streamText)(settings).text).catch(isUnknown)), true);
  assert.equal(requests.length, 0);
});

test("a tool that waits inside its step fails the task", limit, async (t) => {
  const { model, requests } = await provider(t, calling("approve"));
  await assert.rejects(resultOf((_, task) => WAYS[0]![1](task, { model, tools: { approve: asStep(approve, {}) } })), /uses its task/);
  assert.equal(requests.length, 1);
});

test("one agent serves many tasks, side by side and inside its own tool", limit, async (t) => {
  const { model, requests } = await provider(t, (request) => {
    const word = request.messages[0]!.content;
    const next = word.length < 3 ? "ask" : "echo";
    return turnOf(request) === 0 ? { calls: [[next, { word: `${word}x` }], [next, { word: `${word}y` }]] } : { text: resultsIn(request).join() };
  });
  const schema = z.object({ word: z.string() });
  const tools = {
    echo: tool({ inputSchema: schema, execute: ({ word }) => word }),
    ask: inHandler(tool({ inputSchema: schema, execute: async ({ word }, call): Promise<string> => (await durable(taskOf(call), agent).stream({ prompt: word })).text })),
  };
  const agent = new ToolLoopAgent({ model, tools });
  const answerTo = (word: string): string => ["xx", "xy", "yx", "yy"].map((it) => word + it).join();
  await Promise.all(["1", "2"].map(async (id) => {
    const words = [`${id}a`, `${id}b`];
    const { task } = await start((_, it) => Promise.all(words.map(async (prompt) => (await durable(it, agent).generate({ prompt })).text)));
    assert.deepEqual(await task.result(), words.map(answerTo));
    assert.equal((await task.describe()).warnings, undefined);
  }));
  assert.equal(requests.length, 24);
});

test("a tool with atMostOnce fails its task before it runs outside such a step", limit, async (t) => {
  const { model } = await provider(t, calling("pay"));
  const charge = t.mock.fn(() => "paid");
  const pay = asStep(tool({ inputSchema, execute: charge }), { atMostOnce: true });
  const execute: typeof pay.execute = (input, call) => pay.execute(input, { ...call });
  const inner = async (): Promise<string> => (await new ToolLoopAgent({ model, tools: { pay } }).generate({ prompt: "go" })).text;
  for (const outer of [tool({ inputSchema, execute }), tool({ inputSchema, execute: inner }), inHandler(pay)]) {
    await assert.rejects(resultOf((_, task) => WAYS[0]![1](task, { model, tools: { pay: outer } })), /atMostOnce.*durable/);
  }
  await assert.rejects(resultOf(inner), /atMostOnce.*durable/);
  assert.equal(charge.mock.callCount(), 0);
  assert.equal(await resultOf((_, task) => WAYS[0]![1](task, { model, tools: { pay: { ...pay, execute } } })), "paid");
  assert.equal(await inner(), "paid");
});
