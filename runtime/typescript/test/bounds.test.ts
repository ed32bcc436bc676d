/** Handlers with more waits, listeners and undos than one report can name. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { kind, type SagaHandler, Worker } from "../src/index.js";
import { WaitingTasks } from "../src/replay/host/waiting-tasks.js";
import { WorkflowKit } from "../src/testing/index.js";
import { TaskRecord } from "../src/testing/record.js";
import { checkRoom, whyFull } from "../src/testing/room.js";
import { atPeer, direct, unique, until } from "./peer.js";
import { decline, ledgerAt, order, part } from "./saga-kit.js";

const upTo = (length: number): number[] => Array.from({ length }, (_, index) => index);

const WIDE: Record<string, SagaHandler> = {
  branches: (_, task) => Promise.race(upTo(1000).map(async (it) => [await task.signal(`guest${it}`), task.version("new")])),
  listeners: async (_, task) => {
    let heard: unknown;
    for (const it of upTo(1000)) task.listen(`guest${it}`, (value) => (heard = value));
    await task.until(() => heard);
    return [heard, task.version("new")];
  },
};
for (const [what, handler] of Object.entries(WIDE)) {
  test(`the last of 1,000 ${what} gets its signal`, () =>
    WorkflowKit.bothWays(async (kit) => {
      kit.worker.handle(order, handler);
      const handle = await kit.client.start(order, 1);
      await kit.runUntilIdle();
      await handle.signal("guest999", "yes");
      assert.deepEqual(await handle.result(), ["yes", true]);
    }));

  test(`the last of 1,000 ${what} gets its signal at a peer`, atPeer, async (t) => {
    const declared = kind(unique(), { exact: true });
    const worker = new Worker(direct).handle(declared, handler).start();
    t.after(() => worker.stop());
    const handle = await direct.start(declared, 1);
    await until(() => handle.describe().then((it) => it.status === "queued" && it.attempt));
    await handle.signal("guest999", "yes");
    assert.deepEqual(await handle.result(), ["yes", true]);
  });
}

const lastTimesOut: SagaHandler = (_, task) => Promise.race([...upTo(1000).map((it) => task.signal(`guest${it}`)), task.sleep("1h")]).then(() => "over");

test("a time-out fires behind 1,000 other waits", async () => {
  const kit = new WorkflowKit();
  kit.worker.handle(order, lastTimesOut);
  assert.equal(await kit.client.run(order, 1), "over");
});

test("below level 5, a wide wait names its timers first, and warns", async () => {
  const ledger = ledgerAt(4);
  const { waitFor = [] } = (await ledger.run(order, lastTimesOut))!;
  assert.deepEqual([waitFor.length, waitFor[0], waitFor.at(-1)], [100, "sleep:1", "signal:guest98"]);
  assert.match(String(ledger.notes.get("note:warnings")), /more than 100 events/);
});

test("many children are settled and undone without a replay for each", async () => {
  const ledger = ledgerAt(5);
  ledger.waiting = new WaitingTasks(0);
  let runs = 0;
  const handler: SagaHandler = (_, task) => {
    runs++;
    for (const id of upTo(40)) void task.child("seat", part, 1, { id, undo: () => task.child("back", part, 1) });
    decline();
  };
  let report = await ledger.run(order, handler);
  assert.deepEqual(report?.waitFor, ["child:seat~39"]);
  for (; report?.waitFor; report = await ledger.run(order, handler)) ledger.entries.push(...ledger.coming.splice(0));
  assert.deepEqual([report?.error, ledger.children.size, runs], ["declined", 80, 2]);
});

test("in the kit, requests fill no history, and leave room for other signals", () => {
  const task = new TaskRecord({ id: "t", kind: "order" }, 0);
  task.append("mesh.exact");
  for (const it of upTo(12_500)) for (const mark of ["heard", "reply"]) task.append(`${mark}:signal:status:${it + 2}`);
  assert.equal(whyFull(task), undefined);
  assert.throws(() => checkRoom(task, "status"), /has no room/);
  assert.doesNotThrow(() => checkRoom(task, "delivered"));
});
