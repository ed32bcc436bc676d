/** Only a decision ends a workflow with a failure. After a defect, the task waits for a fix. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { z } from "zod";
import { dryRun } from "../src/checks/dry-replay.js";
import { type ExactKind, kind, type KindOptions, PermanentFailure, refuseInTask, type SagaContext, type SagaHandler, signal, type TaskOptions, Worker } from "../src/index.js";
import { execute } from "../src/replay/execution.js";
import type { WorkflowKit } from "../src/testing/index.js";
import { all, atPeer, direct, unique, until } from "./peer.js";
import { book, decline, ledgerAt, testInKit } from "./saga-kit.js";

type Code = (task: SagaContext) => unknown;

const backoff = { first: 1, longest: 1 };
const order = kind.workflow("order", { backoff, doNotRetry: [RangeError] });
const bug = new TypeError("typo");

function typo(): never {
  throw bug;
}

function deploy(kit: WorkflowKit, handler: SagaHandler, declared = order): void {
  kit.use(new Worker(kit.client).handle(declared, handler));
}

function afterPayment(log: unknown[], code: Code): SagaHandler {
  return (_, task) => book(task, log, "pay").then(() => code(task));
}

function start(kit: WorkflowKit, log: unknown[], code: Code, declared = order, options?: TaskOptions) {
  deploy(kit, afterPayment(log, code), declared);
  return kit.client.start(declared, null, { id: "t", ...options });
}

/** Each has the error that shows until `isFixed`. */
const DEFECTS: Record<string, [RegExp, (task: SagaContext, isFixed: boolean) => unknown]> = {
  "a typo": [/TypeError: typo$/, (_, isFixed) => isFixed || typo()],
  "an outage": [/TypeError: typo$/, (task, isFixed) => task.step("ship", () => isFixed || typo(), { backoff })],
  "an outage and a pause": [/typo$/, (task, isFixed) => task.step("ship", () => isFixed || typo()).finally(() => task.sleep(1))],
  "a typo in a catch": [/typo$/, (task, isFixed) => task.step("ship", decline).catch(() => isFixed || typo())],
  "a repeated name": [/twice/, (task, isFixed) => isFixed || task.step("pay", () => 1)],
  "a call inside a step": [/uses its task/, (task, isFixed) => task.step("ship", () => isFixed || task.publish(1))],
  "a call inside a final step": [/uses its task/, (task, isFixed) => task.step("ship", () => isFixed || void task.uuid(), { finalFailure: true })],
  "a library's refusal inside a step": [/not here/, (task, isFixed) => task.step("ship", () => isFixed || refuseInTask("not here"))],
  "a refused result": [/the result/, (_, isFixed) => isFixed || typo],
  "a refused result of a step": [/has run, but/, (task, isFixed) => task.step("ship", () => isFixed || typo)],
  "a refused checkpoint": [/save only a position/, (task, isFixed) => task.step("ship", (it) => it.checkpoint.save("x".repeat(isFixed ? 1 : 40_000)))],
  "a refused signal and a pause": [/function/, (task, isFixed) => task.signalTask("tell", "nobody", "news", isFixed || typo).finally(() => task.sleep(1))],
  "a refused child": [/retries/, (task, isFixed) => isFixed || task.child("ship", "any", null, { retries: 1e6 })],
};

for (const [name, [error, code]] of Object.entries(DEFECTS)) {
  testInKit(`a workflow waits after ${name}, and goes on after the fix`, async (kit, log) => {
    const task = await start(kit, log, (it) => code(it, false));
    for (let tries = 0; tries < 12; tries++) await assert.rejects(task.result(), { name: "AssertionError", message: new RegExp(`^task 't' waits for a fix: .*${error.source}`) });
    deploy(kit, afterPayment(log, (it) => code(it, true)));
    await task.result();
    assert.deepEqual(log, []);
  });
}

