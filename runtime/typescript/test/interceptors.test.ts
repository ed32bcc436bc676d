/** Headers and interceptors, in the test kit and at a peer. concurrent.test.ts draws them with crashes and races. */

import assert from "node:assert/strict";
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import pLimit from "p-limit";
import { Client, type Interceptor, kind, PermanentFailure, type TaskContext, type TaskHeaders, Worker } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Ledger } from "./ledger.js";
import { atPeer, unique, until, url } from "./peer.js";

const tenant = new AsyncLocalStorage<string | undefined>();
const tenants: Interceptor = {
  start: (_, next) => next(tenant.getStore() === undefined ? {} : { headers: { tenant: tenant.getStore()! } }),
  run: (task, next) => (task.headers["tenant"] ? tenant.run(task.headers["tenant"], next) : next()),
};
const job = kind("job", { retries: 0 });
const kitWith = (...interceptors: Interceptor[]): WorkflowKit => new WorkflowKit({ interceptors });
const ledgerWith = (...interceptors: Interceptor[]): Ledger => Object.assign(new Ledger(), { interceptors, level: 3 });

/** Logs each part with its end. */
function logging(log: string[]): Interceptor {
  const note = async (what: string, next: () => Promise<unknown>) => log.push(`${what}: ${String(await next().catch(String))}`);
  return {
    start: (task, next) => note(`start ${task.id}`, next),
    run: (task, next) => note(`run ${task.id} ${task.attempt}`, next),
    step: (task, step, next) => note(`step ${task.id} ${step.name}`, next),
  };
}

async function checkTravel(client: Client, worker: Worker, start = (): unknown => undefined): Promise<void> {
  const [parent, child] = [unique(), unique()];
  worker.handle(child, (_, task: TaskContext) => task.step("look", () => [tenant.getStore() ?? null, task.headers]));
  worker.handle(parent, async (isAfresh, task) => (isAfresh ? task.child("below", child, 0, { headers: { user: "bob" } }) : task.continueAsNew(true)));
  start();
  const headers = { user: "ada", note: "" };
  const expected = ["acme", { tenant: "acme", user: "bob", note: "" }];
  const key = unique();
  const started = await tenant.run("acme", () =>
    Promise.all([
      client.start(parent, false, { headers }),
      client.start(parent, false, { headers, key }),
      client.start(parent, false, { headers, key }),
      client.signalOrStart(child, 0, { id: unique(), headers: { user: "bob", note: "" } }, "go", 0),
    ]),
  );
  await client.start(parent, false, { id: started[0].id, headers: { user: "eve" } }); // the first headers stay
  assert.deepEqual((await started[1].describe()).headers, { ...headers, tenant: "acme" });
  for (const it of started) assert.deepEqual(await it.result(), expected);
  assert.deepEqual(await tenant.run("acme", () => client.run(parent, false, { headers })), expected);
  assert.deepEqual(await client.run(child, 0), [null, {}]);
}

test("headers travel from each form of start to children", async () => {
  const kit = kitWith(tenants);
  await checkTravel(kit.client, kit.worker);
});

test("headers travel through a peer, also from a schedule", atPeer, async (t) => {
  const client = new Client({ urls: url, interceptors: [tenants] });
  const worker = new Worker(client, { grace: 0 });
  t.after(() => worker.stop());
  await checkTravel(client, worker, () => tenant.run("boot", () => worker.start()));
  const name = unique();
  worker.handle(name, () => tenant.getStore());
  await tenant.run("other", () => client.schedules.put(name, "every 1h", name, 0, { task: { headers: { tenant: "acme" } } }));
  t.after(() => client.schedules.remove(name));
  assert.equal(await (await client.schedules.run(name)).result(), "acme");
});

