/** The books of keys. Each story runs in the test kit, and at the peer of MESH_URL. */

import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { Cancelled, type Client, type ContextHandler, type Kind, kind, NotCompleted, OutcomeUnknown, PermanentFailure, signal, type TaskContext, Worker } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Ledger } from "./ledger.js";
import { all, atPeer, direct, serve, through, unique, until } from "./peer.js";

class OutOfStock extends Error {}

interface World {
  readonly client: Client;
  readonly key: string;
  handle<P, R>(handler: ContextHandler<P, R>): Kind<P, R>;
  /** Lets the tasks run until a condition holds. */
  until(condition: () => unknown): Promise<void>;
  /** Waits until a handler has come to `park`. */
  parked(id: string): Promise<void>;
}

function story(name: string, play: (world: World) => Promise<void>): void {
  const playIn = (t: TestContext, client: Client, worker: Worker, pass: () => unknown): Promise<void> => {
    t.mock.method(console, "warn", () => {});
    const waitFor = (condition: () => unknown): Promise<void> => until(async () => [await pass(), await condition()][1]);
    return play({
      client,
      key: unique(),
      handle<P, R>(handler: ContextHandler<P, R>) {
        const declared = kind<P, R>(unique(), { retries: 0, errors: [OutOfStock] });
        worker.handle(declared, handler);
        return declared;
      },
      until: waitFor,
      parked: (id) => waitFor(async () => (await client.task(id).state().catch(() => undefined)) === "parked"),
    });
  };
  for (const replayEveryStep of [false, true]) {
    test(`${name}, in the kit${replayEveryStep ? " with replays" : ""}`, (t) => {
      const kit = new WorkflowKit({ replayEveryStep });
      return playIn(t, kit.client, kit.worker, () => kit.runFor(10));
    });
  }
  test(`${name}, at a peer`, atPeer, (t) => {
    const worker = new Worker(direct, { grace: 0 }).handle(unique(), () => null).start();
    t.after(() => worker.stop());
    return playIn(t, direct, worker, () => undefined);
  });
}

async function park(task: TaskContext): Promise<unknown> {
  task.publish("parked");
  return task.signal("go");
}

const headOf = async (world: World, key = world.key): Promise<string> => {
  await world.until(async () => (await world.client.key(key)).head);
  return (await world.client.key(key)).head!;
};

// -- effects that must not happen twice

for (const atMostOnce of [false, true]) {
  for (const [what, receipt] of Object.entries({ small: "r", large: "r".repeat(600_000), tagged: new Date(7) })) {
    story(`a cancelled step inside uncancellable${atMostOnce ? " with atMostOnce" : ""} runs once, and keeps its ${what} result`, async (world) => {
      const aborts: boolean[] = [];
      const withdraw = world.handle(async (_, task) => {
        const got = await task.uncancellable(() =>
          task.step("pay", async ({ signal: aborted, checkpoint }) => {
            await world.client.task(task.id).cancel();
            await checkpoint.save(1).catch(() => assert(!atMostOnce)); // the mesh refuses this report
            aborts.push(aborted.aborted);
            return receipt;
          }, { atMostOnce }),
        );
        task.setKeyState(isDeepStrictEqual(got, receipt));
      });
      const { id } = await world.client.start(withdraw, null, { key: world.key });
      await world.until(() => aborts.length);
      await world.client.task(`${id}:cleanup`).result();
      assert.deepEqual([aborts, (await world.client.key(world.key)).state], [[!atMostOnce], true]);
    });
  }
}

story("a result that a cancel overtakes on its way to the mesh reaches the clean-up", async (world) => {
  let payouts = 0;
  const withdraw = world.handle((_, task) => task.uncancellable(() => task.step("pay", () => world.client.task(task.id).cancel().then(() => ++payouts))));
  const { id } = await world.client.start(withdraw, null, { key: world.key });
  await world.until(() => payouts);
  assert.deepEqual([await world.client.task(`${id}:cleanup`).result(), payouts], [1, 1]);
});