const DECISIONS: Record<string, [Code, ExactKind?, TaskOptions?]> = {
  "a permanent failure": [decline],
  "a permanent failure of a step": [(task) => task.step("ship", decline)],
  "the wrapped permanent failure of a step": [(task) => Promise.any([task.step("ship", decline)])],
  doNotRetry: [() => "".repeat(-1)],
  "a final step": [(task) => task.step("ship", typo, { finalFailure: true })],
  "the named retries of a step": [(task) => task.step("ship", typo, { retries: 10 }).catch((cause: unknown) => Promise.reject(new Error("wrapped", { cause })))],
  "the named retries of the kind": [typo, kind.workflow("order", { retries: 10, backoff })],
  "the named retries of the task": [typo, order, { retries: 0 }],
  "an expired child": [(task) => task.child("ship", "unserved", null, { deadline: "1s" })],
  "an unwind for a failure": [(task) => task.step("ship", typo).finally(() => task.unwind())],
  "an unwind that joins another": [(task) => Promise.all([task.uncancellable(() => task.step("ship", typo)).finally(() => task.unwind()), task.unwind()])],
  "a refusal that the handler calls permanent": [(task) => task.signalTask("tell", "nobody", "news", typo).catch((cause: unknown) => Promise.reject(new PermanentFailure("no", { cause })))],
};

for (const [name, [code, declared = order, options]] of Object.entries(DECISIONS)) {
  testInKit(`${name} undoes a workflow`, async (kit, log) => {
    await assert.rejects((await start(kit, log, code, declared, options)).result(), { name: "NotCompleted" });
    assert.deepEqual(log, ["pay"]);
  });
}

testInKit("a waiting task shows the real error, takes signals, and keeps its choice under older code", async (kit, log) => {
  const task = await start(kit, log, typo);
  await assert.rejects(kit.runUntilIdle(), (it: Error) => it.cause === bug);
  deploy(kit, afterPayment(log, typo), kind("order", { exact: true }));
  await assert.rejects(kit.runFor("1h"), /waits for a fix/);
  await task.signal("go", 7);
  deploy(kit, afterPayment(log, (it) => it.signal("go")));
  assert.deepEqual([await task.result(), log], [7, []]);
});

testInKit("a typo in an undo waits, and a decision there leaves the task stuck", async (kit, log) => {
  let undo: () => unknown = typo;
  const task = await start(kit, log, (it) => it.step("ship", decline, { undo }));
  await assert.rejects(task.result(), { message: /waits for a fix: the undo of 'ship' has failed: TypeError: typo$/, cause: bug });
  undo = decline;
  await assert.rejects(task.result(), { name: "NotCompleted" });
  assert.deepEqual([(await task.describe()).stuck, log], [true, []]);
});

testInKit("a failure that each try of an undo would replay leaves the task stuck", async (kit, log) => {
  const task = await start(kit, log, (it) => it.step("ship", decline, { undo: () => it.step("recall", typo).finally(() => it.step("tell", () => 1)) }));
  await assert.rejects(task.result(), { name: "NotCompleted", message: /run this task again from 'recall'/ });
});

testInKit("the pauses between the tries grow to 30 s, and a termination ends them", async (kit, log) => {
  const [task, began] = [await start(kit, log, typo), Number(kit.now())];
  while (log.length < 8) await assert.rejects(task.result(), () => log.push((Number(kit.now()) - began) / 1000) > 0);
  assert.match(String((await task.describe()).why), /a fix.*typo/);
  await task.terminate();
  await kit.runUntilIdle();
  assert.deepEqual(log, [0, 1, 2, 4, 8, 16, 32, 62]);
});

testInKit("a cancel waits behind a typo, but ends a task whose failure each try replays", async (kit, log) => {
  const code: Code = (it) => it.step("ship", typo).finally(() => it.step("tell", () => 1));
  const task = await start(kit, log, code);
  await assert.rejects(task.result(), /each try replays this failure of 'ship'/);
  deploy(kit, afterPayment(log, typo));
  await task.cancel();
  await assert.rejects(task.result(), /waits for a fix/);
  deploy(kit, afterPayment(log, code));
  await assert.rejects(task.result(), { name: "NotCompleted" });
  assert.deepEqual(log, ["pay"]);
});

testInKit("an unwind beside a typo is no decision", async (kit, log) => {
  const task = await start(kit, log, (it) => Promise.all([it.uncancellable(() => it.step("ship", typo)), it.unwind()]));
  for (let tries = 0; tries < 2; tries++) await assert.rejects(task.result(), /each try replays this failure of 'ship'/);
  await task.cancel();
  await assert.rejects(task.result(), { name: "NotCompleted" });
  assert.deepEqual(log, ["pay"]);
});

