import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { z } from "zod";
import { type Checkpoint, Client, type ContextHandler, kind, TimedOut, Worker } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Ledger } from "./ledger.js";
import { atPeer, unique, url } from "./peer.js";

const job = kind("job", { retries: 0 });
const atLevel3 = (): Ledger => Object.assign(new Ledger(), { level: 3 });
const inStep = (work: (checkpoint: Checkpoint) => unknown): ContextHandler => (_, task) => task.step("a", ({ checkpoint }) => work(checkpoint));

/** Has two steps of one name, each of which gets one day further in each try. */
const daily: ContextHandler = async (_, task) => {
  const load = () =>
    task.step("load", async ({ checkpoint }) => {
      const days = (await checkpoint.load<Date[]>()) ?? [];
      if (days.length === 2) return days.map((it) => it.getTime());
      await checkpoint.save([...days, new Date(days.length)]);
      throw new Error("down");
    }, { retries: 2, backoff: { first: 1, longest: 1 } });
  return [await load(), await load()];
};

test("each try goes on from the checkpoint of its own step in the test kit", async (t) => {
  t.mock.method(console, "warn", () => {});
  const kit = new WorkflowKit({ replayEveryStep: true });
  kit.worker.handle(job, daily);
  assert.deepEqual(await kit.client.run(job, null), [[0, 1], [0, 1]]);
});

test("each try goes on from the checkpoint of its own step at a peer", atPeer, async (t) => {
  const [client, served] = [new Client({ urls: url, log: () => undefined }), kind(unique(), { retries: 0 })];
  const worker = new Worker(client, { grace: 0 }).handle(served, daily).start();
  t.after(() => worker.stop());
  assert.deepEqual(await client.run(served, null), [[0, 1], [0, 1]]);
});

test("only the checkpoints of open steps count against their bound", async () => {
  const large = (task: Parameters<ContextHandler>[1]) => task.step("a", ({ checkpoint }) => checkpoint.save("x".repeat(20_000)), { retries: 3 });
  assert.equal((await atLevel3().run(job, async (_, task) => [await large(task), await large(task)].length))?.result, "2");
  const report = await atLevel3().run(job, (_, task) => task.all([large(task), large(task)]));
  assert.match(`${report?.permanent} ${report?.error}`, /^true with that of step 'a.2', the checkpoints have \d+ bytes, more than 32768/);
});

test("a checkpoint that does not fit its schema is a wrong version", async () => {
  const ledger = atLevel3();
  ledger.notes.set("note:checkpoints", '{"a":"7"}');
  assert.ok((await ledger.run(job, inStep((it) => it.load(z.string()))))?.wrongVersion);
  assert.equal((await ledger.run(job, inStep((it) => it.load(z.number()))))?.result, "7");
});

test("a checkpoint with types keeps workers of 0.4 away, and one that cannot be stored fails the task", async () => {
  const ledger = atLevel3();
  await ledger.run(job, inStep((it) => it.save(new Date(0))));
  assert.ok(ledger.has("mesh.additions"));
  assert.ok((await atLevel3().run(job, inStep((it) => it.save(String).catch(() => "caught"))))?.permanent);
});

test("a try that has timed out saves nothing", async () => {
  const ledger = atLevel3();
  let refusal: unknown;
  await ledger.run(job, (_, task) =>
    task.step("a", ({ checkpoint, signal }) => once(signal, "abort").then(() => checkpoint.save(1)).catch((it: unknown) => (refusal = it)), { timeout: 1 }),
  );
  assert.ok(refusal instanceof TimedOut && !ledger.notes.has("note:checkpoints"));
});

test("peers of 0.3 get no checkpoint, and the worker warns", async () => {
  const ledger = Object.assign(new Ledger(), { takesNotes: false });
  assert.equal((await ledger.run(job, inStep((it) => it.save(1).then(() => it.load()))))?.result, "1");
  assert.match(`${ledger.notes.size} ${ledger.warnings.join()}`, /^0 .*store no checkpoints/);
});
