/** Runs the same programs with both values of MESH_COMPAT, in the test kit and at the peer of MESH_URL. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { Client, type ContextHandler, kind, type Kind, MeshError, NoReply, PermanentFailure, Worker } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { all, atPeer, direct, serve, through, unique, until, url } from "./peer.js";

function withCompat<T>(release: string, create: () => T): T {
  process.env.MESH_COMPAT = release;
  try {
    return create();
  } finally {
    delete process.env.MESH_COMPAT;
  }
}

interface Mesh {
  readonly client: Client;
  /** Registers a handler for a new kind. */
  readonly handle: (handler: ContextHandler) => Kind;
}

/** Tests that a program returns one value with the behaviour of 0.4, and another with that of 0.5. */
function differs(name: string, as04: unknown, as05: unknown, program: (mesh: Mesh) => Promise<unknown>): void {
  const newKind = (): Kind => kind(unique(), { retries: 1, backoff: { first: 1, longest: 1 } });
  test(`${name}, in the kit`, async () => {
    for (const [release, expected] of [["0.4", as04], ["0.5", as05], ["", as05]] as const) {
      const { client, worker } = withCompat(release, () => new WorkflowKit());
      const handle = (handler: ContextHandler, its = newKind()): Kind => (worker.handle(its, handler), its);
      assert.deepEqual([release, await program({ client, handle })], [release, expected]);
    }
  });
  test(`${name}, at a peer`, atPeer, async (t) => {
    const client = withCompat("0.4", () => new Client({ urls: url, log: () => undefined }));
    const handle = (handler: ContextHandler, its = newKind()): Kind => {
      const worker = withCompat("0.4", () => new Worker(client, { grace: 0 })).handle(its, handler).start();
      t.after(() => worker.stop());
      return its;
    };
    assert.deepEqual(await program({ client, handle }), as04);
  });
}

const N = z.object({ n: z.int() });
const decline = (): Promise<never> => Promise.reject(new PermanentFailure("declined"));

test("an unknown release is refused at once", () => {
  for (const create of [() => new Client(), () => new Worker(direct), () => new WorkflowKit()]) {
    assert.throws(() => withCompat<unknown>("0.3", create), /MESH_COMPAT is '0.3'; choose 0.4/);
  }
});

differs("a row arrives as its JSON, and a value that 0.4 refused keeps its type", ["string", "object", 0], ["object", "object", 1], async ({ client, handle }) => {
  const task = await client.start(handle(async (_, task) => {
    const row = await task.step("row", () => ({ at: new Date(0) }), { result: z.record(z.string(), z.unknown()) });
    await task.step("stripped", () => ({ n: 1, more: 2 }), { result: N });
    return [typeof row["at"], typeof (await task.step("date", () => new Date(0)))];
  }), null);
  return [...((await task.result()) as string[]), (await task.describe()).warnings?.length ?? 0];
});

differs("an unknown field is erased", { n: 1 }, { n: 1, pin: 2 }, async ({ client, handle }) => {
  const key = unique();
  const store = handle(async (state, task) => task.setKeyState(state ?? (await task.keyState(N))));
  for (const state of [{ n: 1, pin: 2 }, null]) await client.run(store, state, { key });
  return (await client.key(key)).state;
});

differs("a cancel leaves the state alone", [undefined, undefined], [1, undefined], async ({ client, handle }) => {
  const key = unique();
  const task = await client.start(handle(async (_, task) => {
    await (await task.request("ready")).reply(true);
    await task.signal("never").finally(() => task.setKeyState(1));
  }), null, { key });
  await task.ask("ready", null);
  await task.cancel();
  const cleanup = client.task(`${task.id}:cleanup`);
  await cleanup.result();
  return [(await client.key(key)).state, (await cleanup.describe()).warnings];
});

differs("a request to a failed task gets NoReply", [NoReply, "failed"], [MeshError, 424], async ({ client, handle }) => {
  const task = await client.start(handle(decline), null);
  return task.ask("total", null).catch((error: NoReply | MeshError) => [error.constructor, error.status]);
});