testInKit("a typo in a replay cancels no other branch", async (kit, log) => {
  const code = (between: () => unknown): Code => (it) => Promise.all([
    it.signal("go").catch(() => log.push("cancelled")),
    it.step("a", () => 1).then(between).then(() => it.sleep("1h")),
  ]);
  const task = await start(kit, log, code(String));
  await kit.runFor("1m");
  deploy(kit, afterPayment(log, code(typo)));
  await assert.rejects(task.result(), /waits for a fix: TypeError/);
  assert.deepEqual(log, []);
});

for (const [name, code] of Object.entries<Code>({ call: (it) => it.step("pay", () => 1), result: () => typo })) {
  testInKit(`the tries after a refused ${name} use no named retry, and repeat no final step`, async (kit, log) => {
    const once = (): unknown => log.push("once") && typo();
    const task = await start(kit, log, (it) => it.step("once", once, { finalFailure: true }).catch(() => code(it)), order, { retries: 0 });
    for (let tries = 0; tries < 3; tries++) await assert.rejects(task.result(), /waits for a fix/);
    assert.deepEqual(log, ["once"]);
  });
}

const CHILDREN: Record<string, [RegExp, Code]> = {
  "an attached child waits": [/'t:c' waits/, (it) => it.child("c", "plain", null)],
  "a shielded job waits": [/'t:c' waits/, (it) => it.uncancellable(() => it.child("c", "mail", null))],
  "a child with its own retries fails": [/^NotCompleted/, (it) => it.child("c", "plain", null, { retries: 0 })],
  "a child whose kind names retries fails": [/^NotCompleted/, (it) => it.child("c", "counted", null)],
  "a detached child fails, and its parent waits": [/'t' waits.*; retry that task, or cancel this one/, (it) => it.child("c", "plain", null, { detached: true })],
};

for (const [name, [error, code]] of Object.entries(CHILDREN)) {
  testInKit(`after a typo, ${name}`, async (kit, log) => {
    kit.worker.handle("plain", typo).handle(kind.job("mail"), typo).handle(kind("counted", { retries: 10 }), typo);
    await assert.rejects((await start(kit, log, code)).result(), error);
  });
}

for (const [name, at] of Object.entries({ "plain JSON": z.string(), "a converted date": z.date() })) {
  testInKit(`a schema that throws at ${name} sets no signal aside, and one that reports an issue does`, async (kit, log) => {
    let isFixed = false;
    const paid = signal("paid", { value: z.object({ at, cents: z.number() }).refine(() => isFixed || typo()) });
    const task = await start(kit, log, (it) => it.signal(paid).then(({ cents }) => cents));
    for (const cents of ["many", 42]) await task.signal("paid", { at: "2027-01-01", cents });
    await assert.rejects(task.result(), /waits for a fix: the schema of 'signal:paid:2' has thrown TypeError: typo; /);
    isFixed = true;
    assert.deepEqual([await task.result(), log], [42, []]);
  });
}

testInKit("the error of an uncaught time-out names the way out", async (kit, log) => {
  const code: Code = (it) => it.signal("go", { timeout: "1h" }).finally(() => it.step("tell", () => 1));
  const task = await start(kit, log, code);
  await assert.rejects(task.result(), /not come in time; each try replays this time-out of 'timer:go:1', so run the task again from that call, or catch/);
  deploy(kit, afterPayment(log, (it) => Promise.resolve(code(it)).catch(() => "late")));
  assert.deepEqual([await task.result(), log], ["late", []]);
});

const REFUSALS: Record<string, (task: SagaContext, isFixed: boolean) => unknown> = {
  result: (_, isFixed) => isFixed || typo,
  "result of a step": (task, isFixed) => task.step("ship", () => isFixed || typo),
  call: (task, isFixed) => task.step("ship", () => isFixed || task.publish(1)),
  checkpoint: (task, isFixed) => task.step("ship", (it) => it.checkpoint.save("x".repeat(isFixed ? 1 : 40_000))).then(() => true),
};

const OWNED: Record<string, [KindOptions<unknown, unknown>, TaskOptions?]> = {
  "is not exact": [{}],
  "is not exact and names retries": [{ retries: 0 }],
  "names retries": [{ exact: true, retries: 0 }],
  "has its own retries": [{ exact: true }, { retries: 0 }],
};

