/** The context, the grace, the drop and the failure of undos, and undos across a deploy. */

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { test } from "node:test";
import { kind, NoReply, type RunningStep, type SagaContext, type SagaHandler, Worker } from "../src/index.js";
import type { WorkflowKit } from "../src/testing/index.js";
import { atPeer, direct, through, unique, until } from "./peer.js";
import { book, decline, ledgerAt, order, part, testInKit, undone } from "./saga-kit.js";

const patient = kind("order", { exact: true, undoGrace: "1h" });
const untilAbort = ({ signal }: RunningStep): Promise<unknown> => once(signal, "abort").then(() => signal.throwIfAborted());

function deploy(kit: WorkflowKit, handler: SagaHandler): void {
  kit.use(new Worker(kit.client).handle(order, handler));
}

for (const unwinds of [false, true]) {
  testInKit(`an undo has the variables of its call ${unwinds ? "in unwind" : "at an ending"}`, async (kit, log) => {
    const tenant = new AsyncLocalStorage<string>();
    kit.worker.handle(part, () => 1).handle(order, async (_, task) => {
      const undo = () => [task.step("refund", () => log.push(tenant.getStore())), tenant.enterWith("leaked")];
      await tenant.run("ada", () => task.step("pay", () => tenant.enterWith("leaked"), { id: 1, undo }));
      await tenant.run("bob", () => task.child("pay", part, 1, { id: 2, undo }));
      if (unwinds) await tenant.run("eve", () => task.unwind());
      decline();
    });
    await assert.rejects(kit.client.run(order, 1), /declined/);
    assert.deepEqual(log, ["bob", "ada"]);
  });
}

testInKit("the result of a cancelled handler need not be storable", async (kit) => {
  kit.worker.handle(order, (_, task) => Promise.allSettled([task.sleep("2d"), task.sleep("3d")]));
  await assert.rejects(kit.client.run(order, 1, { deadline: "1d" }), /ended as expired/);
});

// -- the grace

for (const [span, isAborted] of [["69m", false], ["71m", true]] as const) {
  testInKit(`a try that works for ${span} is ${isAborted ? "aborted with a warning" : "left alone"}`, async (kit, log) => {
    const pay = ({ signal }: RunningStep) => kit.runFor(span).then(() => log.push(signal.aborted)).then(() => assert.fail("no retry follows"));
    kit.worker.handle(patient, (_, task) => task.all([book(task, log, "pay", pay), task.step("other", untilAbort)]));
    const handle = await kit.client.start(patient, 1, { deadline: "10m" });
    await assert.rejects(handle.result(), /expired/);
    assert.deepEqual(log, [isAborted, "pay"]);
    assert.match(String((await handle.describe()).warnings), isAborted ? /^step 'pay' was interrupted after its grace of 3600000 ms/ : /^undefined$/);
  });
}

for (const undoGrace of [undefined, 0, 5]) {
  testInKit(`a loser with the grace ${undoGrace} is aborted by the real clock`, async (kit, log) => {
    kit.worker.handle(kind("order", { exact: true, undoGrace }), (_, task) => task.first("race", [book(task, log, "slow", untilAbort), task.step("quick", () => 1)]));
    const handle = await kit.client.start("order", 1);
    assert.deepEqual([await handle.result(), log, (await handle.describe()).warnings?.length], [1, ["slow"], undoGrace === undefined ? undefined : 1]);
  });
}

testInKit("a step that is cancelled or stands gets no grace", async (kit, log) => {
  kit.worker.handle(patient, async (_, task) => {
    const [cancelled, standing] = [book(task, log, "cancelled", untilAbort), book(task, log, "standing", untilAbort)];
    await task.first("race", [cancelled, standing, task.step("quick", () => 1)]);
    await cancelled.cancel();
    task.dropUndos(standing);
  });
  const handle = await kit.client.start(patient, 1);
  await handle.result();
  assert.deepEqual([log, (await handle.describe()).warnings], [["cancelled"], undefined]);
});

test("a grace needs an exact kind, and has at most an hour", () => {
  assert.throws(() => kind("a", { undoGrace: 1 }), /exact: true/);
  assert.throws(() => kind("a", { exact: true, undoGrace: "61m" }), /choose 0 to 3600000/);
});