differs("a parent uses its retries", 2, 1, async ({ client, handle }) => {
  let failures = 0;
  const child = handle(() => Promise.reject(new Error("down")));
  await assert.rejects(client.run(handle((_, task) => task.child("c", child, null).finally(() => failures++)), null));
  return failures;
});

differs("children are known by their order alone", [0, 1], [1, 0], async ({ client, handle }) => {
  const [hosts, mirror] = [[0, 1], handle((it) => it)];
  return client.run(handle((_, task) => task.all(hosts.splice(0, 2, 1, 0).map((it) => task.child("c", mirror, it)))), null);
});

differs("the text of a caught step stays", ["chunk", "end"], ["chunk", "reset", "end"], async ({ client, handle }) => {
  const task = await client.start(handle((_, task) => task.step("a", ({ emit }) => emit("why").then(decline)).catch(String)), null);
  return (await all(task.stream())).map((it) => it.type);
});

differs("an untaken signal starts no next task", "first", "second", async ({ client, handle }) => {
  const id = unique();
  const order = handle(async (_, task) => {
    const source = await task.signal("paid");
    if (source === "first") await task.signal("close");
    return source;
  });
  const report = (source: string) => client.signalOrStart(order, null, { id }, "paid", source, { id: source });
  await report("first");
  await (await report("second")).signal("close", null);
  await client.task(id).result();
  return (await report("second")).result();
});

test("a loop with a rotating host and a child needs no switch", async () => {
  const { client, worker } = new WorkflowKit();
  let picks = 0;
  worker.handle("mirror", (it) => it).handle("loop", async (_, task) => {
    const rounds = [];
    for (let round = 0; round < 5; round++) {
      const host = picks++ % 3;
      rounds.push((await task.child<number[], number[]>("keep", "mirror", await task.step("get", () => [round, host])))[0]);
    }
    return rounds;
  });
  const task = await client.start("loop", null);
  assert.deepEqual([await task.result(), (await task.describe()).warnings], [[0, 1, 2, 3, 4], undefined]);
});

test("an update of the memory erases an unknown field, or logs once that it stays", atPeer, async () => {
  for (const [release, value, lines] of [["0.4", { n: 2 }, 0], ["", { n: 2, pin: 1 }, 1]] as const) {
    const [namespace, log] = [unique(), [] as string[]];
    const client = withCompat(release, () => new Client({ urls: url, log: (it) => log.push(it) }));
    for (const key of ["a", "b"]) {
      await client.memory(namespace).put(key, { n: 1, pin: 1 });
      await client.memory(namespace, N).update(key, () => ({ n: 2 }));
    }
    assert.deepEqual([(await client.memory(namespace).get("a"))?.value, log.length], [value, lines]);
  }
});

test("a worker declares its choice before the first run, also if the first tries are lost", atPeer, async (t) => {
  for (const [release, losses, expected] of [["", 0, 0], ["0.5", 0, 1], ["0.4", 4, 5]] as const) {
    let tries = 0;
    const [client] = await through(t, (line) => (/^PUT .*\/compat$/.test(line) && ++tries <= losses ? "drop request" : undefined));
    const [served] = withCompat(release, () => serve(t, () => tries, client));
    assert.deepEqual([await direct.run(served, null), await direct.run(served, null)], [expected, expected]);
  }
});

test("a worker logs once that the mesh refuses its choice, or is at level 3", atPeer, async (t) => {
  for (const [level, warning] of [[3, /only from feature level 4/], [4, /has refused MESH_COMPAT=0.4 .* 403/]] as const) {
    let [claims, runs] = [0, 0];
    const name = unique();
    const [client, warnings] = await through(t, (line) => {
      if (line.endsWith("/compat")) return { status: 403, json: { error: "forbidden" } };
      if (line === "POST /v1/work" && ++claims <= 2) return { status: 200, json: [{ id: unique(), kind: name, token: 1, attempt: 1, notes: true, level }] };
    });
    const worker = withCompat("0.4", () => new Worker(client, { grace: 0 })).handle(name, () => runs++).start();
    await until(() => runs === 2).finally(() => worker.stop());
    assert.deepEqual(warnings.filter((it) => it.includes("MESH_COMPAT")).map((it) => warning.test(it)), [true]);
  }
});
