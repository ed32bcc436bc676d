/** Tests what the test kit has beyond a peer: its clock, its checks and its refusals. */

import assert from "node:assert/strict";
import { beforeEach, mock, test } from "node:test";
import { type Handler, PermanentFailure, type TaskOptions, Worker } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";

let kit: WorkflowKit;
let began: number;

mock.method(console, "warn", () => {});

beforeEach(() => {
  kit = new WorkflowKit({ replayEveryStep: true });
  began = kit.now().getTime();
});

const seconds = () => (kit.now().getTime() - began) / 1000;

function start(kind: string, handler: Handler, options: TaskOptions = {}) {
  kit.worker.handle(kind, handler);
  return kit.client.start(kind, null, { id: kind, ...options });
}

test("a timer ends at its millisecond, also under fake timers", async (context) => {
  context.mock.timers.enable();
  const sleeper = await start("t", (_, task) => task.step("a", () => {}).then(() => task.sleep("30d")), { notBefore: "1d" });
  await kit.runFor(31 * 86_400_000 - 1);
  assert.equal((await sleeper.describe()).status, "queued");
  await kit.runFor(1);
  assert.equal((await sleeper.describe()).status, "completed");
});

test("a run times out and backs off", async () => {
  const slow = await start("t", (_, task) => task.step("slow", () => kit.runFor("10s")), { timeout: "10s", retries: 2 });
  await assert.rejects(slow.result(), /timed out/);
  assert.equal(seconds(), 30.6);
});

test("a deadline and a cancel in a step lead to clean-ups", async () => {
  const aborted: boolean[] = [];
  const book: Handler = async (_, task) => {
    try {
      await task.step("reserve", async ({ signal }) => {
        if (task.id === "cancelled") await kit.client.task(task.id).cancel();
        for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate); // the clean-up must wait
        aborted.push(signal.aborted);
      });
      await task.signal("never");
    } catch {
      return task.uncancellable(() => task.step("release", seconds));
    }
  };
  for (const [status, at] of [["cancelled", 0], ["expired", 60]] as const) {
    const booking = await start(status, book, { deadline: "1m" });
    await kit.runUntilIdle();
    assert.equal((await booking.describe()).status, status);
    assert.equal(await kit.client.task(`${status}:cleanup`).result(), at);
    assert.equal(aborted.pop(), status === "cancelled");
  }
});

test("a task does not end past a late signal", async () => {
  await start("sender", (_, task) => task.sleep(1).then(() => task.step("send", () => waiter.signal("told", 7))));
  const waiter = await start("t", (_, task) => task.signal("told", { timeout: 1 }), { retries: 0 });
  assert.equal(await waiter.result(), 7);
});

test("no replay interrupts a step that works", async () => {
  const ends: ((value: string) => void)[] = [];
  const both = await start("t", async (_, task) => {
    const slow = task.step("slow", () => new Promise((end) => ends.push(end)));
    await task.step("quick", () => {});
    await task.step("free", () => ends.forEach((end) => end("freed")));
    return slow;
  });
  assert.deepEqual([await both.result(), ends.length], ["freed", 1]);
});

test("a vote expires", async () => {
  const asker = await start("t", (_, task) => task.vote("v", { question: "?", voters: ["ada", "bob"], needed: 2, within: "1m" }));
  await kit.vote("t:v", "ada", true);
  await assert.rejects(kit.vote("t:v", "eve", true), /'eve'/);
  assert.deepEqual([await asker.result(), seconds()], [{ status: "expired", decision: "t:v", votes: { ada: true } }, 60]);
});

test("the calls beside a wait come before the clock skips", async () => {
  const talk = await start("t", async (_, task) => {
    await (await task.request("ask")).reply(7);
    return task.signal("told", { timeout: "1s" });
  });
  const result = talk.result();
  await talk.signal("told", await talk.ask("ask", null));
  assert.deepEqual([await result, seconds()], [7, 0]);
});

test("signalOrStart begins again after the end", async () => {
  kit.worker.handle("echo", (_, task) => task.signal("say"));
  for (const [id, result] of ["aa", "bb", "ab"]) {
    assert.equal(await (await kit.client.signalOrStart("echo", null, { id: "t" }, "say", id, { id })).result(), result);
  }
});

