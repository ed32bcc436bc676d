/** Slow code beside a handler with a limiter of its own. This test needs its own process, because it shortens all intervals. */

import assert from "node:assert/strict";
import { mock, test } from "node:test";
import pLimit from "p-limit";
import type { ContextHandler } from "../src/index.js";

const startInterval = setInterval;
mock.method(globalThis, "setInterval", (action: () => void, millis: number) => startInterval(action, millis / 500));
const { kind } = await import("../src/index.js");
const { Ledger } = await import("./ledger.js");
const { until } = await import("./peer.js");

test("a rescue accuses no task that is just slow, and leaves runs with the behaviour of 0.4 alone", async () => {
  for (const isInStep of [true, false]) {
    const ledgerWith = (isAs04: boolean) => Object.assign(new Ledger(), { level: 4, isAs04 });
    const [old, holder, slow] = [ledgerWith(true), ledgerWith(false), ledgerWith(false)];
    const unwound: unknown[] = [];
    const limited: ContextHandler = (name, task) => pLimit(1)(() => task.sleep(1).finally(() => unwound.push(name)));
    await old.run(kind("old"), limited, "old");
    await holder.run(kind("holder"), limited, "holder");
    const work = () => until(() => holder.warnings.length + slow.warnings.length > 0);
    await slow.run(kind("slow"), (_, task) => (isInStep ? task.step("work", work) : work()));
    assert.deepEqual([unwound, slow.warnings, old.warnings], [["holder"], [], []]);
    assert.match(holder.warnings.join(), /^an ended run may hold a permit/);
  }
});
