/** Final failures, steps that start at most once, ignored policies and stacks. */

import assert from "node:assert/strict";
import { beforeEach, mock, test } from "node:test";
import { type ContextHandler, kind, NotCompleted, OutcomeUnknown, RetryAfter, type TaskHandle } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Ledger } from "./ledger.js";

const warn = mock.method(console, "warn", () => {});
const logged = (): string => warn.mock.calls.map((it) => it.arguments.join(" ")).join("\n");
let transfers = 0;

beforeEach(() => {
  warn.mock.resetCalls();
  transfers = 0;
});

function transfer(): never {
  transfers++;
  throw new RangeError("no answer");
}

const pay = kind("pay", { retries: 2 });

async function ended(handler: ContextHandler, declared = pay): Promise<[TaskHandle, WorkflowKit]> {
  const kit = new WorkflowKit({ replayEveryStep: true });
  kit.worker.handle(declared, handler).handle(kind("dead", { retries: 0 }), transfer);
  const task = await kit.client.start(declared, null);
  await kit.runUntilIdle();
  return [task, kit];
}

test("a final failure ends the task, also as a cause, and only a manual retry runs its step again", async () => {
  const [task, kit] = await ended((_, it) =>
    it.step("transfer", transfer, { finalFailure: true, retries: 1 }).catch((cause: unknown) => Promise.reject(new Error("unpaid", { cause }))),
  );
  assert.deepEqual([transfers, (await task.describe()).status], [2, "failed"]);
  await task.retry();
  await kit.runUntilIdle();
  assert.equal(transfers, 4);
});

test("a final failure stays while the task is retried for another error", async () => {
  const seen: unknown[] = [];
  await ended(async (_, task) => {
    seen.push(await task.step("transfer", transfer, { finalFailure: true }).catch((it) => it instanceof RangeError));
    throw new Error("other");
  });
  assert.deepEqual([transfers, seen.length >= 3, seen.every(Boolean)], [1, true, true]);
});

test("a step that starts at most once keeps its failure after a manual retry", async () => {
  const [task, kit] = await ended(async (_, it) => [await it.step("a", () => 1), await it.step("transfer", transfer, { atMostOnce: true })]);
  await task.retry();
  await kit.runUntilIdle();
  await assert.rejects(task.result(), /RangeError: no answer/);
  assert.equal(transfers, 1);
});

test("after a crash, a step that starts at most once has an unknown outcome, which comes after what the handler has seen", async () => {
  const ledger = new Ledger();
  const handler: ContextHandler = async (_, task) => {
    const paying = task.step("transfer", () => new Promise(() => transfers++), { atMostOnce: true }).catch((it) => it instanceof OutcomeUnknown);
    const winner = await Promise.race([paying, task.step("quick", () => "quick")]);
    await task.step(`after-${String(winner)}`, () => first.abort());
    return [winner, await paying];
  };
  const first = ledger.start(pay, handler);
  assert.equal(await first.report, undefined);
  assert.deepEqual([(await ledger.run(pay, handler))?.result, transfers], ['["quick",true]', 1]);
});

test("a step's 0 retries give a warning only if the task repeats the step", async () => {
  const handler: ContextHandler = (_, task) => task.step("transfer", transfer, { retries: 0 });
  const [[repeated], [once]] = [await ended(handler), await ended(handler, kind("once", { retries: 0 }))];
  assert.match(String((await repeated.describe()).warnings), /'transfer' has 0 retries.*'finalFailure' or 'atMostOnce'/);
  assert.deepEqual([(await once.describe()).warnings, transfers], [undefined, 4]);
});

test("a parent fails at once with its dead child, unless it has asked for its attempt", async () => {
  const [plain] = await ended((_, task) => task.child("c", "dead", null));
  const [counting] = await ended((_, task) => task.child("c", "dead", task.attempt));
  assert.deepEqual([(await plain.describe()).attempt, (await counting.describe()).attempt], [2, 4]);
});

test("a parent with a dead child blocks its key, as if its retries were used up", async () => {
  const [, kit] = await ended((_, task) => task.child("c", "dead", null));
  const task = await kit.client.start(pay, null, { key: "ada" });
  await kit.runUntilIdle();
  assert.deepEqual([(await task.describe()).attempt, (await kit.client.key("ada")).blocked], [2, true]);
});