test("the parts see each run, each try and each new child, but nothing of the library's own", async () => {
  const log: string[] = [];
  const kit = kitWith(logging(log));
  let tries = 0;
  kit.worker.handle("leaf", () => 1).handle("root", async (_, task: TaskContext) => {
    await task.all([task.now(), task.uuid(), task.random()]);
    await task.step("pay", () => (++tries < 2 ? Promise.reject(new Error("busy")) : "paid"));
    await task.child("c", "leaf", 0);
    await task.vote("v", { question: "?", voters: ["ada"], needed: 1, within: "1m" });
  });
  await (await kit.client.start("root", 0, { id: "t" })).result();
  assert.deepEqual(log, [
    ...["start t: undefined", "step t pay: Error: busy", "run t 1: waiting", "step t pay: paid", "start t:c: undefined"],
    ...["run t 2: waiting", "run t:c 1: completed", "run t 3: waiting", "run t 4: completed"],
  ]);
});

test("a lost run ends its interceptors, and does not wait for them", async () => {
  const log: string[] = [];
  const stuck: Interceptor = { run: (_, next) => next().then(() => new Promise(() => undefined)) };
  const execution = ledgerWith(stuck, logging(log)).start(job, () => new Promise(() => log.push("begun")));
  await until(() => log.length > 0);
  execution.abort();
  assert.equal(await execution.report, undefined);
  await until(() => log.includes("run t 1: lost"));
});

test("an interceptor cannot hide a failure or a wait, and its own error fails the attempt", async () => {
  const hiding: Interceptor = { run: (_, next) => next().catch(() => "fine"), step: (_, __, next) => next().catch(() => "fine") };
  const failing = (_: unknown, task: TaskContext) => task.step("a", () => Promise.reject(new Error("declined")));
  assert.equal((await ledgerWith(hiding).run(job, failing))?.error, "Error: declined");
  assert.deepEqual((await ledgerWith(hiding).run(job, (_, task) => task.signal("go")))?.waitFor, ["signal:go"]);
  const final: Interceptor = { run: (_, next) => next().finally(() => Promise.reject(new PermanentFailure("no"))) };
  for (const handler of [failing, () => 1, (_: unknown, task: TaskContext) => task.signal("go")]) {
    const { error, permanent, result, waitFor } = (await ledgerWith(final).run(job, handler))!;
    assert.deepEqual([error, permanent, result, waitFor], ["no", true, undefined, undefined]);
  }
});

test("a part that calls next never or twice gets an error, and the work runs at most once", async () => {
  for (const [calls, message] of [[0, "has ended without calling next"], [2, "calls next\\(\\) twice"]] as const) {
    const part = (...all: unknown[]): unknown => Array.from({ length: calls }, () => (all.at(-1) as () => unknown)());
    let works = 0;
    for (const name of ["run", "step"]) {
      const report = await ledgerWith({ [name]: part }).run(job, (_, task) => task.step("a", () => works++));
      assert.match(report?.error ?? "", new RegExp(`'${name}' of interceptor 1 ${message}`));
    }
    assert.equal(works, calls);
    await assert.rejects(kitWith(tenants, { start: part }).client.start(job, 0), new RegExp(`'start' of interceptor 2 ${message}`));
  }
  for (const it of [tenants, [{}], [null], [{ run: 1 }], [() => tenants]]) assert.throws(() => new Client({ interceptors: it as never }), /interceptor/);
});

test("a step that has timed out in an interceptor does not begin", async () => {
  const slow: Interceptor = { step: (_, { signal }, next) => until(() => signal.aborted).then(next) };
  let works = 0;
  const report = await ledgerWith(slow).run(job, (_, task) => task.step("a", () => works++, { timeout: 1 }));
  assert.deepEqual([report?.error?.split(":")[0], works], ["TimedOut", 0]);
});

test("a step does not begin after a cancel that came while an interceptor was waiting", atPeer, async (t) => {
  const [name, id, log] = [unique(), unique(), [] as string[]];
  const cancelling: Interceptor = {
    async step(_, __, next) {
      const beganAt = performance.now();
      await (await started).cancel();
      await until(() => performance.now() - beganAt > 110);
      await next().finally(() => log.push("ended"));
    },
  };
  const client = new Client({ urls: url, interceptors: [cancelling] });
  const started = client.start(name, 0, { id });
  const worker = new Worker(client, { grace: 0 }).handle(name, (_, task) => task.step("pay", () => log.push("paid"))).start();
  t.after(() => worker.stop());
  await until(() => log.includes("ended"));
  assert.deepEqual(log, ["ended"]);
});

