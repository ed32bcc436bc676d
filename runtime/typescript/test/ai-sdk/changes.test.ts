/** A replay never loses a step's changes to a context or an input in silence. */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test, type TestContext } from "node:test";
import { generateText, isStepCount, streamText, tool, type ToolSet } from "ai";
import { z } from "zod";
import { Halt } from "../../src/ai-sdk/halts.js";
import { asStep, durable, inHandler } from "../../src/ai-sdk/index.js";
import { checkChanges, watch } from "../../src/ai-sdk/release05/changes.js";
import { PermanentFailure, type TaskContext } from "../../src/index.js";
import { inputSchema, limit, start } from "./kit.js";
import { provider, resultsIn, turnOf } from "./provider.js";

interface Shop extends Record<string, unknown> { readonly cart: { push(cents: number): unknown }; readonly cache?: Map<number, number>; readonly stats?: { calls: number } }

class Cart {
  readonly items: number[] = [];
  push(cents: number): number { return this.items.push(cents); }
}

const contextSchema = z.custom<Shop>();
const using = (work: (shop: Shop) => unknown) => tool({ inputSchema, contextSchema, execute: (_, { context }) => work(context) });
const add = using((it) => it.cart.push(700));
const session = new AsyncLocalStorage<number[]>();
const addToSession = tool({ inputSchema, execute: () => session.getStore()?.push(700) });

/** Calls all tools in each of two turns. Returns the result or the error, and the warnings. */
async function outcome(t: TestContext, tools: ToolSet, settings: () => object, run = generateText): Promise<[string, string]> {
  const { model } = await provider(t, (it) => (turnOf(it) < 2 ? { calls: Object.keys(tools).map((name) => [name, {}]) } : { text: resultsIn(it).join("|") }));
  const { task } = await start((_, it) => session.run([], async () => (await durable(it, run)({ model, tools, prompt: "go", stopWhen: isStepCount(9), ...settings() })).text));
  return [String(await task.result().catch(String)), String((await task.describe()).warnings ?? "")];
}

const shop = (create: () => Shop) => (): object => ({ toolsContext: { add: create() } });
const newRun = () => ({ task: { warn: () => undefined } as unknown as TaskContext, halt: Object.assign(new Halt(), { raise: () => undefined }) });
const emptyCart = shop(() => ({ cart: [] }));

for (const run of [generateText, streamText as unknown as typeof generateText]) {
  test(`${run.name} fails the replay that would lose a change to a context`, limit, async (t) => {
    const failing = using((it) => assert.fail(String(it.cart.push(700))));
    for (const it of [add, failing]) assert.match((await outcome(t, { add: it }, emptyCart, run))[0], /'context.cart'.*the tool 'add'.*inHandler.*into steps/);
    assert.deepEqual(await outcome(t, { add: inHandler(add) }, emptyCart, run), ["1|2", ""]);
    const approve = ({ runtimeContext }: { runtimeContext: { spent: number } }) => ((runtimeContext.spent += 700) > 1000 ? { type: "denied", reason: "no" } : "approved");
    const pay = t.mock.fn(() => "paid");
    const budget = (toolApproval: object) => outcome(t, { pay: asStep(tool({ inputSchema, execute: pay }), {}) }, () => ({ toolApproval, runtimeContext: { spent: 0 } }), run);
    assert.match((await budget(approve))[0], /'runtimeContext'.*toolApproval.*inHandler.*into steps/);
    assert.equal(pay.mock.callCount(), 0);
    assert.deepEqual(await budget(inHandler(approve)), ["paid|no", ""]);
  });
}

test("shared objects in a context may change", limit, async (t) => {
  const shared = { cart: new Cart(), cache: new Map<number, number>(), stats: { calls: 0 } };
  const busy = asStep(using((it) => (it.cache!.set(it.stats!.calls++, 1), it.cart.push(1))), {});
  assert.deepEqual(await outcome(t, { add: busy }, shop(() => ({ ...shared }))), ["1|2", ""]);
});

test("a replay warns of the state that it cannot judge", limit, async (t) => {
  assert.match((await outcome(t, { add: asStep(add, {}) }, shop(() => ({ cart: new Cart() }))))[1], /'context.cart'.*inHandler/);
  assert.match((await outcome(t, { add: using(() => 1) }, shop(() => ({ cart: new Cart() }))))[1], /cannot see into 'context.cart'/);
  assert.match((await outcome(t, { add: asStep(add, { result: z.number() }) }, emptyCart))[1], /'context.cart'.*inHandler/);
});

test("a callback that changes a context and then starts again gives a warning", limit, async (t) => {
  const { model } = await provider(t, (it) => (turnOf(it) === 0 ? { calls: [["addToSession", {}]] } : { text: "done" }));
  const { task } = await start(async (_, it) => {
    await durable(it, generateText)({
      model, tools: { addToSession }, prompt: "go", runtimeContext: { spent: 0 },
      toolApproval: async ({ runtimeContext }) => ((runtimeContext.spent += 700) > (await it.step("limit", () => 1000)) ? "denied" : "approved"),
    });
  });
  await task.result();
  assert.match(String((await task.describe()).warnings), /'runtimeContext'.*made twice/);
});

test("a new process fails an attempt for plain data, until the next run shows that it is shared", () => {
  const create = () => ({ context: { stats: { calls: 0 }, cache: new Map<number, number>() } });
  const [old, restarted] = [create(), create()];
  const changesOf = watch(newRun().task, old);
  old.context.cache.set(old.context.stats.calls++, 1);
  const changes = { ...changesOf()!, process: "another" };
  assert.throws(() => checkChanges(newRun(), "the tool", restarted, changes), (it: Error) => !(it instanceof PermanentFailure) && it.message.includes("'context.stats'"));
  checkChanges(newRun(), "the tool", restarted, changes);
});

test("a step is not blamed for a change that handler code has made meanwhile, and makes again", () => {
  const [first, replayed] = [{ context: { cart: [1] } }, { context: { cart: [1, 2] } }];
  const changesOf = watch(newRun().task, first);
  first.context.cart.push(2);
  checkChanges(newRun(), "the tool", replayed, changesOf());
  assert.throws(() => checkChanges(newRun(), "the tool", { context: { cart: [1] } }, changesOf()), PermanentFailure);
});

test("a replay restores the changes to an input", limit, async (t) => {
  const { model } = await provider(t, (it) => (turnOf(it) === 0 ? { calls: [["pay", { cents: 700, note: "x" }]] } : { text: "done" }));
  const schema = z.object({ cents: z.number(), note: z.string().optional() });
  const pay = tool({ inputSchema: schema, needsApproval: (it) => !delete it.note, execute: (it) => (it.cents = 500) });
  const { task } = await start(async (_, it) => (await durable(it, generateText)({ model, tools: { pay }, prompt: "go", stopWhen: isStepCount(9) })).steps[0]?.toolCalls[0]?.input);
  assert.deepEqual(await task.result(), { cents: 500 });
});
