/** The history cache and kept runs. concurrent.test.ts draws them together with all other features. */

import assert from "node:assert/strict";
import { describe, it, test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import pLimit from "p-limit";
import { Client, type ContextHandler, type Interceptor, kind, type Task, Worker } from "../src/index.js";
import { Leftovers } from "../src/release05/leftovers.js";
import { deltaOf, HistoryCache, type RawHistory } from "../src/replay/host/history-cache.js";
import { WaitingTasks } from "../src/replay/host/waiting-tasks.js";
import { WorkflowKit } from "../src/testing/index.js";
import { hasMovedOn } from "../src/worker/checks.js";
import { Ledger } from "./ledger.js";
import { atPeer, direct, mockTimeouts, through, unique, until, url } from "./peer.js";

const loop = kind("loop", { keepAlive: 2 });
const keeping = (waiting = new WaitingTasks(1 << 20)): Ledger => Object.assign(new Ledger(), { level: 3, waiting });

/** Runs a handler to its end, and lets all timers end at each wait. Returns the result, and how often the handler has begun. */
async function finish(ledger: Ledger, handler: ContextHandler, atWait: () => unknown = () => 0, declared = loop): Promise<[string | undefined, number]> {
  let tops = 0;
  const counted: ContextHandler = (payload, task) => ++tops && handler(payload, task);
  for (;;) {
    const report = await ledger.run(declared, counted);
    if (!report?.waitFor) return [report?.result ?? report?.error, tops];
    ledger.entries.push(...ledger.coming.splice(0));
    await atWait();
  }
}

/** Notes the ends of runs. */
function watching(ends: string[]): Interceptor {
  return { run: async (task, next) => ends.push(`${task.id} ${await next()}`) };
}

test("the cache drops its oldest histories, and gives one only to the delta of its run", () => {
  const cache = new HistoryCache(10_000);
  const filled = (bytes: number): RawHistory => {
    const raw = cache.create();
    raw.add([{ name: "a", value: "-".repeat(bytes - 81) }]);
    return raw;
  };
  const take = (id: string, value: string): boolean => !!cache.take(id, deltaOf({ steps: [{ name: "note:cached", value }] }));
  assert.deepEqual([4095, 10_001, 4096, 4096, 4096].map((bytes, id) => cache.put(`t${id}`, 7, filled(bytes), false)), [false, false, true, true, true]);
  assert.deepEqual([take("t2", "7 1"), take("t3", "7 1"), take("t3", "7 1")], [false, true, false]);
  for (const other of ["8 1", "7 2", "7 1 0", "7 x"]) assert.ok(cache.put("t", 7, filled(4096), false) && !take("t", other), other);
});

test("a kept run gets the token and the attempt of each claim, and numbers its chunks anew", async () => {
  const ledger = keeping();
  const attempts: number[] = [];
  ledger.interceptors = [{ step: (task, _, next) => attempts.push(task.attempt) && next() }];
  const outcome = await finish(ledger, async (_, task) => {
    const seen = [];
    for (let turn = 0; turn < 3; turn++) {
      seen.push(task.token, task.attempt);
      await task.step("say", ({ emit }) => emit("hi"));
      await task.sleep(1);
    }
    return seen;
  }, undefined, kind("timed", { keepAlive: 1, timeout: "1m" }));
  assert.deepEqual([outcome, attempts], [["[1,1,2,2,3,3]", 1], [1, 2, 3]]);
  assert.deepEqual(ledger.requests.filter((it) => it.startsWith("note:chunk")), ["note:chunk:1:say", "note:chunk:1:say.2", "note:chunk:1:say.3"]);
  assert.deepEqual(ledger.requests.filter((it) => it.startsWith("sleep:")), ["sleep:1", "sleep:2", "sleep:3"]);
  assert.equal(ledger.requests.filter((it) => it === "note:policy").length, 4); // this ledger never stores that note
});

test("a run is not kept below level 3, after a chunk outside steps, or after a stray call", async () => {
  const sleeps: ContextHandler = (_, task) => task.sleep(1).then(() => 1);
  const [old, emitting, straying] = [Object.assign(keeping(), { level: 2 }), keeping(), keeping()];
  assert.deepEqual([await finish(old, sleeps), old.requests.includes("note:cached")], [["1", 2], false]);
  assert.deepEqual(await finish(emitting, (_, task) => task.emit("hi").then(() => task.sleep(1)).then(() => sleeps(_, task))), ["1", 3]);
  assert.match(emitting.warnings.join("|"), /^the handler emits a chunk outside its steps[^|]*$/);
  let stray = (): unknown => 0;
  const leaks: ContextHandler = (_, task) => {
    stray = () => task.publish(1);
    return sleeps(_, task);
  };
  assert.deepEqual(await finish(straying, leaks, () => stray()), ["1", 2]);
});

test("only the delta of its own report resumes a run", async () => {
  for (const other of [{ token: 7, length: 0 }, { token: 1, length: 1 }]) {
    const ledger = keeping();
    assert.deepEqual(await finish(ledger, (_, task) => task.sleep(1).then(() => 1), () => (ledger.cached = other)), ["1", 2]);
  }
});

test("the oldest run beyond the bound is evicted, and any run after 10 minutes", async (t) => {
  mockTimeouts(t);
  if (typeof setTimeout(() => undefined) === "number") return t.skip("the fake timers of this Node have no unref");
  const [waiting, evicted] = [new WaitingTasks(0), [] as string[]];
  for (const [id, declared] of [["other", kind("other", { keepAlive: 1 })], ["a", loop], ["b", loop], ["c", loop]] as const) {
    const parked = { token: 1, resume: () => undefined, evict: async () => evicted.push(id) && waiting.remove(id, parked) };
    waiting.park(id, declared, parked);
  }
  t.mock.timers.tick(599_999);
  assert.deepEqual(evicted, ["a"]);
  t.mock.timers.tick(1);
  assert.deepEqual(evicted.sort(), ["a", "b", "c", "other"]);
});

test("only a parked run says that it is kept", async () => {
  for (const [keepAlive, value] of [[0, "2"], [1, "2 kept"]] as const) {
    const ledger = keeping();
    ledger.entries.push({ name: "signal:large", value: "1".repeat(5_000) });
    const report = await ledger.run(kind("said", { keepAlive }), (_, task) => task.signal("go"));
    assert.deepEqual(report?.steps.at(-1), { name: "note:cached", value });
  }
});

test("parked runs are checked after 2 s, in turn, and evicted only by a certain answer", (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const waiting = new WaitingTasks(0);
  const next = (): string => waiting.nextToCheck(2).map(([id]) => id).join("");
  for (const id of "abc") waiting.park(id, kind("many", { keepAlive: 3 }), { token: 1, resume: () => undefined, evict: async () => 0 });
  now = 1_999;
  assert.equal(next(), "");
  now = 2_000;
  assert.deepEqual([next(), next(), next()], ["ab", "ca", "bc"]);
  const staying = [{}, { error: "unavailable" }, { status: "queued", token: 1 }, { status: "running", token: 1 }, { status: "completed", stale: true }] as const;
  const leaving = [{ error: "gone" }, { error: "not-found" }, { status: "queued", token: 2 }, { status: "failed", token: 1 }, { status: "cancelled" }] as const;
  assert.deepEqual([staying.filter((it) => hasMovedOn(1, it)), leaving.filter((it) => !hasMovedOn(1, it))], [[], []]);
});

test("an earlier claim can neither abort nor evict the run that a later one has resumed", async () => {
  const ledger = keeping();
  const handler: ContextHandler = async (_, task) => [await task.signal("go"), await task.signal("go"), task.abortSignal.aborted];
  const first = ledger.start(loop, handler);
  await first.report;
  ledger.entries.push({ name: "signal:go", value: "1" }, { name: "signal:go:2", value: "2" });
  ledger.cached = { token: 1, length: 0 };
  const second = ledger.start(loop, () => "replayed");
  first.abortAll(new Error("the session has ended"));
  first.evict?.();
  assert.equal((await second.report)?.result, "[1,2,false]");
});

test("a parked run gives back the permit for which another handler waits", async () => {
  const [limit, limited, ends] = [pLimit(1), kind("limited", { keepAlive: 1 }), [] as string[]];
  const ledger = Object.assign(keeping(), { interceptors: [watching(ends)] });
  await ledger.run(limited, (_, task) => limit(() => task.sleep(1)));
  assert.equal(limit.activeCount, 1);
  Leftovers.of(limited)["unwindAll"](); // as after a stall of 10 s
  while (ends.length === 0 || limit.activeCount > 0) await tick();
  assert.deepEqual(ends, ["t waiting"]);
});

test("the kit takes the option, and replays at each wait", async () => {
  const kit = new WorkflowKit();
  let tops = 0;
  kit.worker.handle(loop, (_, task) => ++tops && task.sleep("1d").then(() => tops));
  assert.equal(await kit.client.run(loop, null), 2);
  assert.throws(() => kind("loop", { keepAlive: 10_001 }), /'keepAlive' of kind 'loop' cannot be 10001; choose 0 to 10000/);
  assert.throws(() => new Worker(kit.client, { historyCacheBytes: -1 }), /historyCacheBytes cannot be -1/);
});

describe("a worker's waiting tasks", atPeer, () => {
  async function waits(_: unknown, task: Task): Promise<void> {
    task.publish("waits");
    await task.signal("go");
    await task.signal("go");
  }

  for (const [keepAlive, historyCacheBytes] of [[0, undefined], [1, undefined], [1, 0]]) {
    it(`read only the new entries, with keepAlive ${keepAlive} and the cache ${historyCacheBytes}`, async (t) => {
      let [reads, tops] = [0, 0];
      const [client, warnings] = await through(t, (line) => void (reads += Number(line.includes("/steps?"))));
      const served = kind<null, number>(unique(), { keepAlive });
      const worker = new Worker(client, { historyCacheBytes }).handle(served, async (_, task) => {
        tops++;
        let sum = 0;
        for (let turn = 1; turn <= 8; turn++) {
          sum += (await task.step("load", () => "-".repeat(200_000))).length; // more than a claim holds
          task.publish(turn);
          await task.sleep(20);
        }
        return sum;
      }).start();
      t.after(() => worker.stop());
      assert.deepEqual([await direct.run(served, null), warnings], [1_600_000, []]);
      assert.ok(reads <= 8, `${reads} reads`);
      assert.equal(tops, keepAlive ? 1 : 9);
    });
  }

  it("need no slot, and are evicted by their bound, their clean-up and the stop", async (t) => {
    const [ends, served] = [[] as string[], kind(unique(), { keepAlive: 2 })];
    const client = new Client({ urls: url, interceptors: [watching(ends)] });
    const worker = new Worker(client, { concurrency: 1 }).handle(served, async (_, task) => {
      task.publish("waits");
      await task.signal("go");
    }).start();
    t.after(() => worker.stop());
    const tasks = [];
    for (let count = 0; count < 3; count++) {
      const task = await direct.start(served, null);
      await until(() => task.state());
      tasks.push(task);
    }
    const [a, b, c] = tasks.map((it) => it.id);
    await tasks[1]!.cancel();
    await until(() => ends.length === 3);
    await worker.stop();
    assert.deepEqual(ends, [`${a} waiting`, `${b} waiting`, `${b} completed`, `${c} waiting`]);
  });

  it("are evicted when the slots of their kind are jammed", async (t) => {
    const [ends, shared, own, busy] = [[] as string[], kind(unique(), { keepAlive: 1 }), kind(unique(), { keepAlive: 1, concurrency: 1 }), kind(unique())];
    const worker = new Worker(new Client({ urls: url, interceptors: [watching(ends)] }), { concurrency: 1 });
    worker.handle(shared, waits).handle(own, waits).handle(busy, () => until(() => ends.length > 0)).start();
    t.after(() => worker.stop());
    const tasks = [await direct.start(shared, null), await direct.start(own, null)];
    for (const task of tasks) await until(() => task.state());
    await direct.run(busy, null);
    assert.deepEqual(ends.filter((it) => it.endsWith("waiting")), [`${tasks[0]!.id} waiting`]);
  });

  it("are evicted when another worker has run their task, but not by a failed check", async (t) => {
    const [ends, served] = [[] as string[], kind(unique(), { keepAlive: 2 })];
    let [checks, isCutOff] = [0, false];
    const [client] = await through(t, (line) => {
      if (line.includes("?ids=") && line.includes(",") && ++checks === 1) return { status: 400, json: {} };
      return isCutOff && line === "POST /v1/work" ? "drop request" : undefined;
    }, [watching(ends)]);
    const worker = new Worker(client).handle(served, waits).start();
    t.after(() => worker.stop());
    const [moving, staying] = [await direct.start(served, null), await direct.start(served, null)];
    await until(() => checks > 2);
    assert.equal(ends.length, 0);
    isCutOff = true;
    worker.handle(kind(unique()), () => 0); // replaces the waiting claim
    const other = new Worker(direct).handle(served, waits).start();
    t.after(() => other.stop());
    await moving.signal("go", 1);
    await until(() => ends.length > 0);
    assert.deepEqual([ends, (await staying.describe()).status], [[`${moving.id} waiting`], "queued"]);
  });

  it("must not wait with a lock that they have taken after an earlier wait", async (t) => {
    const [served, name] = [kind(unique(), { keepAlive: 1 }), unique()];
    const worker = new Worker(direct).handle(served, async (_, task) => {
      await task.sleep(1);
      await task.step("lock", async () => void (await direct.lock(name)));
      await task.sleep(1);
    }).start();
    t.after(() => worker.stop());
    await assert.rejects(direct.run(served, null), /waits while it holds lock/);
    await (await direct.lock(name)).release();
  });
});