for (const [refused, code] of Object.entries(REFUSALS)) {
  for (const [name, [declared, options]] of Object.entries(OWNED)) {
    testInKit(`a child that ${name} waits after a refused ${refused}`, async (kit, log) => {
      let isFixed = false;
      kit.worker.handle(kind("part", declared), (_, it) => code(it as SagaContext, isFixed));
      const task = await start(kit, log, (it) => it.child("c", "part", null, options));
      for (let tries = 0; tries < 3; tries++) await assert.rejects(task.result(), /'t:c' waits for a fix/);
      isFixed = true;
      assert.deepEqual([await task.result(), log], [true, []]);
    });
  }

  testInKit(`a task without the mark fails after a refused ${refused}`, async (kit) => {
    kit.worker.handle(kind("part"), (_, it) => code(it as SagaContext, false));
    await assert.rejects(kit.client.run("part", null), { name: "NotCompleted" });
  });
}

testInKit("a child that is not exact fails by its own word", async (kit, log) => {
  kit.worker.handle(kind("part"), decline);
  await assert.rejects((await start(kit, log, (it) => it.child("c", "part", null))).result(), /declined/);
  assert.deepEqual(log, ["pay"]);
});

for (const exact of [true, false]) {
  testInKit(`${exact ? "an exact" : "another"} child that names retries hands the mark on`, async (kit, log) => {
    kit.worker.handle(kind("part", { exact, retries: 0 }), (_, it) => it.uncancellable(() => it.child("d", "plain", null))).handle("plain", typo);
    await assert.rejects((await start(kit, log, (it) => it.child("c", "part", null))).result(), /'t:c:d' waits for a fix/);
  });
}

test("a refusal ends an untyped run with the mark as a wrong version", async () => {
  const claimed = { id: "t", kind: "part", token: 1, attempt: 1, notes: true, level: 5, steps: [{ name: "note:fix", value: "parent" }] };
  const report = await execute({ ...dryRun(claimed, typo, typo), isUntyped: true }, kind("part"), () => typo).report;
  assert.deepEqual([report?.wrongVersion, report?.permanent], [true, undefined]);
});

for (const [name, options] of Object.entries({ "would deadlock": { key: "k" }, "has an id that is in use": { taskId: "taken" } })) {
  const ship: Code = (it) => it.child("c", "part", null, options);
  const begin = async (kit: WorkflowKit, log: unknown[], code: Code, retries?: number) => {
    await kit.client.start("unserved", null, { id: "taken" });
    return start(kit, log, code, order, { key: "k", retries });
  };

  testInKit(`a workflow with named retries waits after a child that ${name}`, async (kit, log) => {
    const task = await begin(kit, log, ship, 1);
    for (let tries = 0; tries < 3; tries++) await assert.rejects(task.result(), /waits for a fix: .*; each try replays this failure of 'child:c', so run/);
    assert.deepEqual(log, []);
  });

  testInKit(`a workflow waits after a child that ${name}, until a cancel gives it up`, async (kit, log) => {
    const task = await begin(kit, log, ship);
    for (let tries = 0; tries < 3; tries++) await assert.rejects(task.result(), /waits for a fix: .*; each try replays this failure of 'child:c', so run/);
    assert.deepEqual(log, []);
    await task.cancel();
    await assert.rejects(task.result(), { name: "NotCompleted" });
    assert.deepEqual(log, ["pay"]);
  });

  testInKit(`a workflow may catch the failure of a child that ${name}`, async (kit, log) => {
    const task = await begin(kit, log, (it) => Promise.resolve(ship(it)).catch((error: Error) => it.sleep(1).then(() => error.name)));
    assert.deepEqual([await task.result(), log], ["NotCompleted", []]);
  });
}

test("a refusal that Java has stored is no decision", async () => {
  for (const refusal of [true, undefined]) {
    const ledger = ledgerAt(5);
    const value = JSON.stringify({ type: "dev.mesh.task.PermanentFailure", message: "no", refusal });
    ledger.entries.push({ name: "mesh.exact", value: "true" }, { name: "failed:ship", value });
    await ledger.run(order, (_, task) => task.step("ship", typo));
    assert.equal(ledger.requests.includes("note:decided"), !refusal);
  }
});