test("a dead child is an ordinary failure, which is the last one from level 3 on", async () => {
  const handler: ContextHandler = (_, task) => task.child("c", "fail", "dead");
  for (const level of [2, 3]) {
    const ledger = Object.assign(new Ledger(), { level });
    await ledger.run(pay, handler);
    ledger.entries.push(...ledger.coming);
    const report = await ledger.run(pay, handler);
    assert.deepEqual([report?.permanent, report?.steps.some((it) => it.name === "note:last")], [false, level === 3]);
  }
});

test("a built-in kind and an ignored policy give a warning", async () => {
  const [, kit] = await ended(() => 1);
  await kit.client.start("pay", null);
  await kit.client.start(kind("pay", { retries: 2 }), null);
  assert.equal(logged(), "");
  await kit.client.start(kind("pay", { retries: 0 }), null);
  await kit.client.start(kind("sha256", { retries: 0 }), null);
  for (const name of ["echo", "agree", "notify"]) kit.worker.handle(name, () => 1);
  assert.match(logged(), /'agree' is a built-in kind.*\n.*'notify' is a built-in kind/);
  assert.match(logged(), /'pay' does not get the policy.*\n.*'sha256' does not get the policy.*\n.*'echo' is a built-in kind/);
});

test("a failed task shows each cause with its frames, within 4 KiB", async () => {
  const wrap = (cause: unknown): Error => new Error("ü".repeat(5000), { cause });
  const [task] = await ended(() => Promise.resolve().then(transfer).catch((it) => Promise.reject(wrap(wrap(wrap(it))))));
  const error = await task.result().catch((it: unknown) => it);
  const { stack = "" } = await task.describe();
  assert.match(stack, /^Error: ü+\n +at wrap.*Caused by: RangeError: no answer\n +at transfer/s);
  assert.ok(error instanceof NotCompleted && error.taskStack === stack && error.stack?.endsWith(stack) && Buffer.byteLength(stack) <= 4096);
});

test("a retried step shows its stack from level 3 on, and a failure without an error removes it", async () => {
  for (const level of [2, 3]) {
    const ledger = Object.assign(new Ledger(), { level });
    await ledger.run(pay, (_, task) => task.step("transfer", transfer));
    assert.equal(ledger.notes.get("note:stack")?.startsWith("RangeError: no answer\n"), level === 3 || undefined);
    await ledger.run(pay, (_, task) => task.sleep("soon" as never));
    assert.equal(ledger.notes.get("note:stack"), level === 3 ? "" : undefined);
  }
});

test("a step that starts at most once has an unknown outcome after its time-out", async () => {
  const work = ({ signal }: { signal: AbortSignal }) => new Promise((resolve) => signal.addEventListener("abort", resolve));
  const handler: ContextHandler = (_, task) =>
    task.step("transfer", work, { atMostOnce: true, timeout: 5 }).catch((it: unknown) => it instanceof OutcomeUnknown);
  const ledger = new Ledger();
  for (const run of ["first", "replay"]) assert.equal((await ledger.run(pay, handler))?.result, "true", run);
  assert.deepEqual(ledger.warnings, []);
});

test("a step waits as long as its RetryAfter asks, and a task warns that it does not", async () => {
  const kit = new WorkflowKit();
  const tries: number[] = [];
  const busy = (): never => {
    tries.push(kit.now().getTime());
    throw new RetryAfter("busy", "2h");
  };
  kit.worker.handle(pay, (_, task) => task.step("transfer", busy, { retries: 1 }));
  const task = await kit.client.start(pay, null);
  await assert.rejects(task.result(), /busy/);
  assert.deepEqual(tries.slice(1).map((it, at) => Math.round((it - tries[at]!) / 3_600_000)).slice(0, 2), [2, 0]);
  assert.match(String((await task.describe()).warnings), /^a RetryAfter has ended the handler/);
  assert.throws(() => new RetryAfter("busy", "366d"), /at most 365 days/);
});
