/** A replay takes the way of the first run. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { generateText, hasToolCall, isLoopFinished, isStepCount, streamText, tool, ToolLoopAgent, type ToolSet } from "ai";
import { asStep, durable, inHandler } from "../../src/ai-sdk/index.js";
import type { ContextHandler } from "../../src/index.js";
import { inputSchema, limit, resultOf, start } from "./kit.js";
import { provider, resultsIn, type Script, turnOf } from "./provider.js";

const turns = (...names: string[]): Script => (request) => ({ calls: names.slice(turnOf(request)).slice(0, 1).map((it) => [it, {}]), text: resultsIn(request).join("|") });
const chat = { prompt: "the prompt", stopWhen: isStepCount(9) };
const pay = tool({ inputSchema, execute: () => "paid" });

async function warningsOf(handler: ContextHandler): Promise<[unknown, string]> {
  const { task } = await start(handler);
  return [await task.result(), String((await task.describe()).warnings ?? "")];
}

for (const run of [generateText, streamText as unknown as typeof generateText]) {
  test(`${run.name} asks each callback once`, limit, async (t) => {
    const { model } = await provider(t, turns("pay", "typo"));
    const asked: string[] = [];
    const answer = <T>(name: string, value: T) => async (): Promise<T> => (asked.push(name), await new Promise(setImmediate), value);
    const deny = answer("approval", { type: "denied", reason: "no" } as const);
    const repairToolCall = answer("repair", { type: "tool-call", toolCallId: "call_0", toolName: "other", input: "{}" } as const);
    const tools: ToolSet = { pay, other: { ...pay, needsApproval: answer("needs", false) } };
    const stopWhen = answer("stop", false);
    assert.equal(await resultOf(async (_, task) => (await durable(task, run)({ ...chat, model, tools, toolApproval: { pay: deny }, repairToolCall, stopWhen })).text), "no|paid");
    assert.deepEqual(asked.splice(0), ["approval", "stop", "repair", "needs", "stop"]);
    await resultOf(async (_, task) => (await durable(task, run)({ ...chat, model, tools, toolApproval: deny })).text);
    assert.deepEqual(asked, ["approval"]);
  });

  test(`${run.name} lets a callback use its task, and keeps its first answer`, limit, async (t) => {
    const { model } = await provider(t, turns("pay", "pay"));
    const judge = await provider(t, turns("pay"));
    let isOpen = true;
    const { kit, task } = await start(async (_, it) => {
      const toolApproval = async () => {
        await durable(it, generateText)({ ...chat, model: judge.model, tools: { pay } });
        return (await it.signal("go")) === "yes" && isOpen ? "approved" : ({ type: "denied", reason: "no" } as const);
      };
      return (await durable(it, run)({ ...chat, model, tools: { pay }, toolApproval })).text;
    });
    await task.signal("go", "yes");
    await kit.runUntilIdle();
    isOpen = false;
    await task.signal("go", "yes");
    assert.deepEqual([await task.result(), judge.requests.length, (await task.describe()).warnings], ["paid|no", 4, undefined]);
  });
}

test("the SDK's own conditions need no step", limit, async (t) => {
  const { model } = await provider(t, turns("pay"));
  const steps = await resultOf(async (_, task) => {
    const step = t.mock.method(task, "step");
    await durable(task, generateText)({ ...chat, model, tools: { pay }, stopWhen: [isStepCount(5), hasToolCall("other"), isLoopFinished()] });
    await durable(task, new ToolLoopAgent({ model, tools: { pay } })).generate({ prompt: "go" });
    return step.mock.calls.map((it) => String(it.arguments[0]).split(".")[1]);
  });
  assert.deepEqual(steps, ["model", "tool", "model", "model", "tool", "model"]);
});

test("a turn keeps the tools that prepareStep has chosen", limit, async (t) => {
  const { model, requests } = await provider(t, turns("pay"));
  const prepareStep = () => (requests.length === 0 ? undefined : { activeTools: [], toolChoice: "none" as const });
  assert.equal(await resultOf(async (_, task) => (await durable(task, generateText)({ ...chat, model, tools: { pay }, prepareStep })).text), "paid");
});

test("a tool or a callback with inHandler may change the handler's variables", limit, async (t) => {
  const { model } = await provider(t, turns("add", "add"));
  const shop = (mark: <T extends object>(it: T) => T): ContextHandler => async (_, task) => {
    const cart: number[] = [];
    return (await durable(task, generateText)({ ...chat, model, tools: { add: mark(tool({ inputSchema, execute: () => cart.push(1) })) } })).text;
  };
  assert.deepEqual(await warningsOf(shop(inHandler)), ["1|2", ""]);
  assert.equal((await warningsOf(shop((it) => asStep(it, {}))))[1], "");
  const budget = (mark: <T extends object>(it: T) => T): ContextHandler => async (_, task) => {
    let spent = 0;
    const stopWhen = [mark(() => (spent += 1) === 2), () => { const isOver = spent >= 9; return isOver; }];
    return (await durable(task, generateText)({ ...chat, model, tools: { add: pay }, stopWhen })).steps.length;
  };
  assert.deepEqual(await warningsOf(budget(inHandler)), [2, ""]);
});
