/** A limiter that several kinds share. This test needs its own process, because a stall changes how all later runs end. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import pLimit from "p-limit";
import { type ContextHandler, kind } from "../src/index.js";
import { Ledger } from "./ledger.js";
import { holdStallTimers } from "./stall-timers.js";

const atLevel3 = (): Ledger => Object.assign(new Ledger(), { level: 3 });

test("a permit of an ended run goes to the handlers and steps of other kinds, and other ended runs stay as they are", async (t) => {
  const stallUntil = holdStallTimers(t);
  const [forHandler, forStep] = [pLimit(1), pLimit(1)];
  let hasSeenEnd = false;
  const bystander = kind("bystander");
  await atLevel3().run(bystander, async (_, task) => {
    await Promise.resolve();
    await (async () => await task.sleep(1).finally(() => (hasSeenEnd = true)))();
  });
  await atLevel3().run(bystander, async (_, task) => {
    const approval = task.signal("go").finally(() => (hasSeenEnd = true));
    await Promise.all([approval, approval]);
  });
  const waiters: [typeof forStep, ContextHandler][] = [
    [forStep, (_, task) => task.step("call", () => forStep(() => 1))],
    [forHandler, (_, task) => forHandler(() => task.step("call", () => 1))],
  ];
  for (const [limit, waiter] of waiters) {
    const ledger = atLevel3();
    await atLevel3().run(kind("holder"), (_, task) => limit(() => task.signal("go", { timeout: 1 })));
    const [report] = await Promise.all([ledger.run(kind("waiter"), waiter), stallUntil(() => ledger.warnings.length > 0)]);
    assert.equal(report?.result, "1");
    assert.match(ledger.notes.get("note:warnings") ?? "", /use a limiter or a mutex only inside a step/);
  }
  await atLevel3().run(kind("third"), (_, task) => forHandler(() => task.sleep(1)));
  await tick();
  assert.deepEqual([forHandler.activeCount, hasSeenEnd], [0, false]);
});