story("an unknown outcome blocks the key, and uses no retry", async (world) => {
  const withdraw = world.handle((how: string, task) =>
    task
      .step("pay", () => Promise.reject(how === "declined" ? new Error(how) : new OutcomeUnknown(how)), { atMostOnce: true })
      .catch((cause: Error) => Promise.reject(how === "wrapped" ? Object.assign(new PermanentFailure("ask the bank"), { cause }) : cause)),
  );
  for (const how of ["unknown", "wrapped", "declined"]) {
    const task = await world.client.start(withdraw, how, { key: world.key + how, retries: 3 });
    await assert.rejects(task.result(), NotCompleted);
    assert.deepEqual([(await world.client.key(world.key + how)).blocked, (await task.describe()).attempt], [how !== "declined", 1]);
  }
});

// -- the state of a clean-up

const pay = (task: TaskContext): Promise<void> => task.uncancellable(async () => [await park(task), task.setKeyState("paid")] as const).then(() => undefined);
const afterCancel = (task: TaskContext, cleanUp: () => unknown): Promise<unknown> =>
  task.sleep("1d").catch(async (error: unknown) => (error instanceof Cancelled ? cleanUp() : assert.fail(String(error))));

const CLEANUPS: [name: string, handler: (task: TaskContext) => Promise<unknown>, state: string | undefined, warning?: RegExp][] = [
  ["has returned without the cancel", pay, "paid"],
  ["has set it inside uncancellable, and ends with the cancel", (task) => pay(task).then(() => task.sleep("1d")), "paid"],
  ["has set it after the cancel", (task) => pay(task).then(() => afterCancel(task, () => task.setKeyState("undone"))), "undone"],
  [
    "has compensated since",
    (task) => pay(task).then(() => afterCancel(task, () => task.uncancellable(() => task.step("refund", () => 1)))),
    undefined,
    /set the state again after the cancel/,
  ],
  ["has set it outside uncancellable", (task) => task.uncancellable(() => park(task)).then(() => [task.setKeyState("hoped"), task.sleep("1d")][1]!), undefined],
  ["has changed it since outside uncancellable", (task) => pay(task).then(() => [task.setKeyState("hoped"), task.sleep("1d")][1]!), "paid"],
];

for (const [name, handler, state, warning = /^$/] of CLEANUPS) {
  story(`a clean-up leaves the state ${state} if the handler ${name}`, async (world) => {
    const task = await world.client.start(world.handle((_, it) => handler(it)), null, { key: world.key });
    await world.parked(task.id);
    await task.cancel();
    await task.signal("go", null);
    const cleanup = world.client.task(`${task.id}:cleanup`);
    await cleanup.result();
    assert.equal((await world.client.key(world.key)).state, state);
    assert.match((await cleanup.describe()).warnings?.join() ?? "", warning);
  });
}

test("below level 3, a clean-up sends its latest state and does not say that it counts", async () => {
  for (const [level, expected] of [[2, ["note:key"]], [3, ["note:key", "note:counts"]]] as const) {
    const ledger = Object.assign(new Ledger(), { level });
    ledger.entries.push({ name: "key:", value: "" }, { name: "cancel:", value: "t" });
    const report = await ledger.run(kind("job"), (_, task) => afterCancel(task, () => task.setKeyState(1)));
    assert.deepEqual(report?.steps.map((it) => it.name).filter((it) => /^note:(key|counts)/.test(it)), expected);
  }
});

story("a parent gets the result of a keyed child that has outrun its cancel", async (world) => {
  const child = world.handle((_, task) => pay(task).then(() => "receipt"));
  const parent = world.handle((_, task) => task.child("pay", child, null, { key: world.key }).catch((it: Error) => it.name));
  const task = await world.client.start(parent, null);
  const head = await headOf(world);
  await world.parked(head);
  await task.cancel();
  await world.until(async () => (await world.client.key(world.key)).head === `${head}:cleanup`);
  await world.client.task(head).signal("go", null);
  assert.equal(await world.client.task(`${task.id}:cleanup`).result(), "receipt");
  assert.equal((await world.client.key(world.key)).state, "paid");
});

