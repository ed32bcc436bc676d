import assert from "node:assert/strict";
import { test } from "node:test";
import { APICallError, customProvider, generateText, isStepCount, Output, simulateReadableStream, streamText, tool, ToolLoopAgent } from "ai";
import { MockLanguageModelV4 } from "ai/test";
import { z } from "zod";
import { durable } from "../../src/ai-sdk/index.js";
import type { ContextHandler } from "../../src/index.js";
import { inputSchema, limit, resultOf, start, textOf, WAYS } from "./kit.js";
import { KEY, openaiAt, provider, type Reply, turnOf } from "./provider.js";

const tools = { look: tool({ inputSchema, execute: () => "seen" }) };
const prompt = "the prompt";

for (const [way, run] of WAYS) {
  test(`${way} waits as a 429 asks, and retries a 503`, limit, async (t) => {
    const replies: Reply[] = [{ status: 429, headers: { "retry-after": "7200" } }, { status: 503 }, { text: "at last" }];
    const { model, requests } = await provider(t, () => replies.shift());
    const { kit, task } = await start((_, it) => run(it, { model }));
    await kit.runFor("119m");
    assert.equal(requests.length, 1);
    await kit.runFor("2m");
    assert.equal(requests.length, 3);
    assert.equal(await textOf(task), "at last");
  });

  test(`${way} fails at a 400 in a later turn, and goes on from there after a manual retry`, limit, async (t) => {
    const replies: Reply[] = [{ calls: [["look", {}]] }, { status: 400, text: "too long" }, { text: "mended" }];
    const { model, requests } = await provider(t, () => replies.shift());
    const { task } = await start((_, it) => run(it, { model, tools }));
    await assert.rejects(task.result(), /too long/);
    assert.equal(requests.length, 2);
    await task.retry();
    assert.equal(await task.result(), "mended");
    assert.deepEqual(requests.map(turnOf), [0, 1, 1]);
  });

  test(`${way} gives up after maxRetries`, limit, async (t) => {
    const { model, requests } = await provider(t, () => ({ status: 500, text: "down" }));
    await assert.rejects(resultOf((_, task) => run(task, { model, maxRetries: 2 })), /down/);
    assert.equal(requests.length, 3);
  });
}

test("a broken stream is no finished call", limit, async (t) => {
  const replies: Reply[] = [{ text: "one half", cut: "socket" }, { text: "two halves", cut: "end" }, { text: "three halves", cut: "error" }, { text: "a whole answer" }];
  const { model } = await provider(t, () => replies.shift());
  const { task } = await start((_, it) => durable(it, streamText)({ model, prompt }).text);
  assert.equal(await task.result(), "a whole answer");
  assert.equal(await textOf(task), "a whole answer");
});

test("a handler catches the SDK's error, which lacks the key and the prompt", limit, async (t) => {
  const { model } = await provider(t, () => ({ status: 401, text: `wrong key ${KEY}` }));
  const handler: ContextHandler = async (_, task) => {
    const error = await durable(task, generateText)({ model, prompt }).catch((it: unknown) => it);
    await task.sleep("1s");
    assert(APICallError.isInstance(error));
    assert.doesNotMatch(JSON.stringify([error, error.message, error.cause]), new RegExp(`${KEY}|${prompt}`));
    return [error.statusCode, error.data];
  };
  assert.deepEqual(await resultOf(handler), [401, { error: { code: "scripted" } }]);
});

test("files, reasoning, metadata, times and invented ids are the same in each run", limit, async () => {
  const file = { type: "file", mediaType: "image/png", data: { type: "data", data: Uint8Array.of(0, 255) } } as const;
  const call = { type: "tool-call", toolCallId: "call_0", toolName: "look", input: "{}" } as const;
  const providerMetadata = { mock: { signature: "signed", huge: 2 ** 60 } };
  const usage = { inputTokens: { total: 1, noCache: 1, cacheRead: 0, cacheWrite: 0 }, outputTokens: { total: 1, text: 1, reasoning: 0 } };
  const end = { usage, finishReason: { unified: "tool-calls", raw: undefined } } as const;
  const thought = [{ type: "reasoning-start", id: "0" }, { type: "reasoning-delta", id: "0", delta: "hm" }, { type: "reasoning-delta", id: "0", delta: "m" }] as const;
  const model = new MockLanguageModelV4({
    doGenerate: { ...end, content: [{ type: "reasoning", text: "hmm", providerMetadata }, file, call], warnings: [] },
    doStream: { stream: simulateReadableStream({ chunks: [...thought, { type: "reasoning-end", id: "0", providerMetadata }, file, call, { type: "finish", ...end }] }) },
  });
  const agent = new ToolLoopAgent({ model, tools, toolApproval: { look: "user-approval" } });
  const runs = new Set<string>();
  await resultOf(async (_, task) => {
    const steps = [...(await durable(task, agent).generate({ prompt })).steps, ...(await (await durable(task, agent).stream({ prompt })).steps)];
    for (const { content, files, reasoningText, response } of steps) {
      assert.deepEqual([[...files[0]!.uint8Array], reasoningText, content[0]], [[0, 255], "hmm", { ...content[0], providerMetadata }]);
      assert(response.timestamp instanceof Date && content.some((it) => it.type === "tool-approval-request"));
    }
    runs.add(JSON.stringify(steps.map(({ callId, response }) => [callId, response])));
    await task.sleep("1s");
  });
  assert.equal(runs.size, 1);
});

