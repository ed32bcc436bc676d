/** The whole handler of a job is one step. */
import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { once } from "node:events";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { z } from "zod";
import { type Client, kind, RetryAfter, Worker } from "../src/index.js";
import { all, atPeer, direct, unique } from "./peer.js";
import { decline, testInKit } from "./saga-kit.js";

class Bounced extends Error {
  readonly code = 550;
}

async function failAndRetry(client: Client, worker: Worker, start?: () => void): Promise<void> {
  const mail = kind.job(unique(), { retries: 3, backoff: { first: 1, longest: 1 }, result: z.date() });
  const keys: string[] = [];
  worker.handle(mail, async (_, job) => {
    await setImmediate();
    if (keys.push(job.idempotencyKey) <= 6) throw new Bounced("no such user");
    return new Date(job.tryNumber > 4 ? 7 : 0);
  });
  start?.();
  const task = await client.start(mail, null);
  await assert.rejects(task.result(), { message: /Bounced: no such user/, errorType: "Bounced", errorFields: { code: 550 } });
  assert.equal(keys.length, 4);
  await task.retry();
  assert.deepEqual([await task.result(), new Set(keys).size, (await task.describe()).warnings], [new Date(7), 1, undefined]);
  keys.length = 0;
  await assert.rejects(client.run(mail, null, { retries: 1 }));
  assert.equal(keys.length, 2);
}

testInKit("a job runs 1 + retries times with one key, and its caller sees its error", (kit) => failAndRetry(kit.client, kit.worker));

test("a job does the same at a peer", atPeer, async (t) => {
  const worker = new Worker(direct);
  t.after(() => worker.stop());
  await failAndRetry(direct, worker, () => worker.start());
});

testInKit("a job follows its task's back-off and RetryAfter, and goes on from its checkpoint", async (kit, log) => {
  const began = Number(kit.now());
  kit.worker.handle(kind.job("mail"), async (_, { checkpoint, tryNumber }) => {
    log.push([Number(kit.now()) - began, await checkpoint.load()]);
    await checkpoint.save(tryNumber);
    throw tryNumber === 1 ? new Error("down") : new RetryAfter("busy", "1s");
  });
  const task = await kit.client.start("mail", null, { retries: 2, backoff: { first: "5s", longest: "5s" } });
  await assert.rejects(task.result(), /busy/);
  assert.deepEqual([log, (await task.describe()).warnings], [[[0, undefined], [5000, 1], [6000, 2]], undefined]);
});

testInKit("a time-out uses one of a job's retries, and a permanent failure all", async (kit, log) => {
  kit.worker.handle(kind.job("slow", { retries: 2, timeout: "1s" }), () => (log.push(0) === 1 ? kit.runFor("2s") : assert.fail()));
  kit.worker.handle(kind.job("declined"), () => log.push(1) && decline());
  for (const it of ["slow", "declined"]) await assert.rejects(kit.client.run(it, null), { name: "NotCompleted" });
  assert.deepEqual(log, [0, 0, 0, 1]);
});

testInKit("a cancel aborts a job", async (kit) => {
  kit.worker.handle(kind.job("mail"), async (_, { id, signal }) => {
    await Promise.all([once(signal, "abort"), kit.client.task(id).cancel()]);
    signal.throwIfAborted();
  });
  await assert.rejects(kit.client.run("mail", null), /cancelled/);
});

testInKit("a job that waits for a fix runs once in each later try", async (kit, log) => {
  kit.worker.handle(kind.job("mail", { waitForFix: true }), () => log.push(0) > 12 || assert.fail());
  const task = await kit.client.start("mail", null);
  for (let tries = 0; tries < 2; tries++) await assert.rejects(task.result(), /waits for a fix/);
  assert.deepEqual([await task.result(), log.length], [true, 13]);
});

for (const [name, result] of Object.entries({ "does not fit": z.string(), "cannot be stored": undefined })) {
  testInKit(`a workflow's job with retries runs again after a result that ${name}`, async (kit, log) => {
    kit.worker.handle(kind.job<unknown, unknown>("mail", { retries: 0, result }), () => (log.push(0) > 2 ? "sent" : decline));
    kit.worker.handle(kind.workflow("order"), (_, task) => task.child("mail", "mail", null));
    const task = await kit.client.start("order", null);
    for (let tries = 0; tries < 2; tries++) await assert.rejects(task.result(), /:mail' waits for a fix/);
    assert.equal(await task.result(), "sent");
  });
}

testInKit("a job emits, reports and saves from a callback of elsewhere", async (kit) => {
  const elsewhere = new AsyncResource("pool");
  kit.worker.handle(kind.job("mail"), (_, job) => elsewhere.runInAsyncScope(async () => {
    await job.emit("sent");
    job.progress("half");
    await job.checkpoint.save(job.idempotencyKey);
    return [(await job.checkpoint.load()) === job.idempotencyKey, (await kit.client.task(job.id).describe()).progress];
  }));
  const task = await kit.client.start("mail", null);
  assert.deepEqual(await task.result(), [true, "half"]);
  assert.deepEqual((await all(task.stream())).flatMap((it) => (it.type === "chunk" ? [it.text] : [])), ["sent"]);
});

testInKit("a job is offered no steps, and no options of workflows", async (kit) => {
  // @ts-expect-error -- a Job has no steps
  kit.worker.handle(kind.job("mail"), (_, job) => typeof job.step);
  assert.equal(await kit.client.run("mail", null), "undefined");
  for (const it of ["onlyState", "keepAlive", "undoGrace", "exact"]) assert.throws(() => kind.job("mail", { [it]: 1 }), /has no option/);
});