test("the mark goes with the first report, and a decision is noted once", async () => {
  const requestsOf = async (handler: SagaHandler, declared: ExactKind = order): Promise<string> => {
    const ledger = ledgerAt(5);
    await ledger.run(declared, handler);
    return ledger.requests.filter((it) => /^(note:(fix|decided|last|settled)|unwind:|child:)/.test(it)).join(" ");
  };
  assert.equal(await requestsOf(() => 1), "");
  assert.equal(await requestsOf(typo), "note:fix");
  assert.equal(await requestsOf(typo, kind.workflow("order", { payload: z.number() })), "note:fix");
  assert.equal(await requestsOf((_, task) => task.child("c", "any", 1)), "note:fix child:c");
  assert.equal(await requestsOf(afterPayment([], decline)), "note:fix note:decided unwind: note:settled");
  assert.equal(await requestsOf((_, task) => task.step("a", typo, { retries: 0 })), "note:fix note:last note:decided note:settled");
});

test("a decision shares its report with the ending, wherever a batch is full", async () => {
  for (let bytes = 126_000; bytes < 131_000; bytes += 400) {
    const ledger = Object.assign(ledgerAt(5), { later: () => String });
    ledger.onWire = async () => assert.equal(ledger.requests.includes("note:decided"), ledger.has("unwind:"));
    assert((await ledger.run(order, (_, task) => book(task, [], "pay", () => "x".repeat(bytes)).then(decline)))?.permanent);
  }
});

test("the very first step of a marked child does not wait for the mesh", async () => {
  const claimed = { id: "t", kind: "order", token: 1, attempt: 1, notes: true, level: 5, steps: [{ name: "note:fix", value: "parent" }] };
  const run = { ...dryRun(claimed, typo, typo), work: () => 7, store: typo };
  assert.equal((await execute(run, order, (_, task) => task.step("a", typo)).report)?.result, "7");
});

test("below level 5, a workflow sends no new note, undoes nothing after a typo, and warns once", async () => {
  const [ledger, declared, log] = [ledgerAt(4), kind.workflow("order"), []];
  await ledger.run(declared, afterPayment(log, typo));
  assert.deepEqual(log, []);
  await ledger.run(declared, afterPayment(log, decline));
  assert.deepEqual([log, ledger.requests.filter((it) => /fix|decided/.test(it)), ledger.warnings.length], [["pay"], [], 1]);
});

test("a workflow is a preset of options", () => {
  assert.deepEqual(kind.workflow("it"), kind("it", { exact: true, waitForFix: true, undoGrace: "30s" }));
  assert.throws(() => kind("it", { waitForFix: true }), /is not exact/);
});

describe("at a peer", atPeer, () => {
  for (const [name, [, code]] of Object.entries(DEFECTS)) {
    test(`a peer keeps a workflow open after ${name}`, async (t) => {
      const [declared, log] = [{ ...order, name: unique() }, []];
      let isFixed = false;
      const worker = new Worker(direct).handle(declared, afterPayment(log, (it) => code(it, isFixed))).start();
      t.after(() => worker.stop());
      const task = await direct.start(declared, null);
      await until(async () => (await task.describe()).why?.includes("a fix"));
      assert((await all(task.history())).some((it) => it.name === "pay"));
      isFixed = true;
      await task.result();
      assert.deepEqual(log, []);
    });
  }

  for (const [name, [code, declared = order, options]] of Object.entries(DECISIONS)) {
    test(`a peer takes ${name} for a decision`, async (t) => {
      const [own, log] = [{ ...declared, name: unique() }, []];
      const worker = new Worker(direct).handle(own, afterPayment(log, code)).start();
      t.after(() => worker.stop());
      await assert.rejects(direct.run(own, null, options), { name: "NotCompleted" });
      assert.deepEqual(log, ["pay"]);
    });
  }

  test("a workflow that waits with a lock waits for a fix", async (t) => {
    const declared = kind.workflow(unique());
    const worker = new Worker(direct).handle(declared, (_, it) => direct.lock(unique()).then(() => it.sleep("1h"))).start();
    t.after(() => worker.stop());
    const task = await direct.start(declared, null);
    await until(async () => (await task.describe()).why?.match(/a fix.*holds lock/));
    await task.terminate();
  });
});