test("untaken signals go to the next task", async () => {
  kit.worker.handle("echo", (_, task) => task.signal("say"));
  const send = (name: string, id: string) => kit.client.signalOrStart("echo", null, { id: "t" }, name, id, { id });
  for (const id of "abcd") await send(id === "c" ? "never" : "say", id);
  assert.equal(await kit.client.task("t").result(), "a");
  await kit.runFor(1000);
  await send("say", "e");
  await kit.runFor(1000);
  const results = [];
  for await (const { id } of kit.client.tasks({ kind: "echo" })) results.push(await kit.client.task(id).result());
  assert.deepEqual(results, [..."abde"]);
});

test("a task that takes no signal uses up one", async () => {
  kit.worker.handle("deaf", () => null);
  const send = (id: string) => kit.client.signalOrStart("deaf", null, { id: "t" }, "say", id, { id });
  await send("a");
  await kit.client.task("t").signal("say", "plain", { id: "plain" });
  for (const id of "bc") await send(id);
  await kit.runFor(1000);
  for (const id of ["a", "plain", "c"]) await send(id);
  await kit.runFor(1000);
  const ids = [];
  for await (const { id } of kit.client.tasks({ kind: "deaf" })) ids.push(id);
  assert.equal(ids.length, 4);
});

test("a failed task may still reply", async () => {
  const wallet = await start("t", async (_, task) => assert.fail(String(await task.signal("pay"))));
  await assert.rejects(wallet.ask("pay", 1, { id: "r1" }), { name: "MeshError", code: "no-reply-yet", message: /same id 'r1'/ });
});

test("says what a stuck task waits for", async () => {
  const stuck = await start("t", (_, task) => task.first("any", [task.signal("paid"), task.child("c", "ship", null)]));
  await assert.rejects(stuck.result(), /'signal:paid' or 'child:c'\n.*'t:c'.*handler.*'ship'/);
  const head = await start("head", () => assert.fail(), { key: "k" });
  const second = await start("next", () => 7, { key: "k" });
  await assert.rejects(second.result(), /'k~head' blocks/);
  await head.skip();
  assert.equal(await second.result(), 7);
});

test("finds code that would not survive a crash", async () => {
  const order = await start("order", async (_, task) => {
    let isPaid = false;
    await task.step("pay", () => (isPaid = true));
    await task.step(isPaid ? "ship" : "remind", () => {});
  });
  await assert.rejects(order.result(), /after step 'pay'.*step 'ship', but.*step 'remind'/);
  let clock = 0;
  const reader = await start("clock", async (_, task) => (await task.step("a", () => 0)) + clock++);
  await assert.rejects(reader.result(), /returned 0, but.*returned 1/);
});

test("a deploy meets open tasks", async () => {
  const old = await start("t", async (_, task) => task.sleep(await task.step("old", () => 5)));
  await kit.runFor(1);
  kit.use(new Worker(kit.client).handle("t", (_, task) => task.step("new", () => 1)));
  await assert.rejects(old.result(), /left out 'old'/);
});

test("refuses what it does not model", async () => {
  await assert.rejects(kit.client.start("t", null, { priority: 1 }), /NotModelled.*'priority'/);
  await assert.rejects(kit.client.memory("m").get("k"), /NotModelled.*memory/);
  await assert.rejects(kit.client.lock("l"), /NotModelled/);
  await assert.rejects(kit.worker.run(), /NotModelled.*worker/);
  await assert.rejects(kit.client.start("t", null, { retries: 101 }), /MeshError.*101/);
  await assert.rejects(kit.runFor(-1), /-1/);
  await start("parent", (_, task) => task.child("c", "t", null, { key: "k", keyTtl: "1h" }).catch(String));
  await assert.rejects(kit.runUntilIdle(), /NotModelled.*'serialTtl'/);
  await start("blocker", (_, task) => task.step("wait", () => kit.client.task(task.id).result()));
  await assert.rejects(kit.runUntilIdle(), /NotModelled.*while a handler runs/);
});

test("a cancel of open tasks leaves a failed workflow for a retry", async () => {
  let isDown = true;
  const task = await start("order", async (_, order) => {
    await order.step("charge", () => "paid");
    if (isDown) throw new PermanentFailure("the carrier is down");
    await order.signal("shipped");
  });
  await assert.rejects(task.result(), /the carrier is down/);
  await task.cancel({ ifOpen: true });
  await assert.rejects(task.result(), /failed/);
  isDown = false;
  await task.retry();
  await task.cancel({ ifOpen: true });
  await assert.rejects(task.result(), /cancelled/);
});