test("a refused child waits for the steps that work", async () => {
  for (const refusal of [new Error("not now"), new PermanentFailure("never")]) {
    const ledger = ledgerWith({ start: () => Promise.reject(refusal) });
    const pay = async (): Promise<void> => {
      for (let left = 100; left > 0; left--) await tick();
    };
    const report = await ledger.run(job, (_, task) => Promise.all([task.step("pay", pay), task.step("quick", () => 1).then(() => task.child("c", "leaf", 0))]));
    assert.deepEqual([report?.error !== undefined, ledger.has("pay")], [true, true]);
  }
});

test("a bound next keeps its context in a shared queue", async () => {
  let last: Promise<unknown> = Promise.resolve();
  const elsewhere = tenant.run("other", () => new AsyncResource("queue"));
  const enqueue = (work: () => unknown): unknown => (last = last.then(() => elsewhere.runInAsyncScope(work)));
  const kit = kitWith(tenants, { step: (_, __, next) => enqueue(AsyncResource.bind(next)) });
  kit.worker.handle(job, (_, task) => task.step("look", () => tenant.getStore()));
  assert.equal(await kit.client.run(job, 0, { headers: { tenant: "acme" } }), "acme");
});

test("a kit takes the interceptors of a worker, unless it has a list of its own", async () => {
  const worker = new Worker(new Client({ interceptors: [tenants] })).handle(job, () => tenant.getStore() ?? "none");
  assert.equal(await tenant.run("caller", () => new WorkflowKit().use(worker).client.run(job, 0)), "caller");
  assert.equal(await tenant.run("caller", () => new WorkflowKit({ interceptors: [] }).use(worker).client.run(job, 0)), "none");
});

test("a refused child fails the attempt, and the retry starts the rest", async () => {
  const log: string[] = [];
  let refusals = 1;
  const guard: Interceptor = { start: (task, next) => tick().then(() => (task.id === "t:b" && refusals-- > 0 ? Promise.reject(new Error("not now")) : next())) };
  const kit = kitWith({ run: logging(log).run!.bind(null) }, guard);
  kit.worker.handle("leaf", (it) => it).handle("root", (_, task) => task.all(["a", "b", "c"].map((it) => task.child(it, "leaf", it))).catch(() => "caught"));
  assert.deepEqual(await kit.client.run("root", 0, { id: "t" }), ["a", "b", "c"]);
  assert.deepEqual(log.slice(0, 3), ["run t 1: Error: not now", "run t:a 1: completed", "run t 2: waiting"]);
});

test("interceptors that wait or refuse keep the order of a key", async () => {
  const kit = kitWith({
    async start({ id }, next) {
      for (let left = 9 - Number(id.at(-1)); left > 0; left--) await tick();
      if (id.endsWith("2")) throw new Error("refused");
      await next();
    },
  });
  const order: unknown[] = [];
  kit.worker.handle(job, (it) => order.push(it));
  const ends = await Promise.allSettled([0, 1, 2, 3].map((it) => kit.client.start(job, it, { key: "k", id: `t${it}` })));
  await kit.runUntilIdle();
  assert.deepEqual([order, ends[2]?.status], [[0, 1, 3], "rejected"]);
});

