/** Errors reach the code that waits for them, however a result is consumed. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { APICallError, createUIMessageStream, generateText, isStepCount, RetryError, streamText, tool, wrapLanguageModel } from "ai";
import { asStep, durable } from "../../src/ai-sdk/index.js";
import { OutcomeUnknown } from "../../src/index.js";
import { all } from "../peer.js";
import { inputSchema, limit, resultOf, start, WAYS } from "./kit.js";
import { openaiAt, provider, type Script, turnOf } from "./provider.js";

const chat = { prompt: "the prompt", stopWhen: isStepCount(9) };
const payThenRefuse: Script = (request) => (turnOf(request) === 0 ? { calls: [["pay", {}]] } : { status: 400, text: "too long" });
const hang = (): Promise<string> => new Promise(() => undefined);
const once = { timeout: 20, atMostOnce: true };
const unknown = { pay: asStep(tool({ inputSchema, execute: hang }), once) };
const paid = { pay: tool({ inputSchema, execute: () => "paid" }) };

class Fraud extends Error {
  override name = "Fraud";
  readonly code = "stolen";
}

test("a provider's failure reaches onError, and without that the handler", limit, async (t) => {
  const { model } = await provider(t, payThenRefuse);
  const status = await resultOf(async (_, task) => {
    let seen: unknown;
    await durable(task, streamText)({ ...chat, model, tools: paid, onError: ({ error }) => void (seen = error) }).consumeStream();
    return APICallError.isInstance(seen) && seen.statusCode;
  });
  assert.equal(status, 400);
  await assert.rejects(resultOf((_, task) => durable(task, streamText)({ ...chat, model, tools: paid }).consumeStream()), /too long/);
});

test("an unknown outcome is no result, and the handler can catch it", limit, async (t) => {
  const { model } = await provider(t, payThenRefuse);
  interface Result { consumeStream(): PromiseLike<void>; readonly fullStream: AsyncIterable<unknown>; readonly text: PromiseLike<string> }
  const readers = [(it: Result) => it.consumeStream(), (it: Result) => all(it.fullStream), (it: Result) => (void it.consumeStream(), it.text)];
  for (const read of readers) {
    const seen = new Set<string>();
    const isCaught = await resultOf(async (_, task) => {
      const result = durable(task, streamText)({
        ...chat, model, tools: unknown,
        onError: () => void seen.add("onError"),
        onChunk: ({ chunk }) => void seen.add(chunk.type),
        onToolExecutionEnd: ({ toolOutput }) => void seen.add(toolOutput.type),
      });
      return Promise.resolve<unknown>(read(result)).catch((it: unknown) => it instanceof OutcomeUnknown);
    });
    assert.deepEqual([isCaught, ...["onError", "tool-error", "tool-result"].map((it) => seen.has(it))], [true, true, true, false]);
  }
});

test("an unknown outcome that a stream or a listener drops fails the task", limit, async (t) => {
  const { model } = await provider(t, payThenRefuse);
  await assert.rejects(resultOf(async (_, task) => {
    await all(createUIMessageStream({ execute: ({ writer }) => writer.merge(durable(task, streamText)({ ...chat, model, tools: unknown }).toUIMessageStream()) }));
  }), /OutcomeUnknown/);
  await assert.rejects(resultOf(async (_, task) => {
    await durable(task, generateText)({ model, prompt: "go", tools: paid, onEnd: async () => void (await task.step("bill", hang, once)) });
  }), /OutcomeUnknown/);
});

test("a tool's error keeps its class and its fields", limit, async (t) => {
  const { model } = await provider(t, payThenRefuse);
  const tools = { pay: tool({ inputSchema, execute: (): string => { throw new Fraud("no"); } }) };
  const codes = await resultOf(async (_, task) => {
    const { content } = await durable(task, generateText)({ model, tools, prompt: "go" });
    return content.flatMap((it) => (it.type === "tool-error" && it.error instanceof Fraud ? [it.error.code] : []));
  }, { errors: [Fraud] });
  assert.deepEqual(codes, ["stolen"]);
});

test("a middleware's own error is not retried, and keeps its class", limit, async (t) => {
  const { url } = await provider(t, () => ({ text: "fine" }));
  const refuse = t.mock.fn(() => Promise.reject(new Fraud("blocked")));
  const model = wrapLanguageModel({ model: openaiAt(url).chat("scripted"), middleware: { wrapGenerate: refuse, wrapStream: refuse } });
  for (const [, run] of WAYS) assert.equal(await resultOf((_, task) => run(task, { model }).catch((it: unknown) => it instanceof Fraud), { errors: [Fraud] }), true);
  const { task } = await start((_, it) => WAYS[0]![1](it, { model }), { errors: [Fraud] });
  await assert.rejects(task.result(), /Fraud: blocked/);
  assert.equal(refuse.mock.callCount(), WAYS.length + 1);
});

test("a wrong backoff is refused by its name", limit, async (t) => {
  const { model } = await provider(t, () => ({}));
  await assert.rejects(resultOf((_, task) => WAYS[0]![1](task, { model }, { backoff: 100 as never })), /'backoff' of step 'agent.model' cannot be 100/);
});

test("an unknown outcome that a stream drops keeps the task from continuing as new", limit, async (t) => {
  const { model } = await provider(t, payThenRefuse);
  await assert.rejects(resultOf(async (payload, task) => {
    if (payload === "next") return;
    await all(createUIMessageStream({ execute: ({ writer }) => writer.merge(durable(task, streamText)({ ...chat, model, tools: unknown }).toUIMessageStream()) }));
    await task.continueAsNew("next");
  }), /OutcomeUnknown/);
});

test("a passing failure ends in the error of a plain run", limit, async (t) => {
  const { model } = await provider(t, () => ({ status: 429, text: "busy", headers: { "retry-after-ms": "1" } }));
  const shapeOf = (it: unknown): unknown => (RetryError.isInstance(it) ? [it.reason, shapeOf(it.lastError)] : APICallError.isInstance(it) && [it.statusCode, it.isRetryable]);
  for (const maxRetries of [0, 1]) {
    const settings = { ...chat, model, maxRetries };
    assert.deepEqual(await resultOf((_, task) => durable(task, generateText)(settings).catch(shapeOf)), await generateText(settings).catch(shapeOf));
  }
});
