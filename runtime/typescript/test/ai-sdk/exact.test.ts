import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { inspect } from "node:util";
import { APICallError, createGateway, generateText, isStepCount, LoadAPIKeyError, RetryError, streamText, tool, ToolLoopAgent, wrapLanguageModel } from "ai";
import { asStep, durable, inHandler, stepOf, taskOf } from "../../src/ai-sdk/index.js";
import { kind, Worker, WrongVersion } from "../../src/index.js";
import { WorkflowKit } from "../../src/testing/index.js";
import { all, atPeer, direct, unique } from "../peer.js";
import { inputSchema, limit, resultOf, start, textOf, WAYS } from "./kit.js";
import { KEY, provider, type Reply, resultsIn, type Script, turnOf } from "./provider.js";
import { followPlan, plan } from "./situations.js";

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

test("callbacks are handler code in an exact kind, and nothing watches a context", limit, async (t) => {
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

const exact = { exact: true } as const;
const pay = tool({ inputSchema, execute: () => "paid" });
const payOnce: Script = (it) => (turnOf(it) === 0 ? { calls: [["pay", {}]] } : { text: "done" });

test("a deploy may change the prompt and the callbacks", limit, async (t) => {
  const { model, requests } = await provider(t, (it) => (turnOf(it) === 0 ? { calls: [["wait", {}], ["pay", {}]] } : { text: "done" }));
  const settings = { model, tools: { pay, wait } };
  const { kit, task } = await start((_, it) => durable(it, generateText)({ ...settings, prompt: "old words", stopWhen: () => false, prepareStep: () => ({}) }), exact);
  await kit.runFor("1h");
  kit.use(new Worker(kit.client).handle(kind("chat", exact), async (_, it) => (await durable(it, generateText)({ ...settings, prompt: "new words", stopWhen: [isStepCount(5), () => false] })).text));
  assert.deepEqual([await task.result(), requests.map((it) => it.messages[0]?.content)], ["done", ["old words", "new words"]]);
});

for (const [name, way] of WAYS) {
  test(`a failure of ${name} undoes the tools of all agents`, limit, async (t) => {
    const replies: Reply[] = [{ calls: [["pay", {}]] }, {}, { calls: [["pay", {}]] }, { status: 400, text: "too long" }];
    const { model } = await provider(t, () => replies.shift());
    const refunds: unknown[] = [];
    const tools = { pay: asStep(pay, { undo: (was, task) => task.step("refund", () => refunds.push([was.input, was.result])) }) };
    await assert.rejects(resultOf(async (_, it) => [await way(it, { model, tools }), await way(it, { model, tools }, { name: "other" })], exact), /too long/);
    assert.deepEqual(refunds, [[{}, "paid"], [{}, "paid"]]);
  });

  test(`a tool of ${name} finishes in its grace, before its undo`, limit, async (t) => {
    const { model } = await provider(t, payOnce);
    const refunds: unknown[] = [];
    const slow = tool({ inputSchema, execute: (_, call): Promise<unknown> => task.cancel().then(() => kit.runFor("9m")).then(() => call.abortSignal?.aborted) });
    const tools = { pay: asStep(slow, { undo: (was, it) => it.step("refund", () => refunds.push(was.result)) }) };
    const { kit, task } = await start((_, it) => way(it, { model, tools }), { ...exact, undoGrace: "10m" });
    await assert.rejects(task.result(), /cancelled/);
    assert.deepEqual(refunds, [false]);
  });

  test(`${name} tells only the handler of an unknown outcome or a wrong version`, limit, async (t) => {
    const { model, requests } = await provider(t, payOnce);
    const hangs = asStep(tool({ inputSchema, execute: () => new Promise<string>(() => undefined) }), { atMostOnce: true, timeout: 1 });
    const refuses = inHandler(tool({ inputSchema, execute: (): string => { throw new WrongVersion("too old"); } }));
    const names = await resultOf((_, it) => Promise.all([hangs, refuses].map((pay) => way(it, { model, tools: { pay } }).catch((error: Error) => error.name))), exact);
    assert.deepEqual([names, requests.length], [["OutcomeUnknown", "WrongVersion"], 2]);
  });
}

test("passing failures are retried, and a manual retry goes on from a refused request", limit, async (t) => {
  const replies: Reply[] = [{ status: 429, headers: { "retry-after": "7200" } }, ...(["socket", "end", "error"] as const).map((cut) => ({ text: "half", cut })), { status: 400, text: "too long" }, { text: "whole" }];
  const { model, requests } = await provider(t, () => replies.shift());
  const { kit, task } = await start((_, it) => durable(it, streamText)({ model, prompt: "go" }).text, exact);
  await kit.runFor("119m");
  assert.equal(requests.length, 1);
  await assert.rejects(task.result(), /too long/);
  await task.retry();
  assert.deepEqual([await task.result(), await textOf(task)], ["whole", "whole"]);
});

test("a provider's errors have their classes in each run, and lack the key and the prompt", limit, async (t) => {
  const { url, model } = await provider(t, (it) => (it.messages ? followPlan(it) : { status: 429, body: { error: { type: "rate_limit_exceeded", message: "slow" } } }));
  const gateway = { model: createGateway({ baseURL: url, apiKey: KEY })("any"), maxRetries: 0 };
  const RateLimit = (await generateText({ ...gateway, prompt: "go" }).catch((it: Error) => it)).constructor as typeof LoadAPIKeyError;
  const keyless = wrapLanguageModel({ model: gateway.model, middleware: { transformParams: () => Promise.reject(new LoadAPIKeyError({ message: "no key" })) } });
  const { task } = await start(async (_, it) => {
    const errorOf = (reply: Reply, more = {}) => durable(it, generateText)({ model, instructions: "confidential", prompt: plan(reply), maxRetries: 1, ...more }).catch((error: unknown) => error);
    const [refused, down] = [await errorOf({ status: 401, text: `wrong key ${KEY}` }), await errorOf({ status: 503 })];
    assert(APICallError.isInstance(refused) && RetryError.isInstance(down) && APICallError.isInstance(down.lastError));
    assert(LoadAPIKeyError.isInstance(await errorOf({}, { model: keyless })));
    assert(RateLimit.isInstance(await errorOf({}, gateway)));
    assert.doesNotMatch(inspect([refused, down], { depth: null }), new RegExp(`${KEY}|confidential`));
    await it.sleep(1);
    return [refused.statusCode, down.lastError.statusCode];
  }, { ...exact, retries: 0, errors: [RateLimit] });
  assert.deepEqual(await task.result(), [401, 503]);
});

test("the kit finds a tool that changes memory", limit, async (t) => {
  const { model } = await provider(t, payOnce);
  await assert.rejects(WorkflowKit.bothWays(async (kit) => {
    kit.worker.handle(kind("chat", exact), async (_, it) => {
      let count = 0;
      await durable(it, generateText)({ model, prompt: "go", tools: { pay: tool({ inputSchema, execute: () => ++count }) } });
      return count;
    });
    await (await kit.client.start("chat", null)).result();
  }), /rule 2/);
});

test("mistakes fail the task with their remedies", limit, async (t) => {
  const { model } = await provider(t, payOnce);
  const nested = tool({ inputSchema, execute: (_, call) => durable(taskOf(call), generateText)({ model, prompt: "go" }) });
  const mistakes = [[{ tools: { pay: nested } }, /'pay' is a step.*inHandler/], [{ timeout: 60_000 }, /give durable or asStep a 'timeout'/], [{ include: { requestBody: true } }, /keeps no bodies/]] as const;
  for (const [more, remedy] of mistakes) await assert.rejects(resultOf((_, it) => durable(it, generateText)({ model, prompt: "go", ...more }), exact), remedy);
});

test("the ids of responses and approvals are the same in each run", limit, async (t) => {
  const { model } = await provider(t, payOnce);
  const agent = new ToolLoopAgent({ model, tools: { pay }, toolApproval: { pay: "user-approval" } });
  const ids = new Set<unknown>();
  await resultOf(async (_, it) => {
    await durable(it, agent).generate({ prompt: "go", onStepEnd: ({ response }) => void ids.add(response.id).add(JSON.stringify(response.messages)) });
    for await (const part of (await durable(it, agent).stream({ prompt: "go" })).fullStream) {
      if (part.type === "tool-approval-request") ids.add(part.approvalId);
      if (part.type === "finish-step") ids.add(part.response.id);
    }
    await it.sleep(1);
  }, exact);
  assert.equal(ids.size, 4);
});

test("the history has only the results of the model and the tools", atPeer, async (t) => {
  const { model } = await provider(t, payOnce);
  const chat = kind(unique(), exact);
  const settings = { model, tools: { pay }, prompt: "confidential", runtimeContext: { token: KEY }, stopWhen: () => false, prepareStep: () => ({}) };
  const worker = new Worker(direct).handle(chat, async (_, it) => (await durable(it, generateText)(settings)).text);
  worker.start();
  t.after(() => worker.stop());
  const task = await direct.start(chat, null);
  await task.result();
  const history = await all(task.history());
  assert.deepEqual(history.map((it) => it.name).filter((it) => it?.startsWith("agent.")), ["agent.model~1.1", "agent.tool.pay~1.1.1", "agent.model~1.2"]);
  assert.doesNotMatch(JSON.stringify(history), new RegExp(`${KEY}|confidential`));
});

test("the model sees the JSON of a result with a class or methods", limit, async (t) => {
  const { model, requests } = await provider(t, payOnce);
  class Receipt {
    readonly total = { toJSON: () => "4.20" };
    readonly print = (): string => "paper";
  }
  await resultOf((_, it) => WAYS[0]![1](it, { model, tools: { pay: tool({ inputSchema, execute: () => new Receipt() }) } }), exact);
  assert.deepEqual(requests.flatMap(resultsIn), ['{"total":"4.20"}']);
});

test("a branch goes on after the end of its stream while another branch waits", limit, async (t) => {
  const { model, requests } = await provider(t, () => ({ text: "done" }));
  const { kit, task } = await start(async (_, it) => {
    const read = (): Promise<string[]> => all(durable(it, streamText)({ model, prompt: "go" }).textStream);
    return (await Promise.all([read().then(read), it.sleep("1d")]))[0];
  }, exact);
  await kit.runFor("1h");
  assert.deepEqual([requests.length, await task.result()], [2, ["done"]]);
});