test("the Responses API gets its encrypted reasoning back after a replay", limit, async (t) => {
  const thought = { type: "reasoning", id: "rs_1", encrypted_content: "sealed", summary: [] };
  const call = { type: "function_call", id: "fc_1", call_id: "call_0", name: "look", arguments: "{}" };
  const message = { type: "message", id: "m_1", role: "assistant", content: [{ type: "output_text", text: "done", annotations: [] }] };
  const reply = (output: object[]): Reply => ({ body: { id: "resp", created_at: 1_700_000_000, model: "gpt-5", output, usage: { input_tokens: 1, output_tokens: 1 } } });
  const { url, requests } = await provider(t, (it) => reply(JSON.stringify(it).includes("sealed") ? [message] : [thought, call]));
  const settings = { model: openaiAt(url).responses("gpt-5"), tools, prompt, stopWhen: isStepCount(2), providerOptions: { openai: { store: false } } };
  await generateText(settings);
  const plain = requests.splice(0);
  assert.equal(await resultOf(async (_, task) => (await durable(task, generateText)(settings)).text), "done");
  assert.deepEqual(requests, plain);
});

test("structured output keeps its type", limit, async (t) => {
  const { model } = await provider(t, () => ({ text: '{ "cents": 42 }' }));
  const output = Output.object({ schema: z.object({ cents: z.number() }) });
  const handler: ContextHandler = async (_, task) =>
    (await durable(task, generateText)({ model, prompt, output })).output.cents + (await durable(task, streamText)({ model, prompt, output }).output).cents;
  assert.equal(await resultOf(handler), 84);
});

test("the models of prepareCall, of prepareStep and of an id are durable", limit, async (t) => {
  const { url, model, requests } = await provider(t, () => ({ calls: [["look", {}]] }));
  globalThis.AI_SDK_DEFAULT_PROVIDER = customProvider({ languageModels: { named: openaiAt(url).chat("named") } });
  t.after(() => (globalThis.AI_SDK_DEFAULT_PROVIDER = undefined));
  const agent = new ToolLoopAgent({
    model,
    tools,
    stopWhen: isStepCount(2),
    prepareCall: (call) => ({ ...call, model: openaiAt(url).chat("prepared") }),
    prepareStep: (step) => ({ model: step.stepNumber === 0 ? step.model : "named" }),
  });
  await resultOf(async (_, task) => void (await durable(task, agent).generate({ prompt })));
  assert.deepEqual(requests.map((it) => it.model), ["prepared", "named"]);
});

test("a file of the prompt is downloaded once", limit, async (t) => {
  const { url, model, requests } = await provider(t, () => ({ calls: [["look", {}]] }));
  const download = t.mock.fn(async () => [{ data: Uint8Array.of(1, 2, 3), mediaType: "application/pdf" }]);
  await resultOf(async (_, task) => {
    const content = [{ type: "file", mediaType: "application/pdf", data: new URL(`${url}/a.pdf`) } as const];
    await durable(task, generateText)({ model, tools, messages: [{ role: "user", content }], stopWhen: isStepCount(2), experimental_download: download });
  });
  assert.equal(download.mock.callCount(), 1);
  assert.match(JSON.stringify(requests[1]), /base64,AQID/);
});

test("a long text reaches the readers whole, and that of a quiet agent not at all", limit, async (t) => {
  const text = `a${"\u{1f600}".repeat(40_000)}`;
  const { model } = await provider(t, () => ({ text }));
  const { task } = await start(async (_, it) => {
    for (const emit of [false, true]) await durable(it, generateText, { emit })({ model, prompt });
  });
  assert.equal(await textOf(task), text);
});

test("settings that cannot be durable fail the task before any request", limit, async (t) => {
  const { model, requests } = await provider(t, () => ({}));
  class Special extends ToolLoopAgent {}
  const refused: [ContextHandler, RegExp][] = [
    [(_, task) => durable(task, generateText)({ model, prompt, timeout: 60_000 }), /cannot repeat/],
    [async (_, task) => (await durable(task, new ToolLoopAgent({ model })).stream({ prompt, abortSignal: new AbortController().signal })).text, /cannot repeat/],
    [(_, task) => durable(task, generateText)({ model, prompt, include: { requestBody: true } }), /keeps no bodies/],
    [(_, task) => durable(task, new Special({ model })), /class Special/],
    [(_, task) => durable(task, generateText, { retries: 1 } as object), /no option 'retries'/],
  ];
  for (const [handler, message] of refused) await assert.rejects(resultOf(handler), message);
  assert.equal(requests.length, 0);
  await resultOf((_, task) => durable(task, streamText)({ model, prompt, abortSignal: task.abortSignal }).text);
  assert.equal(requests.length, 1);
});