test("interceptors that wait neither hide a lost race nor make the order of calls uncertain", async () => {
  const slow = (...all: unknown[]): unknown => tick().then(() => (all.at(-1) as () => unknown)()).then(() => tick());
  const ledger = ledgerWith({ start: slow, run: slow, step: slow });
  const handler = async (_: unknown, task: TaskContext) => {
    const echoes = await Promise.all([1, 2].map(async (it) => task.child("c", "echo", await task.step("s", () => it))));
    await Promise.race([task.signal("go"), task.sleep(1)]).then(() => task.timer("late", 1));
    return echoes;
  };
  let report = await ledger.run(job, handler);
  for (; report?.waitFor; report = await ledger.run(job, handler)) {
    if (report.waitFor.includes("timer:late") && !ledger.has("signal:go")) ledger.entries.push({ name: "signal:go" });
    ledger.entries.push(...ledger.coming.splice(0));
  }
  assert.equal(report?.result, "[1,2]");
  assert.match(ledger.notes.get("note:warnings") ?? "", /^a branch that had lost a race has taken a signal 'go'.*$/);
});

test("a wait frees the permit that an interceptor holds", async () => {
  const limit = pLimit(1);
  const kit = kitWith({ run: (_, next) => limit(next) });
  kit.worker.handle(job, (it, task) => task.sleep("1h").then(() => it));
  assert.deepEqual(await Promise.all([kit.client.run(job, 1), kit.client.run(job, 2)]), [1, 2]);
});

test("a context reaches no other task of the kit", async () => {
  const kit = kitWith({
    run(task, next) {
      if (task.headers["tenant"]) tenant.enterWith(task.headers["tenant"]);
      return next();
    },
  });
  kit.worker.handle(job, () => tenant.getStore() ?? "none");
  const both = () => Promise.all([kit.client.run(job, 0, { headers: { tenant: "acme" } }), kit.client.run(job, 0)]);
  assert.deepEqual(await tenant.run("caller", both), ["acme", "none"]);
});

test("headers beyond the bounds are refused, also with those of a parent", async () => {
  const kit = kitWith(tenants);
  const many = (count: number): TaskHeaders => Object.fromEntries(Array.from({ length: count }, (_, at) => [`h${at}`, ""]));
  for (const headers of [many(17), { "a b": "" }, { a: 1 }, { a: undefined }, { a: "\ud800" }, { a: "é".repeat(4096) }, new Map([["a", "b"]]), null]) {
    await assert.rejects(kit.client.start(job, 0, { headers: headers as TaskHeaders }), { name: "InvalidValue", message: /header/ });
  }
  await assert.rejects(tenant.run("acme", () => kit.client.start(job, 0, { headers: many(16) })), /17 headers/);
  kit.worker.handle(job, (_, task) => task.child("c", "leaf", 0, { headers: { own: "" } }));
  await assert.rejects(kit.client.run(job, 0, { headers: many(16) }), /17 headers/);
});

test("a mesh below level 3 gets no header that it would drop", async () => {
  const adding: Interceptor = { start: (_, next) => next({ headers: { a: "b" } }) };
  for (const [interceptors, headers] of [[[adding], {}], [[], { a: "b" }]] as const) {
    const ledger = Object.assign(ledgerWith(...interceptors), { level: 2 });
    const report = await ledger.run(job, (_, task) => task.child("c", "leaf", 0, { headers }));
    assert.match(`${report?.permanent} ${report?.error} ${ledger.children.size}`, /^true .*finish the upgrade.* 0$/);
  }
  const message = "this request has no query parameter 'withHeaders'; leave it out";
  const send = async ({ path }: { path: string }) =>
    ({ status: path.includes("withHeaders=true") ? 400 : 200, headers: {}, body: Buffer.from(JSON.stringify({ error: "invalid", message, id: "t" })) });
  const client = new Client({ transport: { send }, interceptors: [adding] });
  const calls = [
    client.start(job, 0),
    client.start(job, 1, { key: "k" }),
    client.start(job, 2, { key: "k" }),
    client.signalOrStart(job, 0, { id: "t" }, "go", 0),
    client.schedules.put("s", "every 1h", job, 0, { task: { headers: { a: "b" } } }),
  ];
  await Promise.all(calls.map((it) => assert.rejects(it, /finish the upgrade/)));
  await new Client({ transport: { send } }).start(job, 0, { headers: {} });
});
