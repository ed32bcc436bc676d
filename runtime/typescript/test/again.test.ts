/** Starts an id again, in the test kit and at the peer of MESH_URL. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import * as mesh from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { PATIENCE_MILLIS } from "./timing.js";

function connect(context: TestContext, isKit: boolean) {
  const id = `again-${randomUUID().slice(0, 8)}`;
  const [kind, kit, keys] = [mesh.kind<string, string>(id, { exact: true, retries: 0 }), new WorkflowKit(), new Set<string>()];
  const client = isKit ? kit.client : new mesh.Client();
  const worker = (isKit ? kit.worker : new mesh.Worker(client)).handle(kind, async (order, task) => {
    await task.step("work", async (step) => {
      keys.add(step.idempotencyKey);
      await task.emit(order);
    });
    if (order === "fail") throw new Error("declined");
    if (order === "wait") await task.signal("go");
    return order;
  });
  if (!isKit) {
    worker.start();
    context.after(() => worker.stop());
  }
  context.mock.method(console, "warn", () => {});
  const run = (order: string, options: mesh.StartOptions = {}) => client.run(kind, order, { id, again: true, ...options });
  return { id, kind, client, keys, run };
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const it of items) found.push(it);
  return found;
}

for (const isKit of [true, false]) {
  const [place, options] = [isKit ? "in the kit" : "at a peer", { skip: !isKit && !process.env["MESH_URL"], timeout: PATIENCE_MILLIS }];

  test(`${place}, each call starts a task, and the earlier ones stay`, options, async (context) => {
    const { id, client, keys, run } = connect(context, isKit);
    await assert.rejects(run("fail"), /declined/);
    assert.deepEqual([await run("a"), await run("a"), await run("b"), await run("b", { again: false }), keys.size], ["a", "a", "b", "b", 4]);
    const earlier = await all(client.tasks({ idPrefix: `${id}:earlier.` }));
    assert.deepEqual(earlier.map((it) => it.status), ["cancelled", "completed", "completed"]);
    const texts = async (of: string) => (await all(client.task(of).stream())).flatMap((it) => (it.type === "chunk" ? [it.text] : []));
    assert.deepEqual([await texts(id), await texts(earlier[1]!.id)], [["b"], ["a"]]);
  });

  test(`${place}, a request counts once, also if it has found an open task`, options, async (context) => {
    const { id, kind, client, run } = connect(context, isKit);
    for (const again of ["first", "second"]) await client.start(kind, "wait", { id, again });
    await assert.rejects(run("other"), { code: "conflict" });
    await client.task(id).cancel();
    await assert.rejects(client.task(id).result(), /cancelled/);
    assert.deepEqual([await run("b"), await run("wait", { again: "first" }), await run("wait", { again: "second" })], ["b", "b", "b"]);
    await assert.rejects(run("c", { again: "first" }), /another request id/);
  });

  test(`${place}, a blocked key and another kind keep the id`, options, async (context) => {
    const { id, client, run } = connect(context, isKit);
    await assert.rejects(run("fail", { key: id }), /declined/);
    await assert.rejects(run("a", { key: id }), /blocks its key/);
    await client.task(`${id}~${id}`).skip();
    await assert.rejects(client.start("other", null, { id, key: id, again: true }), /of the kind/);
    assert.equal(await run("a", { key: id }), "a");
  });

  test(`${place}, the option is never ignored`, options, async (context) => {
    const { id, kind, client, run } = connect(context, isKit);
    for (const again of ["", "no spaces", 7 as never]) await assert.rejects(run("a", { again }), /request id/);
    for (const again of [true, "request"]) await assert.rejects(run("a", { id: undefined, again }), { name: "InvalidValue", message: /'again' but no id/ });
    await assert.rejects(run("a", { key: "k", keyMode: "debounce" }), /'again'/);
    await assert.rejects(client.signalOrStart(kind, "a", { id, again: true } as { id: string }, "go", null), /'again'/);
  });
}
