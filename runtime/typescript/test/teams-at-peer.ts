/** Scoped tokens and passes at a secure peer. TeamProgramsIT starts that peer, and puts the tokens into TOKEN_name. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { apiOf } from "../src/client/client.js";
import { Client, kind, NotCompleted, signal, Worker } from "../src/index.js";
import { PATIENCE_MILLIS } from "./timing.js";

const LARGE = "x".repeat(300_000);
const limit = { timeout: 2 * PATIENCE_MILLIS };
const order = kind<string, string>("billing.order", { retries: 0, retention: "1h", keepAlive: 4 });
const part = kind<string, string>("billing.part", { retries: 0 });
const count = kind<number, number>("billing.count", { onlyState: true });
const approved = signal<string>("approved");

const clientOf = (token: string): Client => new Client({ token: process.env[`TOKEN_${token}`] });
const billing = clientOf("billing");

function workerOf(token: string): Worker {
  return new Worker(clientOf(token))
    .handle(order, async (payload, task) => {
      const { length } = await task.child("part", part, payload);
      const refusal = await task.child("secret", "shop.secret", payload).catch((error: unknown) => error instanceof NotCompleted && error.message);
      return `${task.id} ${length} ${await task.signal(approved)}: ${String(refusal)}`;
    })
    .handle(part, (text) => (text === "refused" ? billing.run<string, string>("shop.secret", text) : text))
    .handle(count, async (more, task) => {
      const sum = ((await task.keyState<number>()) ?? 0) + more;
      task.setKeyState(sum);
      return sum;
    });
}

for (const token of ["billing", "limited", "teamless"]) {
  void test(`the worker with the token ${token} runs the workflows of any owner`, limit, async (t) => {
    const worker = workerOf(token).start();
    t.after(() => worker.stop());
    await assert.rejects(billing.run(part, "refused"), /may not start/);
    for (const owner of [token, "shop", "unscoped"]) {
      const placed = await clientOf(owner).start(order, LARGE);
      await placed.signal(approved, "Ada");
      assert.match(await placed.result(), new RegExp(`^${placed.id} 300000 Ada: .*not start the kind 'shop.secret'`));
      assert.equal((await placed.describe()).peer, token);
    }
    const key = `billing.${randomUUID()}`;
    assert.deepEqual(await Promise.all([1, 1, 1].map((it) => billing.run(count, it, { key }))), [1, 2, 3]);
  });
}

void test("a random id gets the team, and still finds its task", limit, async () => {
  const [first, other] = [randomUUID(), randomUUID()];
  assert.equal((await billing.start("echo", LARGE, { id: first })).id, `billing.${first}`);
  assert.equal(await billing.task(first).result(), LARGE);
  assert.equal(await billing.run("echo", "b", { after: [first] }), "b");
  assert.equal((await billing.signalOrStart("billing.unhandled", 1, { id: other }, "go", LARGE)).id, `billing.${other}`);
  await billing.memory().put("language", "typescript");
  assert(await billing.memory("billing.default").get("language"));
});

void test("a worker stops if it may not claim", limit, async () => {
  await assert.rejects(workerOf("shop").run(), /is outside your token's team/);
});

void test("passes send a signal and read the stream", limit, async (t) => {
  const worker = workerOf("limited").start();
  t.after(() => worker.stop());
  const [linked, open] = [await billing.start(order, "a"), await billing.start(order, "a")];
  const link = await linked.signalPass(approved, "Ada", { ttl: "3d", signalId: "ada", label: "Approve" });
  assert(link.expires.getTime() > Date.now() + 2 * 86_400_000);
  await apiOf(billing).send({ method: "POST", path: link.path });
  await apiOf(billing).send({ method: "POST", path: (await open.signalPass(approved)).path, body: '"Bob"' });
  assert.match(await linked.result(), / 1 Ada: /);
  assert.match(await open.result(), / 1 Bob: /);
  assert("end" in (await apiOf(billing).get<object>(`${(await linked.streamPass()).path}?wait=1s`)));
  await assert.rejects(linked.streamPass({ origin: "nowhere" }), /no origin/);
  await assert.doesNotReject(linked.signalPass("done", undefined, { label: "Done" }));
});
