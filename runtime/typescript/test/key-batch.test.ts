import assert from "node:assert/strict";
import { test } from "node:test";
import { type ContextHandler, type Kind, kind, type TaskContext, Worker } from "../src/index.js";
import { execute } from "../src/replay/execution.js";
import type { Report } from "../src/replay/host/run.js";
import { withBatch } from "../src/replay/key-batch.js";
import { atPeer, direct, mockTimeouts, unique } from "./peer.js";

const counter = kind("counter", { onlyState: true, timeout: "1m" });

/** Adds a number to the state; 0 leaves it, and null removes it. */
async function add(amount: unknown, task: TaskContext): Promise<number> {
  const sum = ((await task.keyState<number>()) ?? 0) + Number(amount);
  task.setKeyState(amount === null ? undefined : sum);
  return sum;
}

interface Setting {
  readonly declared?: Kind;
  readonly level?: number;
  readonly report?: Report;
  readonly ageMillis?: number;
}

/** Returns the requests that a head with the state 10 gets from its batch. The head has always the same age. */
async function requestsOf(payloads: unknown[], handler: ContextHandler, setting: Setting = {}): Promise<string[]> {
  const { declared = counter, level = 3, report = { result: "10", steps: [] }, ageMillis = -60_000 } = setting;
  const own = { kind: declared.name, token: 1, attempt: 1, serialKey: "k" };
  const batch = payloads.map((it, at) => ({ ...own, id: `t${at}`, ticket: `${at}.x`, payload: JSON.stringify(it) }));
  const head: Parameters<typeof withBatch>[0] = {
    claimed: { ...own, id: "head", notes: true, level, batch },
    get startedAt() {
      return performance.now() - ageMillis;
    },
    begin: (run) => execute(run, declared, handler),
    warnOf: () => undefined,
  };
  return (await withBatch(head, declared, report, "10")).steps.map((it) => `${it.name.replace("note:batch", "")}=${it.value}`);
}

test("each task of a batch sees the state of the one before it", async () => {
  assert.deepEqual(await requestsOf([1, 0, null, 5], add), [
    "=", ":key:0.x=11", ":result:0.x=11", ":result:1.x=11", ":key:2.x=", ":result:2.x=11", ":key:3.x=5", ":result:3.x=5",
  ]);
});

test("a task that fails or needs the mesh ends the batch, and none of its steps begins", async () => {
  let works = 0;
  const enders: ((task: TaskContext) => unknown)[] = [
    () => Promise.reject(new Error("declined")),
    (task) => task.step("work", () => works++),
    (task) => task.uncancellable(() => task.step("work", () => works++, { atMostOnce: true })),
    (task) => task.uuid(),
    (task) => task.sleep(1),
    (task) => task.signal("go"),
    (task) => void task.child("child", "echo", 1),
    (task) => task.emit("hi"),
    (task) => task.tag("a", "b"),
    (task) => task.publish(1),
    (task) => task.continueAsNew(1),
    () => "-".repeat(300_000),
    () => "-".repeat(128 * 1024),
    () => new (class Unknown { field = 1; })(),
  ];
  for (const ender of enders) {
    const requests = await requestsOf([1, "end", 1], (it, task) => (it === "end" ? ender(task) : add(it, task)));
    assert.deepEqual([requests, works], [["=", ":key:0.x=11", ":result:0.x=11"], 0], String(ender));
  }
});

test("a slow task is stopped, and a slow head has no batch", async (t) => {
  mockTimeouts(t);
  let signal: AbortSignal | undefined;
  const slow: ContextHandler = (it, task) => {
    if (it !== "slow") return add(it, task);
    signal = task.abortSignal;
    return new Promise(() => t.mock.timers.tick(251));
  };
  assert.deepEqual(await requestsOf([1, "slow", 1], slow, { ageMillis: 0 }), ["=", ":key:0.x=11", ":result:0.x=11"]);
  assert.ok(signal?.aborted);
  assert.deepEqual(await requestsOf([1], add, { ageMillis: 51 }), ["="]);
});

test("a batch needs the option, level 3 and a result of the head", async () => {
  const settings: Setting[] = [{ declared: kind("plain") }, { level: 2 }, { report: { error: "no", steps: [] } }, { report: { waitFor: ["sleep:1"], steps: [] } }];
  for (const setting of settings) assert.deepEqual(await requestsOf([1], add, setting), []);
});

test("the tasks of a key share runs, and count in their order", atPeer, async (t) => {
  const [served, key] = [kind<number, number>(unique(), { onlyState: true }), unique()];
  const tasks = await Promise.all(Array.from({ length: 60 }, (_, n) => direct.start(served, n, { key })));
  const [works, tokens] = [[] as number[], new Set<number>()];
  const worker = new Worker(direct).handle(served, async (n, task) => {
    tokens.add(task.token);
    if (n % 25 === 24) await task.step("work", () => works.push(n));
    return add(1, task);
  }).start();
  t.after(() => worker.stop());
  assert.deepEqual(await Promise.all(tasks.map((it) => it.result())), tasks.map((_, n) => n + 1));
  assert.deepEqual(works, [24, 49]);
  assert.ok(tokens.size < tasks.length, "some tasks have had no claim of their own");
});
