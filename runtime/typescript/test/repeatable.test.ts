/** Which steps wait for a commit. The crashes are in exact-drawn.test.ts. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { type ExactContext, kind } from "../src/index.js";
import { ignore } from "../src/replay/host/host.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Ledger } from "./ledger.js";

const exact = kind("job", { exact: true });
const repeatable = { repeatable: true };

/** Returns a ledger to which no request leaves by itself. */
function withoutTimers(level = 4): Ledger {
  return Object.assign(new Ledger(), { level, seed: "s1", later: () => ignore });
}

/** Runs repeatable (R) and ordinary (O) steps. Returns the number of stored results at the end of each one's work. */
async function storedAt(steps: string, { level = 4, result = "" } = {}): Promise<number[]> {
  const ledger = withoutTimers(level);
  const counts: number[] = [];
  const work = async (): Promise<string> => {
    await tick();
    counts.push(ledger.entries.filter((it) => it.name.startsWith("step")).length);
    return result;
  };
  await ledger.run(exact, async (_, task) => {
    for (const [id, letter] of [...steps].entries()) await task.step("step", work, { id, repeatable: letter === "R" });
  });
  return counts;
}

test("only neighbouring repeatable steps share a commit", async () => {
  assert.deepEqual(await storedAt("RRR"), [0, 0, 0]);
  assert.deepEqual(await storedAt("RRORR"), [0, 0, 2, 3, 3]);
});

test("at most 32 results or 128 KiB are held back", async () => {
  assert.deepEqual((await storedAt("R".repeat(34))).slice(31), [0, 32, 32]);
  assert.deepEqual((await storedAt("R".repeat(10), { result: "x".repeat(15_000) })).slice(8), [0, 9]);
});

test("a repeatable step is an ordinary one below feature level 4", async () => {
  assert.deepEqual(await storedAt("RRR", { level: 3 }), [0, 1, 2]);
});

const OBSTACLES: Record<string, (task: ExactContext, read: () => Promise<boolean>) => Promise<unknown>> = {
  "inside uncancellable": (task, read) => task.uncancellable(read),
  "beside another step": async (task, read) => (await Promise.all([read(), task.step("other", () => 1, repeatable)]))[0],
  "after a caught failure": (task, read) => task.step("bad", () => Promise.reject(new Error("no")), { ...repeatable, finalFailure: true }).catch(read),
  "after a new state": (task, read) => {
    task.publish("half");
    return read();
  },
};

for (const [where, goOn] of Object.entries(OBSTACLES)) {
  test(`a repeatable step waits ${where}`, async () => {
    const ledger = withoutTimers();
    const report = await ledger.run(exact, async (_, task) => {
      await task.step("a", () => 1, repeatable);
      return goOn(task, () => task.step("b", () => ledger.has("a"), repeatable));
    });
    assert.equal(report?.error ?? report?.result, "true");
  });
}

test("a step that begins during a report is noted in the next one, with the results before it", async () => {
  let [sendLingering, answer] = [ignore, ignore];
  const ledger = withoutTimers();
  const answered = new Promise<void>((resolve) => (answer = resolve));
  ledger.onWire = () => answered;
  ledger.later = (action) => {
    sendLingering = action;
    return ignore;
  };
  const storedAfter = async (action: () => void): Promise<string[]> => {
    await tick();
    action();
    await tick();
    return ledger.requests.splice(0);
  };
  const report = await ledger.run(exact, async (_, task) => {
    await task.step("a", () => storedAfter(sendLingering), repeatable);
    return task.step("b", async () => [await storedAfter(answer), await storedAfter(sendLingering)], repeatable);
  });
  assert.equal(report?.result, JSON.stringify([["mesh.exact", "note:"], ["note:", "a"]]));
});

test("a repeatable step needs an exact kind, no undo and no atMostOnce", async () => {
  for (const [declared, options, why] of [[kind("job"), {}, "not exact"], [exact, { undo: ignore }, "an undo"], [exact, { atMostOnce: true }, "at most once"]] as const) {
    const report = await withoutTimers().run(declared, (_, task) => task.step("a", () => 1, { ...repeatable, ...options }));
    assert.match(String(report?.error), new RegExp(`step 'a' is repeatable, but .*${why}; `));
    assert.ok(report?.permanent);
  }
});

test("the kit runs each repeatable step once", async () => {
  await WorkflowKit.bothWays(async (kit) => {
    let works = 0;
    kit.worker.handle(exact, async (_, task) => {
      for (let id = 0; id < 40; id++) {
        await task.step("read", () => ++works, { id, repeatable: id !== 36 });
        if (id === 2) await task.sleep(1);
      }
    });
    await (await kit.client.start(exact, null)).result();
    assert.equal(works, 40);
  });
});

test("the kit finds a variable that a repeatable step sets", async () => {
  const kit = new WorkflowKit({ replayEveryStep: true, checks: false });
  kit.worker.handle(exact, async (_, task) => {
    let id = 0;
    await task.step("a", () => 1, repeatable);
    await task.step("b", () => ++id, repeatable);
    await task.step("c", () => 1, { id, ...repeatable });
  });
  await assert.rejects((await kit.client.start(exact, null)).result(), /would not survive a crash after step 'b'/);
});
