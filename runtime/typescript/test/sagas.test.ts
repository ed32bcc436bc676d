/** Sagas as a user tests them in the kit, and the ways of a cancel and a stop through a real worker. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { type ExactContext, type ExactHandler, kind, PermanentFailure, type RunningStep, Worker } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { atPeer, direct, unique, until, url } from "./peer.js";
import { PATIENCE_MILLIS, scaled } from "./timing.js";

const [order, part] = [kind("order", { exact: true, retries: 1 }), kind("part", { exact: true })];
const decline = (): never => {
  throw new PermanentFailure("declined");
};

function book(task: ExactContext, log: string[], name: string, work: (step: RunningStep) => unknown = () => name) {
  return task.step(name, work, { undo: (was) => task.step(`undo-${name}`, () => void log.push(`${name}=${String(was.result)}`)) });
}

test("a failure for good lets the other branches clean up before the undos", () =>
  WorkflowKit.bothWays(async (kit) => {
    const log: string[] = [];
    kit.worker.handle(order, async (_, task) => {
      await book(task, log, "room");
      const cleanUp = () => task.uncancellable(() => task.sleep("1s").then(() => task.step("tell", () => log.push("told"))));
      await Promise.all([task.signal("go").finally(cleanUp), task.step("pay", decline)]);
    });
    await assert.rejects(kit.client.run(order, 1), /declined/);
    assert.deepEqual(log, ["told", "room=room"]);
  }));

test("continueAsNew drops the child of another branch, and lets the steps of a third one go on", () =>
  WorkflowKit.bothWays(async (kit) => {
    const log: string[] = [];
    kit.worker.handle(part, (_, task) => task.signal("never"));
    kit.worker.handle(order, async (round, task) => {
      if (round === 2) return log.join();
      const ship = async () => await task.child("ship", part, 1);
      const work = async () => {
        for (const name of ["a", "b", "c"]) await task.step(name, () => log.push(name));
      };
      await Promise.race([ship(), task.sleep("1s")]);
      return Promise.all([work(), task.continueAsNew(2)]);
    });
    assert.equal(await kit.client.run(order, 1), "a,b,c");
  }));

test("a branch that fails to continue as new wakes the branches that it has dropped", () =>
  WorkflowKit.bothWays(async (kit) => {
    kit.worker.handle(part, decline);
    kit.worker.handle(order, async (_, task) => {
      void task.child("ship", part, 1);
      return (await Promise.allSettled([task.signal("never"), task.continueAsNew(2)])).map((it) => it.status);
    });
    assert.deepEqual(await kit.client.run(order, 1), ["rejected", "rejected"]);
  }));

test("a deadline undoes an exact child before its parent, and restores the state of the key", () =>
  WorkflowKit.bothWays(async (kit) => {
    const log: string[] = [];
    kit.worker.handle(part, async (_, task) => [await book(task, log, await task.signal<string>("item")), await task.sleep("9d")]);
    kit.worker.handle(order, async (_, task) => {
      await task.step("count", () => 1, { undo: () => task.setKeyState(0) });
      task.setKeyState(1);
      await book(task, log, "pay");
      await task.child("ship", part, 1).signal("item", "seat");
    });
    const handle = await kit.client.start(order, 1, { key: "k", deadline: "1d" });
    await kit.runFor("1h");
    assert.equal((await kit.client.key("k")).state, 1);
    await assert.rejects(handle.result(), /expired/);
    assert.deepEqual([log, (await kit.client.key("k")).state], [["seat=seat", "pay=pay"], 0]);
  }));

test("an exact task undoes only in its last attempt, and then refuses a retry", (t) =>
  WorkflowKit.bothWays(async (kit) => {
    t.mock.method(console, "warn", () => undefined);
    const log: string[] = [];
    kit.worker.handle(order, async (_, task) => [await book(task, log, "room"), await book(task, log, "pay", () => assert.fail(`down ${log.push("try")}`))]);
    const handle = await kit.client.start(order, 1);
    await assert.rejects(handle.result(), /down 3/);
    assert.deepEqual(log, ["try", "try", "try", "pay=undefined", "room=room"]);
    await assert.rejects(handle.retry(), /has undone its work/);
  }));

test("a failed undo leaves an exact task stuck, and a terminated child its parent", (t) =>
  WorkflowKit.bothWays(async (kit) => {
    t.mock.method(console, "warn", () => undefined);
    const log: string[] = [];
    kit.worker.handle(part, (_, task) => task.step("seat", decline, { undo: () => task.step("free", decline) }));
    kit.worker.handle(order, async (_, task) => [await book(task, log, "pay"), await task.child("ship", part, 1)]);
    const handle = await kit.client.start(order, 1, { id: "o" });
    await assert.rejects(handle.result(), /'o:ship' is stuck: the undo of 'seat' has failed/);
    assert.deepEqual(await kit.client.task("o:ship").terminate(), ["seat"]);
    await assert.rejects(handle.result(), /supply its outcome/);
    assert.equal((await handle.describe()).stuck, true);
    await handle.repair({ action: "supply", entry: "child:ship", result: "by hand" });
    assert.deepEqual([await handle.result(), log], [["pay", "by hand"], []]);
  }));

test("an exact task waits for a timed-out try before its undo, inside its interceptors", async () => {
  const log: string[] = [];
  const kit = new WorkflowKit({ checks: false, interceptors: [{ run: (_, next) => next().finally(() => log.push("end")) }] });
  const slow = ({ signal }: RunningStep) => once(signal, "abort").then(() => setTimeout(20)).then(() => log.push("charge"));
  kit.worker.handle(order, (_, task) => task.step("pay", slow, { timeout: 1, retries: 0, undo: () => task.step("refund", () => log.push("refund")) }).catch(String));
  await kit.client.run(order, 1);
  assert.deepEqual(log, ["charge", "refund", "end"]);
});

test("a try that obeys its time-out is not lost", async (t) => {
  const now = performance.now();
  t.mock.method(performance, "now", () => now); // a stall must not use up the grace before its timer has started
  const kit = new WorkflowKit({ checks: false });
  const slow = ({ signal }: RunningStep) => once(signal, "abort").then(() => setTimeout(20));
  kit.worker.handle(order, (_, task) => task.step("pay", slow, { timeout: 1, undo: () => undefined }));
  const handle = await kit.client.start(order, 1);
  await assert.rejects(handle.result(), /more than 1 ms/);
  assert.doesNotMatch(JSON.stringify(await handle.describe()), /lost:|may still act/);
});

test("a task with its own time-out has the retries of its kind", atPeer, async (t) => {
  const declared = kind(unique(), { exact: true });
  let tries = 0;
  const worker = new Worker(direct).handle(declared, (_, task) => task.step("slow", async () => ++tries > 1 || (await until(() => tries > 1)))).start();
  t.after(() => worker.stop());
  await direct.run(declared, 1, { timeout: scaled(1000) });
});

test("other kinds refuse the calls of sagas, and name the remedy", async (t) => {
  t.mock.method(console, "warn", () => undefined);
  const calls: ExactHandler[] = [(_, it) => book(it, [], "a"), (_, it) => it.unwind(), (_, it) => it.child("a", part, 1).cancel(), (_, it) => it.giveUp(it.child("a", part, 1))];
  for (const call of calls) {
    const kit = new WorkflowKit();
    kit.worker.handle("plain", call);
    await assert.rejects(kit.client.run("plain", 1), /\{ exact: true \}/);
  }
});

test("a cancel at a peer aborts the working step, whose undo gets its result", atPeer, async (t) => {
  const [declared, log] = [kind(unique(), { exact: true }), [] as string[]];
  const worker = new Worker(direct).handle(declared, async (isChild, task) => {
    await book(task, log, isChild ? "seat" : "pay", ({ signal }) => (isChild ? log.push("works") && once(signal, "abort").then(() => "late") : "paid"));
    await task.child("ship", declared, true);
  }).start();
  t.after(() => worker.stop());
  const handle = await direct.start(declared, false);
  await until(() => log.length);
  await handle.cancel();
  await assert.rejects(handle.result(), /cancelled/);
  assert.deepEqual(log, ["works", "seat=late", "pay=paid"]);
});

test("a stopping worker hands its task over between two steps", atPeer, async (t) => {
  const declared = kind(unique(), { exact: true, retries: 0 });
  let stopped: Promise<void> | undefined;
  const [first, second] = ["first", "second"].map((name) => new Worker(direct).handle(declared, async (_, task) => {
    const pay = (): Promise<string> => {
      stopped ??= first!.stop();
      return setTimeout(50, name);
    };
    return [await task.step("ada", pay, { atMostOnce: true }), await task.step("bob", pay, { atMostOnce: true })];
  }));
  t.after(() => Promise.all([first!.stop(), second!.stop()]));
  first!.start();
  const handle = await direct.start(declared, 1);
  await until(() => stopped?.then(() => true));
  second!.start();
  assert.deepEqual(await handle.result(), ["first", "second"]);
});

test("the mesh learns of a first step that blocks the event loop", atPeer, async (t) => {
  const [declared, id] = [kind(unique(), { exact: true, retries: 0 }), unique()];
  const program = `import { Client } from "${new URL("../src/index.js", import.meta.url).href}";
    const handle = new Client({ urls: "${url}" }).task("${id}");
    for (;; await new Promise((it) => setTimeout(it, 50))) for await (const it of handle.history()) if (it.name === "mesh.exact") process.exit();`;
  const block = (): void => void execFileSync(process.execPath, ["--input-type=module", "-e", program], { timeout: PATIENCE_MILLIS });
  const worker = new Worker(direct).handle(declared, (_, task) => task.step("reserve", block)).start();
  t.after(() => worker.stop());
  await direct.run(declared, 1, { id });
});