story("a parent gets the result of a plain child that has outrun its cancel", async (world) => {
  const child = world.handle((_, task) => task.uncancellable(() => park(task)).then(() => "receipt"));
  const task = await world.client.start(world.handle((_, task) => task.child("pay", child, null).catch((it: Error) => it.name)), null);
  const paying = world.client.task(`${task.id}:pay`);
  await world.parked(paying.id);
  await task.cancel();
  await world.until(async () => (await paying.describe()).status === "cancelled");
  await paying.signal("go", null);
  assert.equal(await world.client.task(`${task.id}:cleanup`).result(), "receipt");
});

story("a refused continuation is no empty result", async (world) => {
  for (const continues of [false, true]) {
    const child = world.handle((_, task) => task.uncancellable(async () => {
      await park(task);
      if (continues) await task.continueAsNew(null);
    }));
    const task = await world.client.start(world.handle((_, task) => task.child("pay", child, null).then(() => "done", (it: Error) => it.name)), null);
    const paying = world.client.task(`${task.id}:pay`);
    await world.parked(paying.id);
    await task.cancel();
    await world.until(async () => (await paying.describe()).status === "cancelled");
    await paying.signal("go", null);
    assert.equal(await world.client.task(`${task.id}:cleanup`).result(), continues ? "Cancelled" : "done");
  }
});

story("a failure for good runs only uncancellable steps, and warns of their state", async (world) => {
  const effects: string[] = [];
  const order = world.handle(async (_, task) => {
    void task.step("ship", () => effects.push("ship"));
    await task.uncancellable(() => {
      void task.step("refund", () => assert.ok(effects.push("refund") > 1), { retries: 1 });
      task.setKeyState("refunded");
    });
    throw new PermanentFailure("sold out");
  });
  const task = await world.client.start(order, null, { key: world.key });
  await assert.rejects(task.result(), /sold out/);
  assert.deepEqual(effects, ["refund", "refund"]);
  assert.match(String((await task.describe()).warnings), /is not stored.* exact/);
});

// -- deadlocks

story("a child with its parent's key runs after the parent, unless the parent waits for it", async (world) => {
  const { client, key } = world;
  const child = world.handle(async (_, task) => task.setKeyState(`${await task.keyState<string>()}, child`));
  const parent = world.handle<{ waits: boolean; detached: boolean }, unknown>(({ waits, detached }, task) => {
    task.setKeyState("parent");
    const started = task.child("next", child, null, { key, detached });
    return waits ? started.catch(String) : null;
  });
  for (const detached of [false, true]) {
    assert.match(String(await client.run(parent, { waits: true, detached }, { key })), /one of its ancestors holds .* deadlock/);
    await client.run(parent, { waits: false, detached }, { key });
    await world.until(async () => (await client.key(key)).state === "parent, child");
  }
});

story("of two tasks that wait for each other's keys, one child fails", async (world) => {
  const child = world.handle(() => "done");
  const parent = world.handle<string, unknown>((key, task) => park(task).then(() => task.child("other", child, null, { key })).catch(String));
  const [a, b] = [`${world.key}-a`, `${world.key}-b`];
  const both = [await world.client.start(parent, b, { key: a }), await world.client.start(parent, a, { key: b })];
  for (const task of both) await world.parked(task.id);
  for (const task of both) await task.signal("go", null);
  assert.match(String(await both[0]!.result()), /wait for each other, which is a deadlock/);
  assert.equal(await both[1]!.result(), "done");
});

story("a bound for the wait for a key holds only while the parent is open", async (world) => {
  const { client, key } = world;
  const holder = await client.start(world.handle((_, task) => park(task)), null, { key });
  const child = world.handle((_, task) => task.setKeyState("ran"));
  const parent = world.handle<boolean, unknown>((waits, task) => {
    const started = task.child("late", child, null, { key, keyWait: 300 });
    return waits ? started.catch(String) : null;
  });
  await client.run(parent, false, { key: `${key}-parent` });
  assert.match(String(await client.run(parent, true, { key: `${key}-parent` })), /has waited 300 ms for the key/);
  await holder.signal("go", null);
  await world.until(async () => (await client.key(key)).state === "ran");
});

