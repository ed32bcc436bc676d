/** A listener beside a shield, an undo, a clean-up and the last step. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { book, ledgerAt, order, part, testInKit } from "./saga-kit.js";

testInKit("a cancel reaches a listener's child, while the shielded flow still drives its own", async (kit, log) => {
  kit.worker.handle(part, async (name, task) => [await book(task, log, String(name)), await task.signal("go")]).handle(order, async (_, task) => {
    task.listen("add", () => task.child("item", part, "item"));
    await task.uncancellable(async () => {
      const pay = task.child("pay", part, "pay");
      await task.sleep("1d");
      await pay.signal("go", 1);
      await pay;
    });
  });
  const handle = await kit.client.start(order, 1, { id: "o", deadline: "1h" });
  await handle.signal("add", 1);
  await assert.rejects(handle.result(), /expired/);
  assert.deepEqual([log, await kit.client.task("o:pay").result()], [["item"], ["pay", 1]]);
});

testInKit("an undo takes a signal of a listener, which then goes on with the next", async (kit) => {
  kit.worker.handle(order, async (_, task) => {
    const seen: string[] = [];
    await task.step("ship", () => 1, { undo: async () => seen.push(`undo ${await task.signal<number>("news")}`) });
    task.listen("news", (it) => seen.push(`listener ${String(it)}`));
    await task.unwind();
    await task.until(() => seen.length === 2);
    return seen;
  });
  const handle = await kit.client.start(order, 1);
  for (const it of [1, 2]) await handle.signal("news", it);
  assert.deepEqual(await handle.result(), ["undo 1", "listener 2"]);
});

for (const retries of [0, 1]) {
  testInKit(`a failed listener ${retries ? "whose retry succeeds leaves no warning" : "warns of the skipped clean-up"}`, async (kit, log) => {
    let tries = 0;
    kit.worker.handle(order, async (_, task) => {
      task.listen("extend", () => task.step("pay", () => assert(++tries > 1)));
      await task.sleep("1d").finally(() => task.uncancellable(() => task.step("free", () => log.push("freed"))));
    });
    const handle = await kit.client.start(order, 1, { retries });
    await handle.signal("extend", 1);
    await kit.runUntilIdle();
    assert.deepEqual(log, retries ? ["freed"] : []);
    assert.match(String((await handle.describe()).warnings), retries ? /^undefined$/ : /^a listener of 'extend' has failed/);
  });
}

test("a signal is heard if it comes, and the last step ends, while the answer to a read is on its way", async () => {
  const ledger = ledgerAt(5);
  ledger.later = () => () => undefined;
  const work = (): Promise<void> => new Promise((resolve) => {
    let passes = 0;
    ledger.onWire = async () => {
      if (++passes !== 2) return;
      ledger.entries.push({ name: "signal:add", value: "7" });
      resolve();
      await setImmediate();
    };
  });
  const report = await ledger.run(order, async (_, task) => {
    const items: unknown[] = [];
    task.listen("add", (it) => items.push(it));
    await task.step("last", work);
    return items;
  });
  assert.equal(report?.result, "[7]");
});
