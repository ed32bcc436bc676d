/** The rules of exact kinds that neither the suite of histories nor the drawn programs show. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import v8 from "node:v8";
import { z } from "zod";
import { type CallId, type ContextHandler, kind, type Pending, type ResumableStep, type TaskContext } from "../src/index.js";
import { nameWithId } from "../src/replay/history/identities.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Ledger } from "./ledger.js";

const [exact, plain] = [kind("job", { exact: true }), kind("job")];
const atLevel4 = (): Ledger => Object.assign(new Ledger(), { level: 4, seed: "s1" });
const failWith = (error: Error) => (): never => {
  throw error;
};

/** Compiles only if the stand-in of a test needs no key and no number of the try. */
export const standIn: Pick<TaskContext, "step"> = { step: <T>(_: string, work: (step: ResumableStep) => T | PromiseLike<T>) => work({} as ResumableStep) as Pending<T> };

test("an id is escaped, shortened or refused", () => {
  const ids = ["ada@x.org", "_~é", -7, "x".repeat(64), "x".repeat(65)];
  assert.deepEqual(ids.map((it) => nameWithId("a", it).slice(2)), ["ada_40x.org", "_5F_7E_C3_A9", "-7", ids[3], `${"x".repeat(31)}~9537c5fdf120482f7d58d25e9ed583f5`]);
  for (const id of [null, 1.5, 2 ** 53, {}, "\ud800"]) assert.throws(() => nameWithId("a", id as CallId), /the id of 'a' is .*; give a text/);
  assert.throws(() => kind("job", { exact: true, strict: false }), /implies 'strict'/);
});

test("a repeated name fails the task past each catch, with the rule and the remedy", async () => {
  const calls: ContextHandler[] = [(_, it) => it.step("a", () => 1), (_, it) => it.child("a", "echo", 1, { id: 7 }), (_, it) => it.timer("a", 1)];
  for (const call of calls) {
    const report = await atLevel4().run(exact, (_, task) => Promise.allSettled([call(_, task), call(_, task)]));
    assert.match(`${report?.permanent} ${report?.error}`, /^true .*'a' twice.*rule 4.*\{ id: item.id \}/);
  }
});

test("an exact run installs no promise hooks", async (t) => {
  const { mock } = t.mock.method(v8.promiseHooks, "createHook");
  await atLevel4().run(exact, (_, task) => task.step("a", () => 1));
  assert.equal(mock.callCount(), 0);
  await atLevel4().run(plain, (_, task) => task.step("a", () => 1));
  assert.ok(mock.callCount() > 0);
});

test("below level 4, an exact kind ignores ids, and says so once", async () => {
  const ledger = Object.assign(new Ledger(), { level: 3 });
  const handler: ContextHandler = (_, task) => task.all([1, 2].map((id) => task.step("a", (it) => it.name, { id })));
  for (let run = 0; run < 2; run++) assert.equal((await ledger.run(exact, handler))?.result, '["a","a.2"]');
  assert.deepEqual(ledger.warnings.map((it) => it.includes("needs feature level 4")), [true]);
});

test("a loop that has begun without strict may still pick other hosts, and a strict one is still matched by its payloads", async () => {
  const poll = (hosts: string): ContextHandler => async (_, task) => {
    let seen = "";
    for (const [id, host] of [...hosts].entries()) seen += String((await task.all([task.child("poll", "mirror", host, { id }), task.timer("pause", 1, { id })]))[0]);
    return seen;
  };
  for (const strict of [false, true]) {
    const ledger = atLevel4();
    while ((await ledger.run(kind("job", { strict }), poll("ab")))?.waitFor) ledger.entries.push(...ledger.coming.splice(0));
    assert.equal((await ledger.run(exact, poll("ba")))?.result, strict ? '"ba"' : '"ab"');
  }
  const halfWay = atLevel4();
  await halfWay.run(kind("job", { strict: true }), poll("ab"));
  halfWay.entries.push(...halfWay.coming);
  assert.ok((await halfWay.run(exact, poll("ba")))?.wrongVersion);
});

test("a key comes from the seed and the entry, and needs a seed", async () => {
  const handler: ContextHandler = (_, task) => task.step("charge", (it) => it.idempotencyKey, { id: 7 }).catch(String);
  assert.equal((await atLevel4().run(exact, handler))?.result, '"96e3fca1-e749-854f-b965-208d032ace73"');
  const report = await new Ledger().run(plain, handler);
  assert.match(`${report?.permanent} ${report?.error}`, /^true .*finish the upgrade/);
});