test("in the kit, a long queue fails no child", async () => {
  const kit = new WorkflowKit();
  kit.worker.handle("slow", (_, task) => task.sleep("1h").then(() => "done"));
  kit.worker.handle("parent", (_, task) => task.child("c", "slow", null, { key: "busy" }));
  await kit.client.start("slow", null, { key: "busy" });
  assert.equal(await kit.client.run("parent", null, { key: "own" }), "done");
});

// -- winners

/** Returns a kind that waits for a child or its winner. The sleep makes a later run get the stored failure. */
function awaitingWinner<P>(world: World, sync: Kind<P, unknown>, options: Parameters<TaskContext["child"]>[3]): Kind<P, unknown> {
  return world.handle<P, unknown>(async (payload, task) => {
    try {
      return await task.child("sync", sync, payload, { key: world.key, ...options });
    } catch (error) {
      await task.sleep(1);
      assert.ok(error instanceof NotCompleted && error.supersededBy);
      task.publish("parked");
      return task.winner(sync, error.supersededBy).catch((it: Error) => [it.constructor.name, it.message]);
    }
  });
}

const ENDS: [name: string, work: () => unknown, check: (got: unknown) => void][] = [
  ["its result", () => new Date(5), (got) => assert.deepEqual(got, new Date(5))],
  ["its large result", () => "x".repeat(300_000), (got) => assert.equal(String(got).length, 300_000)],
  ["its error", () => Promise.reject(new OutOfStock("no books")), (got) => assert.deepEqual(got, ["OutOfStock", "no books"])],
  ["its permanent failure", () => Promise.reject(new PermanentFailure("never")), (got) => assert.deepEqual(got, ["PermanentFailure", "never"])],
];

for (const [name, work, check] of ENDS) {
  story(`the parent of a singleton waits for the winner, and gets ${name}`, async (world) => {
    const sync = world.handle((_, task) => park(task).then(work));
    const winner = await world.client.start(sync, null, { key: world.key, keyMode: "singleton" });
    const parent = await world.client.start(awaitingWinner(world, sync, { keyMode: "singleton" }), null);
    await world.parked(parent.id);
    await winner.signal("go", null);
    check(await parent.result());
  });
}

story("a parent follows a debounce to the task that runs, or that is cancelled", async (world) => {
  const { client, key } = world;
  const sync = world.handle<number, unknown>((version) => version);
  const later = { key, keyMode: "debounce", notBefore: "1h" } as const;
  const awaiting = awaitingWinner(world, sync, later);
  for (const isCancelled of [false, true]) {
    const first = await client.start(sync, 0, later);
    const parent = await client.start(awaiting, 1);
    await assert.rejects(world.until(async () => (await first.describe()).supersededBy).then(() => first.result()), (it: NotCompleted) => !!it.supersededBy);
    await client.start(sync, 2, later);
    await world.parked(parent.id);
    for (const version of [3, 4]) await client.start(sync, version, later);
    const last = await client.start(sync, 5, isCancelled ? later : { key, keyMode: "debounce" });
    if (isCancelled) await last.cancel();
    assert.match(JSON.stringify(await parent.result()), isCancelled ? new RegExp(`^."NotCompleted".*'${last.id}' has ended as cancelled`) : /^5$/);
  }
});

story("a wait for a winner that needs the parent's key ends as a deadlock", async (world) => {
  const own = `${world.key}-parent`;
  const child = world.handle(() => "done");
  const sync = world.handle((_, task) => park(task).then(() => task.child("back", child, null, { key: own })));
  const winner = await world.client.start(sync, null, { key: world.key, keyMode: "singleton" });
  const parent = await world.client.start(awaitingWinner(world, sync, { keyMode: "singleton" }), null, { key: own });
  await world.parked(parent.id);
  await winner.signal("go", null);
  assert.match(String(await parent.result()), /deadlock/);
});

story("the wait for an unknown winner fails", async (world) => {
  const parent = world.handle((_, task) => task.winner("sync", "no~such-task").catch(String));
  assert.match(String(await world.client.run(parent, null)), /NotCompleted.*the winner cannot be read.*no~such-task/);
});