for (const [what, rest, expected] of [
  ["returns is undone", () => "4A", ["seat"]],
  ["fails is not retried", () => assert.fail("down"), []],
  ["comes to a step gets its cancel", (task: SagaContext) => task.step("late", () => 1), []],
] as const) {
  testInKit(`a cancelled child without entries that ${what}`, async (kit, log) => {
    kit.worker.handle(kind("part", { exact: true }), (_, task) => kit.client.task("o").cancel().then<unknown>(() => rest(task)));
    kit.worker.handle(order, async (_, task) => [await task.child("seat", "part", 1, undone(task, log, "seat")), await task.sleep("1d")]);
    await assert.rejects(kit.client.run(order, 1, { id: "o" }), /cancelled/);
    assert.deepEqual([log, (await kit.client.task("o:seat").describe()).status], [expected, expected.length ? "completed" : "cancelled"]);
  });
}

test("a child that is cancelled before its first entry stays open at a peer, and its first step is aborted", atPeer, async (t) => {
  const [trip, fly] = [kind(unique(), { exact: true }), kind(unique(), { exact: true })];
  const [id, log] = [unique(), []];
  let checks = 0;
  const [client] = await through(t, (line) => void (line.includes("?ids=") && checks++));
  const worker = new Worker(client).handle(fly, async (_, task) => {
    await direct.task(id).cancel();
    checks = 0;
    await until(() => checks > 1); // the worker has seen that the task is stopping
    return task.step("book", ({ signal }) => once(signal, "abort").then(() => "4A"));
  }).handle(trip, async (_, task) => [await task.child("seat", fly, 1, undone(task, log, "seat")), await task.sleep("1d")]).start();
  t.after(() => worker.stop());
  await assert.rejects(direct.run(trip, 1, { id }), /cancelled/);
  assert.deepEqual(log, ["seat"]);
});

// -- work that stands

testInKit("a dropped undo never runs, and its timed-out try is not awaited", async (kit, log) => {
  kit.worker.handle(order, async (_, task) => {
    await book(task, log, "before");
    task.dropUndos();
    await book(task, log, "after");
    const pay = task.step("pay", () => new Promise(() => undefined), { timeout: 1, ...undone(task, log, "pay") });
    await pay.catch(() => task.dropUndos(pay));
    await task.sleep("1s");
    decline();
  });
  const handle = await kit.client.start(order, 1);
  await assert.rejects(handle.result(), /declined/);
  assert.deepEqual([log, (await handle.describe()).warnings], [["after"], undefined]);
});

test("dropUndos refuses all but a step or a child of an exact handler", async () => {
  for (const handleOf of [(it: SagaContext) => it.sleep(1), (it: SagaContext) => it.signal("a"), () => undefined as never, () => null as never]) {
    assert.match(String((await ledgerAt(5).run(order, (_, task) => task.dropUndos(handleOf(task))))?.error), /other than one step or child/);
  }
  assert.match(String((await ledgerAt(5).run(kind("plain"), (_, task) => task.dropUndos()))?.error), /exact: true/);
  assert.match(String((await ledgerAt(4).run(order, (_, task) => task.dropUndos()))?.error), /finish the upgrade/);
});

test("an older task drops its undos without an entry", async () => {
  const [ledger, log] = [ledgerAt(3), []];
  await ledger.run(order, async (_, task) => [await book(task, log, "a"), task.dropUndos(), await book(task, log, "b"), decline()]);
  assert.deepEqual([log, ledger.has("stands:a")], [["b"], false]);
});

for (const isCancelled of [false, true]) {
  testInKit(`a child that wins a later race ${isCancelled ? "after its cancel stays a loser" : "stands"}`, async (kit, log) => {
    kit.worker.handle(part, (_, task) => task.uncancellable(() => task.sleep("2h"))).handle(order, async (_, task) => {
      const ship = task.child("ship", part, 1, undone(task, log, "ship"));
      await task.first("soon", [ship, task.sleep("1h")]);
      if (isCancelled) await ship.cancel();
      return task.first("late", [ship, task.sleep("1d")]);
    });
    assert.deepEqual([await kit.client.run(order, 1), log], [0, isCancelled ? ["ship"] : []]);
  });
}

// -- deploys