test("in any kind, a key survives the retries of step and task, and changes with each month", async () => {
  for (const declared of [exact, plain]) {
    const kit = new WorkflowKit();
    const tries = new Map<string, number[]>();
    kit.worker.handle(declared, async (month, task) => {
      await task.step("charge", ({ idempotencyKey, tryNumber }) => {
        tries.set(idempotencyKey, [...(tries.get(idempotencyKey) ?? []), tryNumber]);
        if (tryNumber < 4) throw new Error("down");
      }, { retries: 1 });
      return month === 3 ? task.isExact : task.continueAsNew(Number(month) + 1);
    });
    assert.equal(await kit.client.run(declared, 1), declared === exact);
    assert.deepEqual([...tries.values()].map(String), ["1,2,3,4", "1,2,3,4", "1,2,3,4"]);
  }
});

test("the outcome of an exact step says how long its try took", async () => {
  const tookOf = async (declared: typeof plain, end: () => unknown): Promise<string[] | undefined> => {
    const ledger = atLevel4();
    await ledger.run(declared, (_, task) => task.step("a", () => setTimeout(20).then(end), { finalFailure: true }).catch(String));
    return [...ledger.tookMillis].filter(([, millis]) => millis >= 15).map(([name]) => name);
  };
  assert.deepEqual(await Promise.all([tookOf(exact, String), tookOf(exact, failWith(new Error())), tookOf(plain, String)]), [["a"], ["failed:a"], []]);
});

test("the first run and a replay get the same status, headers and body of an HTTP error", async () => {
  const values = { "retry-after": "3", "set-cookie": "secret" };
  const ofAxios = Object.assign(Object.create({ get: String }) as object, values);
  const errors = [{ status: 429, headers: new Headers(values), body: "no" }, { response: { status: 429, headers: ofAxios, body: "no", socket: String } }];
  for (const fields of errors) {
    const ledger = atLevel4();
    const handler: ContextHandler = (_, task) => task.step("get", failWith(Object.assign(new Error(), fields)), { finalFailure: true }).catch((error: Response & { response?: Response }) => {
      const { status, headers, body } = error.response ?? error;
      return [status, headers.get("Retry-After"), headers.has("set-cookie"), body];
    });
    for (let run = 0; run < 2; run++) assert.equal((await ledger.run(exact, handler))?.result, '[429,"3",false,"no"]');
    assert.deepEqual(ledger.warnings, []);
  }
});

test("an error that the handler lets out shows its own class and frames", async () => {
  class Unlisted extends Error {}
  const ledger = atLevel4();
  await ledger.run(exact, (_, task) => task.step("a", failWith(new Unlisted("long ".repeat(250))), { finalFailure: true }));
  assert.match(ledger.notes.get("note:stack")!, /^Unlisted: long.*exact\.test\.js/s);
});

test("the stack of a stuck saga keeps its first failure through the runs of its undo", async () => {
  const kit = new WorkflowKit();
  const order = kind("order", { exact: true, retries: 0 });
  function chargeCard(): never {
    throw new Error("declined ".repeat(120));
  }
  kit.worker.handle(order, async (_, task) => {
    await task.step("reserve", String, { undo: () => task.step("release", failWith(new Error("closed")), { retries: 2 }) });
    return task.step("charge", chargeCard);
  });
  await assert.rejects(kit.client.run(order, null), ({ taskStack }: { taskStack: string }) => {
    const [later, first, ...more] = taskStack.split("\nFirst failure:\n");
    assert.match(later!, /Error: closed/);
    assert.match(first!, /^Error: declined.*at chargeCard/s);
    return more.length === 0 && Buffer.byteLength(taskStack) <= 4096;
  });
});

test("a task that has begun under a plain kind keeps types, and only warns of a loss", async () => {
  const kit = new WorkflowKit();
  const job = (isExact: boolean) => kind("job", { exact: isExact, result: z.object({ at: z.unknown() }) });
  const handler = (_: unknown, task: TaskContext) => task.sleep("1h").then(() => ({ at: new Date(1), row: 1 }));
  kit.worker.handle(job(false), handler);
  const open = await kit.client.start(job(false), 1);
  await kit.runFor(1);
  kit.use(new WorkflowKit().worker.handle(job(true), handler));
  assert.deepEqual(await open.result(), { at: new Date(1) });
  assert.match(String((await open.describe()).warnings), /row/);
});

function raceWithTimer(kit: WorkflowKit, work: () => Promise<void>) {
  kit.worker.handle(exact, (_, task) => Promise.race([task.step("slow", work), task.sleep("1m").then(() => "late")]));
  return kit.client.start(exact, 1);
}

test("a time-out ends the kit's wait for an endless step", async (t) => {
  const [warn, limit] = [t.mock.method(console, "warn", () => undefined), new AbortController()];
  const task = await raceWithTimer(new WorkflowKit(), () => new Promise(() => limit.abort(new DOMException("over", "TimeoutError"))));
  await assert.rejects(task.result({ signal: limit.signal }), { name: "TimeoutError" });
  assert.match(String(warn.mock.calls[0]?.arguments), /clock stands still/);
});

test("a timer beats a step that moves the kit's clock", () =>
  WorkflowKit.bothWays(async (kit) => assert.equal(await (await raceWithTimer(kit, () => kit.runFor("2m"))).result(), "late")));
