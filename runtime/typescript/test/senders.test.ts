/** All that the sender of a signal sees, in the test kit and at the peer of MESH_URL. */

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import { z } from "zod";
import * as mesh from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { until } from "./peer.js";
import { PATIENCE_MILLIS } from "./timing.js";

type Handler = (payload: unknown, task: mesh.ExactContext) => Promise<unknown>;

const add = mesh.signal("add", { value: z.number() });
const user = new AsyncLocalStorage<string>();
const interceptors: mesh.Interceptor[] = [{ signal: (_, next) => next({ headers: user.getStore() ? { user: user.getStore()! } : {} }) }];

class Declined extends mesh.PermanentFailure {
  readonly code = 51;
}

const cart: Handler = async (_, task) => {
  let asked = await task.request(add);
  for (; asked.value < 0; asked = await task.request(add)) await asked.reject("too little");
  await asked.reply(asked.headers);
  return asked.value > 0 ? task.continueAsNew(null) : null;
};

function connect(context: TestContext, isKit: boolean) {
  const id = `senders-${randomUUID().slice(0, 8)}`;
  const [kind, kit] = [mesh.kind(id, { exact: true }), new WorkflowKit({ interceptors })];
  const client = isKit ? kit.client : new mesh.Client({ interceptors });
  const serve = (handler: Handler): void => {
    const worker = (isKit ? kit.worker : new mesh.Worker(client)).handle(kind, handler);
    if (isKit) return;
    worker.start();
    context.after(() => worker.stop());
  };
  context.mock.method(console, "warn", () => {});
  return { id, kind, client, serve };
}

for (const isKit of [true, false]) {
  const [place, options] = [isKit ? "in the kit" : "at a peer", { skip: !isKit && !process.env["MESH_URL"], timeout: PATIENCE_MILLIS }];

  test(`${place}, a request starts its task, and has its own caller's headers also in the queue of a key`, options, async (context) => {
    const { id, kind, client, serve } = connect(context, isKit);
    serve(cart);
    const ask = () => client.askOrStart(kind, null, { id, key: id, headers: { region: "Köln\n" } }, add, 1);
    const users = ["ada", "bob", "eve"];
    assert.deepEqual(await Promise.all(users.map((it) => user.run(it, ask))), users.map((it) => ({ region: "Köln\n", user: it })));
    assert.deepEqual(await client.task(`${id}~${id}`).ask(add, 0, { headers: { own: "yes" } }), { own: "yes" });
  });

  test(`${place}, a sender learns of a rejection, a repeat and a misfit, which stays unread`, options, async (context) => {
    const { kind, client, serve } = connect(context, isKit);
    const handle = await client.start(kind, null);
    assert.deepEqual([await handle.send("add", {}, { id: "bad" }), await handle.send("add", {}, { id: "bad" })], [true, false]);
    serve(cart);
    await assert.rejects(handle.ask(add, -1), { name: "Rejected", reason: "too little", isSetAside: false });
    await assert.rejects(handle.ask("add", {}, { id: "bad" }), { name: "Rejected", isSetAside: true });
    for (const it of [1, 2]) await handle.ask(add, it);
    const { unread = [] } = await handle.describe();
    assert.deepEqual(unread.map((it) => [it.id, typeof it.reason]), [["bad", "string"]]);
    // The task has continued as new, so a repair is a conflict while a worker claims or runs it.
    await until(() => handle.repair({ action: "redeliver", entry: unread[0]!.entry }).catch((it: mesh.MeshError) => assert.equal(it.status, 409, it)));
    await handle.ask(add, 0);
    await handle.result();
    const { unreadCount, warnings } = await handle.describe();
    assert.deepEqual([unreadCount, warnings?.length], [1, 1]);
  });

  test(`${place}, the next task has the headers of its oldest signal`, options, async (context) => {
    const { id, kind, client, serve } = connect(context, isKit);
    for (const it of ["ada", "bob", "eve"]) await client.signalOrStart(kind, null, { id, headers: { user: it } }, add, 1, { id: it });
    serve(async (_, task) => (await task.request(add)).reply(task.headers["user"]));
    assert.equal(await client.task(id).ask(add, 1, { id: "bob" }), "bob");
  });

  test(`${place}, a caller finds a child by its own id, and no removed tag`, options, async (context) => {
    const { id, kind, client, serve } = connect(context, isKit);
    serve(async (isChild, task) => {
      task.untag("new");
      for (const name of isChild ? [] : ["one", "two"]) await task.child(name, kind, true, { taskId: id });
      return task.id;
    });
    const parent = await client.start(kind, false, { tags: { new: "yes" } });
    await assert.rejects(parent.result(), /another task already has the id/);
    assert.deepEqual([await client.task(id).result(), (await parent.describe()).tags], [id, undefined]);
  });

  test(`${place}, a caller gets the class and the fields of an error`, options, async (context) => {
    const { kind, client, serve } = connect(context, isKit);
    serve(() => Promise.reject(new Declined("no money")));
    await assert.rejects(client.run(kind, null), { errorType: "Declined", errorFields: { code: 51 } });
  });
}

test("an interceptor may have a field 'signal' that is no function", async () => {
  const old = { signal: new AbortController().signal, run: (_: unknown, next: () => unknown) => next() };
  await new WorkflowKit({ interceptors: [old as never] }).client.signalOrStart("cart", null, { id: "c" }, add, 1);
});

test("the error of a wrong guess names the right call", async () => {
  const [{ client }, kind] = [new WorkflowKit(), mesh.kind("cart")];
  assert.throws(() => client.task(kind as never, "c"), /write task\(id, kind\)/);
  assert.throws(() => (client.task("c") as unknown as { get(): void }).get(), /call describe\(\)/);
  await assert.rejects(client.signalOrStart(kind, null, add as never, "c", 1), /write signalOrStart\(kind, payload, /);
});

test("the kit refuses a redelivery during a run", async (context) => {
  const { id, kind, client, serve } = connect(context, true);
  const handle = await client.start(kind, null, { id });
  await handle.send(add, 1);
  serve((_, task) => task.step("repair", () => handle.repair({ action: "redeliver", entry: "signal:add" }).then(() => "done", String)));
  assert.match(String(await handle.result()), /while it is running/);
});