const CHANGES: Record<string, [(task: SagaContext, log: unknown[], isNew: boolean) => Promise<unknown>, expected: string[]]> = {
  "adds a drop": [async (task, log, isNew) => [await book(task, log, "a"), isNew && task.dropUndos()], []],
  "removes a drop": [async (task, log, isNew) => [await book(task, log, "a"), isNew || task.dropUndos()], []],
  "adds a drop before an unwind": [async (task, log, isNew) => [await book(task, log, "a"), isNew && task.dropUndos(), await task.unwind()], ["a"]],
  "adds undos before an unwind": [async (task, log, isNew) => {
    for (const name of "abcd") await task.step(name, () => 1, isNew || name === "c" ? undone(task, log, name) : {});
    await task.unwind();
  }, ["c"]],
};
for (const [change, [begin, expected]] of Object.entries(CHANGES)) {
  testInKit(`a task goes on after a deploy that ${change}`, async (kit, log) => {
    const code = (isNew: boolean): SagaHandler => async (_, task) => [await begin(task, log, isNew), await task.sleep("1d"), decline()];
    deploy(kit, code(false));
    const handle = await kit.client.start(order, 1);
    await kit.runFor("1h");
    deploy(kit, code(true));
    await assert.rejects(handle.result(), /declined/);
    assert.deepEqual(log, expected);
  });
}

// -- advice

testInKit("the advice after each failed undo gets its task further", async (kit, log) => {
  let isDown = true;
  const work = ({ name }: RunningStep): unknown => (isDown ? assert.fail("down ".repeat(999)) : (isDown = log.push(name) > 0));
  kit.worker.handle(part, (_, task) => task.step("inner", work)).handle(order, (_, task) => task.step("pay", decline, {
    undo: async () => [await task.step("plain", work), await task.child("back", part, 1), await task.step("once", work, { atMostOnce: true })],
  }));
  const handle = await kit.client.start(order, 1, { id: "o" });
  await assert.rejects(handle.result(), /fix the cause, and retry this task$/);
  isDown = false;
  await handle.retry();
  await assert.rejects(handle.result(), /retry its child o:back and then this task/);
  isDown = false;
  await kit.client.task("o:back").retry();
  await handle.retry();
  await assert.rejects(handle.result(), /'once' does not run again, so see that its work is done, and supply its result/);
  await handle.repair({ action: "supply", entry: "once", result: true });
  await assert.rejects(handle.result(), /declined/);
  assert.deepEqual(log, ["plain", "inner"]);
});

test("the advised rerun gets an undo past its stored failure", atPeer, async (t) => {
  const declared = kind(unique(), { exact: true, retries: 0 });
  let tries = 0;
  const worker = new Worker(direct).handle(declared, (_, task) => task.step("pay", decline, {
    undo: () => task.step("refund", () => assert(++tries > 1)).finally(() => task.step("tell", () => 1)),
  })).start();
  t.after(() => worker.stop());
  const handle = await direct.start(declared, 1);
  await assert.rejects(handle.result(), /fix the cause, and run this task again from 'refund'/);
  await handle.repair({ action: "rerun", entry: "refund" });
  await assert.rejects(handle.result(), /declined/);
  assert.equal(tries, 2);
});

testInKit("the kit takes a supply without an entry as a retry, if the task waits for nothing", async (kit) => {
  let isFixed = false;
  kit.worker.handle(order, (_, task) => task.step("pay", decline, { undo: () => assert(isFixed) }));
  const handle = await kit.client.start(order, 1);
  await assert.rejects(handle.result(), /the undo of 'pay' has failed/);
  isFixed = true;
  await handle.repair({ action: "supply", result: 1 });
  await assert.rejects(handle.result(), /declined/);
});

testInKit("a termination lists no work that stands, and warns of an undo's child", async (kit, log) => {
  kit.worker.handle(part, (_, task) => task.signal("never")).handle(order, async (_, task) => {
    await book(task, log, "stands");
    task.dropUndos();
    await task.step("pay", decline, { undo: () => task.child("back", part, 1) });
  });
  const handle = await kit.client.start(order, 1, { id: "o" });
  await kit.runUntilIdle();
  assert.deepEqual(await handle.terminate(), ["pay"]);
  assert.match(String((await handle.describe()).warnings), /does not stop the child 'o:back'/);
});

testInKit("a caller learns that an undone task never replies", async (kit, log) => {
  kit.worker.handle(order, async (_, task) => [await task.request("pay"), await book(task, log, "stock"), decline()]);
  await assert.rejects((await kit.client.start(order, 1)).ask("pay", 1), NoReply);
});

testInKit("a caller learns that a failed task which has passed its key on never replies", async (kit) => {
  kit.worker.handle(order, decline);
  await assert.rejects((await kit.client.start(order, 1, { key: "k" })).ask("pay", 1), NoReply);
});
