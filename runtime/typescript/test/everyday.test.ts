/** Heartbeats, stopped steps, permanent classes, loggers, and the calls for other tasks. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { z } from "zod";
import { type Client, type ExactContext, type ExactHandler, kind, type NotCompleted, PermanentFailure, signal, StepStopped, Worker } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Ledger } from "./ledger.js";
import { atPeer, through, unique } from "./peer.js";

const job = kind("job", { exact: true, retries: 2 });

class Declined extends Error {
  code = 51;
}

function runOnce(handler: ExactHandler): ReturnType<Ledger["run"]> {
  return Object.assign(new Ledger(), { level: 4 }).run(job, handler);
}

test("a try times out once its heartbeats, checkpoints and chunks have stopped", async (t) => {
  const timers = new Set<{ action: () => void; leftMillis: number }>();
  t.mock.method(globalThis, "setTimeout", (action: () => void, leftMillis: number) => [...timers.add({ action, leftMillis })].at(-1));
  t.mock.method(globalThis, "clearTimeout", (it: never) => timers.delete(it));
  const aborted: boolean[] = [];
  const end = await runOnce((_, task) => task.step("copy", async ({ checkpoint, emit, heartbeat, signal }) => {
    for (const beat of [String, heartbeat, () => checkpoint.save(1), () => emit("x"), String]) {
      await Promise.resolve(beat());
      for (const it of timers) if ((it.leftMillis -= 999) <= 0 && timers.delete(it)) it.action();
      aborted.push(signal.aborted);
    }
  }, { heartbeatTimeout: "1s", retries: 0 }));
  assert.deepEqual([aborted, end?.error], [[false, false, false, false, true], "TimedOut: step 'copy' has given no heartbeat for 1000 ms"]);
});

test("a cancelled step is aborted, and fails without a retry", () =>
  WorkflowKit.bothWays(async (kit) => {
    let tries = 0;
    kit.worker.handle(job, async (_, task) => {
      const slow = task.step("slow", ({ signal }) => once(signal, "abort").then(() => Promise.reject(new Error(`try ${++tries}`))));
      await task.step("quick", () => 1);
      await slow.cancel();
      return slow.catch((error) => error instanceof StepStopped);
    });
    assert.deepEqual([await kit.client.run(job, null), tries], [true, 1]);
  }));

test("a class in doNotRetry ends the retries of the step and of its task", async () => {
  const listing = { doNotRetry: [Declined] };
  for (const [ofKind, ofStep] of [[listing, {}], [{}, listing], [listing, undefined], [{ exact: false }, listing]] as const) {
    const [kit, its] = [new WorkflowKit(), kind("its", { exact: true, ...ofKind })];
    let tries = 0;
    const decline = () => Promise.reject(new Declined(`try ${++tries}`));
    kit.worker.handle(its, (_, task) => (ofStep ? task.step("pay", decline, ofStep) : decline()));
    await assert.rejects(kit.client.run(its, null), /Declined: try 1$/);
  }
});

test("a parent and its client learn the class and the fields of an error that no kind lists", () =>
  WorkflowKit.bothWays(async (kit) => {
    class Stolen extends PermanentFailure {
      card = "visa";
    }
    const part = kind("part", { exact: true });
    kit.worker.handle(part, (_, task) => task.step("pay", () => Promise.reject(new Stolen("no"))));
    kit.worker.handle(job, async (_, task) => {
      const { errorType, errorFields } = (await task.child("a", part, null).catch((it: unknown) => it)) as NotCompleted;
      assert.deepEqual([errorType, errorFields], ["Stolen", { card: "visa" }]);
      await task.child("b", part, null);
    });
    await assert.rejects(kit.client.run(job, null), { errorType: "Stolen", errorFields: { card: "visa" } });
  }));

test("an exact run does not read the source of an error's class", async (t) => {
  class E extends Error {}
  const read = t.mock.fn(() => "");
  Object.assign(E, { toString: read });
  const [kit, its] = [new WorkflowKit(), kind("its", { exact: true, errors: [E], retries: 0 })];
  kit.worker.handle(its, (_, task) => task.step("a", () => Promise.reject(new E())).catch((it) => it instanceof E));
  assert.deepEqual([await kit.client.run(its, null), read.mock.callCount()], [true, 0]);
});

test("a wrapped logger and its children write each line once", async () => {
  const [kit, lines] = [new WorkflowKit(), [] as string[]];
  const loggerOf = (prefix: string) => Object.freeze({ info: (line: string) => lines.push(prefix + line), child: (more: string) => loggerOf(more) });
  kit.worker.handle(job, async (_, task) => {
    const [log, plain] = [task.logger(loggerOf("")).child("job "), task.logger((line: string) => lines.push(line))];
    log.info("begins");
    await task.signal("go", { timeout: "1m" }).catch(() => plain("late"));
    await task.step("a", () => log.info("works"));
    await task.sleep("1m");
    log.info("ends");
  });
  await kit.client.run(job, null);
  assert.deepEqual(lines, ["job begins", "late", "job works", "job ends"]);
});

async function reachOthers(client: Client, worker: Worker, start = () => {}): Promise<void> {
  const [sender, inbox] = [kind(unique(), { exact: true, retries: 0 }), kind(unique(), { exact: true })];
  const [first, second, missing] = [unique(), unique(), unique()];
  worker.handle(inbox, async (_, task) => (await task.all([task.request("mail"), task.request("mail")])).map((it) => [it.value, it.headers["user"]]));
  worker.handle(sender, async (_, task) => {
    const child = task.child("own", inbox, null, { taskId: second });
    const seen: unknown[] = [await child.id(), await task.signalOrStart("start", inbox, null, { id: first }, "mail", 1)];
    for (const id of [first, missing]) seen.push(await task.signalTask("tell", id, "mail", 2, { id, headers: { user: "bob" } }));
    for (let id = 0; !(await task.cancelTask("stop", second, { id })); id++) await task.sleep(50);
    await child.catch(String);
    return [...seen, await task.cancelTask("again", second), await task.signalTask("late", second, "mail", 3)];
  });
  start();
  assert.deepEqual(await client.run(sender, null, { headers: { user: "ada" } }), [second, true, true, false, false, false]);
  assert.deepEqual(await client.task(first).result(), [[1, "ada"], [2, "bob"]]);
}

test("another task gets values as they were at the call, also through an asynchronous schema", () => WorkflowKit.bothWays(async (kit) => {
  const schema = z.object({ cents: z.array(z.number()), day: z.date() }).refine(() => Promise.resolve(true));
  const [credit, account] = [signal("credit", { value: schema }), kind.workflow("account", { payload: schema })];
  kit.worker.handle(account, async (payload, task) => {
    const seen = [payload, await task.signal(credit), await task.signal(credit)];
    return seen.map((it) => `${it.cents.join()}/${it.day.getTime()}`).join(" ");
  });
  kit.worker.handle(job, async (_, task) => {
    const value = { cents: [0], day: new Date(0) };
    const changed = <T>(call: T): T => (value.day.setTime(++value.cents[0]!), call);
    const child = changed(task.child("own", account, value));
    await changed(child.signal(credit, value));
    await changed(child.signal(credit, value));
    await changed(task.signalOrStart("start", account, value, { id: "ada" }, credit, value));
    await changed(task.signalTask("tell", "ada", credit, value));
    return child;
  });
  assert.deepEqual([await kit.client.run(job, null), await kit.client.task("ada").result()], ["0/0 1/1 2/2", "3/3 3/3 4/4"]);
}));

test("an object of a class is refused if it changes while an asynchronous schema works", async () => {
  const [schema, error] = [z.object({ code: z.number() }).refine(() => Promise.resolve(true)), new Declined()];
  const started = new WorkflowKit().client.start(kind.workflow("k", { payload: schema }), error);
  error.code++;
  await assert.rejects(started, /has changed since the call/);
});

test("a handler signals, starts and cancels other tasks in the kit", () => WorkflowKit.bothWays((kit) => reachOthers(kit.client, kit.worker)));

test("a handler signals, starts and cancels other tasks once, although each step runs twice", atPeer, async (t) => {
  const tried = new Set<string>();
  const [client] = await through(t, () => undefined, [{
    async step(_, { name }, next) {
      await next();
      if (!tried.has(name) && tried.add(name)) throw new Error("the result is lost");
    },
  }]);
  await using worker = new Worker(client);
  await reachOthers(client, worker, () => worker.start());
});

const MISTAKES: [(task: ExactContext) => unknown, RegExp][] = [
  [(task) => task.child(job as never, "part", null), /write task.child\("ship", kind, payload\)/],
  [(task) => (task as unknown as { nextSignal(): unknown }).nextSignal(), /task.signal\(name\)/],
  [(task) => task.until(true as never), /pass \(\) => isPaid/],
  [(task) => task.until(async () => false), /returns a promise/],
  [(task) => task.cancelTask("other", undefined as never), /write task.cancelTask\(name, taskId\)/],
  [(task) => task.step("a", () => 1, { doNotRetry: ["Declined"] as never }), /an array of classes/],
];

for (const [mistake, remedy] of MISTAKES) {
  test(`a wrong call fails for good with the remedy ${remedy}`, async () => {
    const end = await runOnce((_, task) => mistake(task));
    assert.match(end?.error ?? "", remedy);
    assert.ok(end?.permanent);
  });
}
