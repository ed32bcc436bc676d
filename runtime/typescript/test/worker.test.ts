import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { Cancelled, Client, kind, type LogFields, type NotCompleted, type Task, Worker } from "../src/index.js";
import { aloneAtPeer, atPeer, direct, random, seed, serve, through, unique, until, url } from "./peer.js";
import { scaled } from "./timing.js";

const NUMBERS = Array.from({ length: 40 }, (_, index) => index);

function threeSteps(effects: string[]): (n: number, task: Task) => Promise<number> {
  return async (n, task) => {
    for (const name of ["a", "b", "c"]) await task.step(name, () => effects.push(name + n));
    return n;
  };
}

describe("a worker", atPeer, () => {
  it(`runs each step once while reports and their answers get lost (MESH_SEED=${seed})`, async (t) => {
    const [draw, effects] = [random("reports"), [] as string[]];
    const [client] = await through(t, (line) => (line === "POST /v1/work" ? undefined : (["drop request", "drop answer"] as const)[draw(10)]));
    const [served] = serve(t, threeSteps(effects), client, { concurrency: 8 });
    assert.deepEqual(await Promise.all(NUMBERS.map((n) => direct.run(served, n))), NUMBERS);
    assert.equal(effects.length, 3 * NUMBERS.length);
  });

  it("logs what a dry replay finds with MESH_CHECK, and repeats no work", async (t) => {
    const [client, warnings] = await through(t, () => undefined);
    let works = 0;
    process.env.MESH_CHECK = "1";
    const [served] = serve(t, async (n: number, task) => (n > 0 ? (await task.step("a", () => ++works)) + (n - 1) * Math.random() : ++works), client);
    delete process.env.MESH_CHECK; // the tests beside this one create workers, too
    for (const n of [0, 1, 2]) await direct.run(served, n);
    assert.equal(works, 3);
    assert.match(warnings.join("\n"), /^.*breaks rule 1 .* returned 3.*$/);
  });

  it("shares requests between tasks, also for a kind that comes after its start", async (t) => {
    let reports = 0;
    const [client] = await through(t, (line) => void (/\/(reports|steps|result)$/.test(line) && reports++));
    const [[, worker], name] = [serve(t, () => 0, client), unique()];
    const tasks = await Promise.all(NUMBERS.map((n) => direct.start(name, n)));
    // In an empty history, a first step would begin while its note is still under way.
    await Promise.all(tasks.map((it) => it.signal("unused", 0)));
    const [working, counts] = [[] as (() => void)[], [] as number[]];
    // All steps of a name end in one round of the event loop, however slow the machine is.
    const meet = (): Promise<void> => new Promise((resolve) => {
      if (working.push(resolve) < NUMBERS.length) return;
      counts.push(reports);
      for (const end of working.splice(0)) end();
    });
    worker.handle(name, async (n, task) => {
      for (const step of ["a", "b", "c"]) await task.step(step, meet);
      return n;
    });
    assert.deepEqual(await Promise.all(tasks.map((it) => it.result())), NUMBERS);
    assert.deepEqual([...counts, reports].map((it) => it - counts[0]!), [0, 1, 2, 3]);
  });

  it("keeps to its slots, and needs no route of 0.4", async (t) => {
    const missing = { status: 404, json: { error: "not-found", message: "there is no route POST" } };
    const [client, warnings] = await through(t, (line) => (line.includes("/v1/work/") ? missing : undefined));
    let [running, most] = [0, 0];
    const [served] = serve(t, async (n: number, task) => {
      most = Math.max(most, ++running);
      await task.step("meet", () => until(() => most >= 3));
      return threeSteps([])(n, task).finally(() => running--);
    }, client, { concurrency: 3 });
    await Promise.all(NUMBERS.slice(0, 12).map((n) => direct.run(served, n)));
    assert.deepEqual([most, warnings], [3, []]);
  });

  it("keeps to the concurrency of a kind, whose full slots hold up no other kind", async (t) => {
    const [[other, worker], limited] = [serve(t, () => "other", direct, { concurrency: 1 }), kind(unique(), { concurrency: 2 })];
    let [running, most, isOpen] = [0, 0, false];
    const tasks = await Promise.all(NUMBERS.slice(0, 6).map((n) => direct.start(limited, n)));
    worker.handle(limited, async () => {
      most = Math.max(most, ++running);
      await until(() => isOpen);
      running--;
    });
    await until(() => running >= 2);
    assert.equal(await direct.run(other, null), "other");
    isOpen = true;
    await Promise.all(tasks.map((it) => it.result()));
    assert.equal(most, 2);
  });

  it("finds the task of a lost claim while a long run keeps the session", async (t) => {
    let [claims, runs] = [0, 0];
    const [client] = await through(t, (line) => (line === "POST /v1/work" && ++claims === 2 ? "drop answer" : undefined));
    const [served] = serve(t, async () => void (++runs === 1 && (await until(() => runs === 2))), client);
    const long = await direct.start(served, null);
    await until(() => runs === 1 && claims === 2);
    await Promise.all([direct.run(served, null), long.result()]);
    assert.equal(runs, 2);
  });

  it("shows progress, aborts a cancelled step, and then cleans up", async (t) => {
    const seen: unknown[] = [];
    const [served] = serve(t, async (_, task) => {
      try {
        await task.step("long", async ({ signal }) => {
          task.progress("half");
          await once(signal, "abort");
          seen.push(signal.reason instanceof Cancelled);
        });
      } finally {
        await task.uncancellable(() => task.step("undo", () => seen.push("undo")));
      }
    });
    const task = await direct.start(served, null);
    await until(async () => (await task.describe()).progress === "half");
    await task.cancel();
    await direct.task(`${task.id}:cleanup`).result({ signal: AbortSignal.timeout(20_000) });
    assert.deepEqual(seen, [true, "undo"]);
  });

  it("gives a hanging task back at its stop, without using a retry", async (t) => {
    let aborted: AbortSignal | undefined;
    const [served, worker] = serve(t, (_, task) => task.step("hang", ({ signal }) => new Promise(() => (aborted = signal))), direct, { lease: "10m" });
    const task = await direct.start(served, null, { retries: 0 });
    await until(() => aborted);
    await worker.stop();
    assert(aborted?.aborted);
    await using next = new Worker(direct).handle(served, (_, again) => again.step("hang", () => "done"));
    next.start();
    assert.equal(await task.result(), "done");
  });

  it("says when it can claim tasks again", async (t) => {
    let isCut = true;
    const [client, warnings] = await through(t, (line) => (isCut && line === "POST /v1/work" ? "drop request" : undefined));
    const [served] = serve(t, () => 1, client);
    await until(() => warnings.some((it) => it.includes("cannot claim tasks")));
    isCut = false;
    await direct.run(served, null);
    await direct.run(served, null);
    assert.deepEqual(warnings.filter((it) => !it.includes("cannot claim tasks")), ["the worker can claim tasks again"]);
  });

  it("fails a handler that waits with a lock, and frees the lock", async (t) => {
    const name = unique();
    const [served] = serve(t, async (_, task) => {
      await task.step("lock", async () => (await direct.lock(name, { lease: "10m" })).token);
      await task.sleep("1h");
    });
    await assert.rejects(direct.run(served, null), /waits while it holds lock/);
    await (await direct.lock(name)).release();
  });

  it("fails a task whose last report is invalid", async (t) => {
    const [served] = serve(t, (_, task) => task.child("c", "echo", 1, { priority: 1000 }));
    await assert.rejects(direct.run(served, null), /priority/);
  });

  it("runs the tasks for which the steps in all its slots wait", async (t) => {
    const inner = unique();
    const ways = [(n: number) => direct.run(inner, n), async (n: number) => (await direct.start(inner, n)).result()];
    const [outer, worker] = serve(t, (n: number, task) => task.step("ask", () => ways[n % 2]!(n)), direct, { concurrency: 2 });
    worker.handle(inner, (n) => n);
    assert.deepEqual(await Promise.all([0, 1, 2, 3, 4].map((n) => direct.run(outer, n))), [0, 1, 2, 3, 4]);
  });

  it("goes on under its name after a brief 403", async (t) => {
    let refusals = 0;
    const forbidden = { status: 403, json: { error: "forbidden", message: "not now" } };
    const [client] = await through(t, (line) => (line === "POST /v1/work" && refusals > 0 && refusals-- ? forbidden : undefined));
    const [served] = serve(t, async (_, task) => (await direct.task(task.id).describe()).peer, client);
    const name = await direct.run(served, null);
    refusals = 3;
    await direct.run(served, null);
    await until(() => refusals === 0);
    assert.equal(await direct.run(served, null), name);
  });

  it("keeps the result of a step through a gateway's brief 403", async (t) => {
    let refusals = 0;
    const [client] = await through(t, (line) => (/\/(reports|steps|result)$/.test(line) && refusals > 0 && refusals-- ? { status: 403, json: {} } : undefined));
    const [served] = serve(t, (_, task) => task.step("send", () => (refusals = 4), { atMostOnce: true }), client);
    assert.deepEqual([await direct.run(served, null), refusals], [4, 0]);
  });

  it("logs each failure with its error and its step, and shows the stack to the client", async () => {
    const logged: [unknown, LogFields | undefined][] = [];
    const failing = kind(unique(), { retries: 0, retention: "7d" });
    const error = new RangeError("far");
    await using worker = new Worker(new Client({ urls: url, log: (_, ...rest) => logged.push([String(rest[0]), rest[1]]) }));
    worker.handle(failing, (_, task) => task.step("reach", () => Promise.reject(error), { retries: 1 })).start();
    const task = await direct.start(failing, null);
    await assert.rejects(task.result(), (it: NotCompleted) => /^RangeError: far\n +at /.test(it.taskStack ?? ""));
    assert.deepEqual(logged, Array(2).fill([String(error), { task: task.id, kind: failing.name, step: "reach" }]));
  });

  it("declares the retention of a kind", async () => {
    const kept = kind(unique(), { retention: "7d" });
    await using worker = new Worker(direct).handle(kept, () => 1);
    await worker.start().client.run(kept, null);
    assert.match(await (await fetch(`${url}/v1/retentions`)).text(), new RegExp(`${kept.name}[^}]*(7d|168H|604800)`));
  });

  it("declares a kind exact, so that its keyTtl spares the state of another kind", async () => {
    const [book, ping, key] = [kind(unique()), kind(unique(), { exact: true }), unique()];
    await using worker = new Worker(direct).handle(book, (_, task) => task.setKeyState(500)).handle(ping, () => 1);
    await worker.start().client.run(book, null, { key });
    await direct.run(ping, null, { key, keyTtl: "1h" });
    const found = await (await fetch(`${url}/v1/serial-keys/${key}`)).text();
    assert.match(found, /"state":"?500/);
    assert.doesNotMatch(found, /expires/);
  });

  it("ends with a final refusal", async (t) => {
    const [client] = await through(t, () => ({ status: 401, json: { error: "unauthorized", message: "no token" } }));
    await assert.rejects(new Worker(client).handle("k", () => 0).run(), { status: 401 });
  });
});

describe("a worker with a short lease", aloneAtPeer, () => {
  it("aborts its runs while it is cut off, and goes on afterwards", async (t) => {
    let [isCut, runs] = [false, 0];
    const [client, warnings] = await through(t, () => (isCut ? "drop request" : undefined));
    const [served] = serve(t, async (_, task) => {
      isCut = ++runs === 1;
      if (isCut) await once(task.abortSignal, "abort");
      isCut = false;
      return runs;
    }, client, { lease: scaled(3000) });
    assert.equal(await direct.run(served, null), 2);
    assert.match(warnings.join(), /aborts 1 of its runs/);
  });

  it("keeps its task and its lock in a bundle while a step blocks the event loop, and finishes it after SIGTERM", async (t) => {
    const name = unique();
    const program = `
      import { Client, Worker } from "../src/index.js";
      const client = new Client();
      new Worker(client, { lease: ${scaled(3000)} }).handle("${name}", (_, task) => task.step("block", async () => {
        const lock = await client.lock("${name}", { lease: ${scaled(3000)} });
        process.kill(process.pid, "SIGTERM");
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${scaled(6000)});
        return [task.attempt, lock.isHeld, await client.tryLock("${name}") ?? "held"];
      })).run();`;
    const stdin = { contents: program, resolveDir: fileURLToPath(new URL(".", import.meta.url)) };
    const { outputFiles } = await build({ stdin, bundle: true, minify: true, keepNames: true, platform: "node", write: false });
    const child = spawn(process.execPath, { stdio: ["pipe", "ignore", "inherit"] });
    child.stdin.end(outputFiles[0]!.text);
    t.after(() => child.kill("SIGKILL"));
    const [task, exit] = await Promise.all([direct.start(name, null), once(child, "exit")]);
    assert.deepEqual([exit, (await task.describe()).result], [[0, null], [1, true, "held"]]);
  });
});
