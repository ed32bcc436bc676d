/** Runs a worker at the peer in MESH_URL, in Node, Bun or Deno. This is a plain program, because test runners take unhandled rejections for themselves. */

import assert from "node:assert/strict";
import { Client, kind, Worker } from "../src/index.js";
import { all, unique, until } from "./peer.js";

const log: string[] = [];
const client = new Client({ log: (it) => log.push(it) });
const exact = () => kind(unique(), { exact: true, retries: 0 });
const [order, ship, ask, stray, plain] = [exact(), exact(), exact(), exact(), kind(unique())];
const effects: string[] = [];

const worker = new Worker(client, { grace: 0 })
  .handle(ship, (it) => it)
  .handle(plain, (_, task) => task.step("a", () => 1))
  .handle(order, (_, task) => Promise.all(["ada@x.org", "bob"].map(async (id) => {
    const paidAt = await task.step("charge", async ({ idempotencyKey, tryNumber, emit }) => {
      effects.push(idempotencyKey);
      if (tryNumber === 1) throw new Error("down");
      await emit(id);
      return new Date(0);
    }, { id, retries: 1 });
    await task.timer("pause", 1, { id });
    return task.child("ship", ship, [id, paidAt], { id });
  })))
  .handle(ask, async (_, task) => {
    try {
      await task.first("early", [task.signal("approved"), task.sleep(1)]);
      await task.step("remind", async () => void (await client.task(task.id).signal("approved", "yes")));
      task.publish(await task.signal("approved"));
      await task.sleep("1h");
    } finally {
      await task.uncancellable(() => task.step("release", () => effects.push("released")));
    }
  })
  .handle(stray, async (_, task) => {
    const awaitedLater = Promise.reject(new Error("handled"));
    await task.step("a", () => 1);
    await task.step("b", () => 1);
    await awaitedLater.catch(String);
    void Promise.reject(new Error("forgotten"));
  })
  .start();

const ordered = await client.start(order, null);
assert.deepEqual(await ordered.result(), [["ada@x.org", new Date(0)], ["bob", new Date(0)]]);
assert.deepEqual([effects.length, new Set(effects).size], [4, 2]);
assert.equal((await all(ordered.stream())).filter((it) => it.type === "chunk").length, 2);
assert.ok((await all(ordered.history())).some((it) => it.name === "charge~ada_40x.org"));

const asked = await client.start(ask, null);
await until(async () => (await asked.state()) === "yes");
await asked.cancel();
await until(() => effects.includes("released"));
assert.deepEqual(log.filter((it) => !it.includes("is retried")), []);

await assert.rejects(client.run(stray, null), /forgotten/);
await Promise.all([client.run(plain, null), client.run(plain, null)]);
assert.equal(log.filter((it) => it.includes("has no promise hooks")).length, process.versions["bun"] ? 1 : 0);
await worker.stop();

// A rejection outside of tasks still takes the runtime's usual way.
process.once("uncaughtException", (it) => console.log(it.message));
void Promise.reject(new Error("the worker has passed"));