test("a wait for a winner needs level 3 and an id", async () => {
  const errorOf = async (level: number, id: unknown) => (await Object.assign(new Ledger(), { level }).run(kind("job"), (_, task) => task.winner("sync", id as string)))?.error;
  assert.match((await errorOf(2, "k~1")) ?? "", /'k~1', for which all peers need release 0.5/);
  assert.match((await errorOf(3, undefined)) ?? "", /'undefined' is no id/);
});

// -- the order of a key

story("tasks of one key keep the order of their calls", async (world) => {
  const ran: number[] = [];
  const { name } = world.handle<{ n: number }, unknown>(({ n }) => void (ran.includes(n) || ran.push(n)));
  const slow = z.object({ n: z.number(), text: z.string() }).refine(({ n }) => new Promise((resolve) => setTimeout(resolve, n === 2 ? 50 : 0, true)));
  const [save, { client, key }] = [kind(name, { payload: slow, retries: 0 }), world];
  const calls = Array.from({ length: 12 }, (_, n) => {
    const payload = { n, text: "x".repeat(n % 5 ? 1 : 600_000) };
    if (n % 4 === 3) return client.signalOrStart(save, payload, { key, id: `s${n}` }, signal("go"), null);
    return n % 4 === 1 ? client.run(save, payload, { key }) : client.start(save, payload, { key });
  });
  await Promise.all(calls);
  await world.until(() => ran.length === calls.length);
  assert.deepEqual(ran, [...calls.keys()]);
});

test("small tasks of a key share requests and wait for a repeated one, and other keys do not wait", atPeer, async (t) => {
  const [key, ran] = [unique(), [] as unknown[]];
  const [save] = serve<unknown, unknown>(t, (n) => void ran.push(n));
  let [posts, isBroken] = [0, true];
  const [client] = await through(t, (line) => (line.includes("/values") ? (isBroken ? "drop request" : undefined) : void posts++));
  const payloads = ["x".repeat(600_000), ...Array(50).keys()];
  const all = Promise.all(payloads.map((it) => client.start(save, it, { key })));
  await client.start(save, "other", { key: unique() });
  await until(() => ran.length > 0);
  isBroken = false;
  await all;
  await until(() => ran.length === 52);
  assert.deepEqual([ran, posts], [["other", ...payloads], 3]);
});

test("a refused or aborted call leaves the others of its key alone, but none overtakes a call that may be repeated", atPeer, async (t) => {
  const [key, aborted] = [unique(), new AbortController()];
  const [client] = await through(t, (line) => (line.includes("/values") ? { status: 429, json: { error: "no-room", message: "full" } } : undefined));
  const start = (payload: unknown, options = {}) => client.start("echo", payload, { key, ...options }).then(() => "ok", (it: Error) => it.message);
  const first = [start(1), start(2, { retries: 1000 }), start(3, { signal: aborted.signal }), start(4, { colour: "red" }), start(5)];
  aborted.abort(new Error("stop"));
  assert.match((await Promise.all(first)).join("|"), /^ok\|.*1000.*\|stop\|.*colour.*\|ok$/);
  assert.match((await Promise.all([start("x".repeat(600_000)), start(6)])).join("|"), /^full\|the task was not sent/);
  assert.equal(await start(7), "ok");
});

test("a client lists keys by name and by size, and deletes a state of the listed version", atPeer, async (t) => {
  const prefix = unique();
  const [fill] = serve<number, unknown>(t, (size, task) => task.setKeyState("x".repeat(size)));
  for (const [name, size] of Object.entries({ a: 10, b: 30, c: 20 })) await direct.run(fill, size, { key: prefix + name });
  const listed = (largestFirst: boolean) => all(direct.keys({ prefix, largestFirst, pageSize: 2 }));
  const [largest] = await listed(true);
  assert.deepEqual([largest?.key, largest?.stateBytes], [`${prefix}b`, 32]);
  await assert.rejects(direct.deleteKeyState(`${prefix}b`, largest!.stateVersion + 1), { status: 409 });
  assert.deepEqual((await listed(false)).map((it) => it.key.slice(-1)), ["a", "b", "c"]);
  await direct.deleteKeyState(`${prefix}b`, largest!.stateVersion);
  assert.deepEqual((await listed(true)).map((it) => it.key.slice(-1)), ["c", "a"]);
});
