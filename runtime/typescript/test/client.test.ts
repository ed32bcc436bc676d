import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { bytes, Client, kind, NotCompleted, OutcomeUnknown, signal, type StreamEvent, withdraws, Worker } from "../src/index.js";
import { all, atPeer, direct, random, seed, serve, through, unique, until } from "./peer.js";

/** Returns a client that loses the first answer to each request. */
async function lossy(t: TestContext): Promise<Client> {
  const lost = new Set<string>();
  return (await through(t, (line) => (lost.delete(line) ? undefined : lost.add(line) && "drop answer")))[0];
}

it("refuses wrong arguments before any request", async () => {
  const client = new Client({ transport: { send: () => assert.fail("a request") } });
  const wrong: [() => unknown, RegExp][] = [
    [() => new Client("localhost:7070"), /'localhost:7070' is no address/],
    [() => new Client([]), /no address/],
    [() => new Client({ url: "x" } as never), /no option 'url'/],
    [() => new Client({ ca: "missing.pem" }), /missing.pem/],
    [() => new Client({ token: "a\nb" }), /line break/],
    [() => new Worker(client, { concurrency: 0 }), /cannot be 0/],
    [() => kind("k", { concurrency: 0 }), /concurrency of kind 'k' cannot be 0/],
    [() => client.task("t").repair({ action: "rerun", from: "a" } as never), /no option 'from'/],
    [() => new Worker(client).start(), /no handler/],
    [() => client.start("k", 1, { delay: 1 } as never), /no option 'delay'/],
    [() => client.start("k", { n: Symbol() }), /a symbol at 'n'/],
    [() => client.task(""), /not empty/],
    [() => client.task("t").result({ timeout: 1 } as never), /no option 'timeout'/],
    [() => client.task("t").result(new AbortController().signal as never), /pass \{ signal \}/],
    [() => client.tasks({ limit: 1 } as never), /no option 'limit'/],
    [() => client.memory().put("\ud800", 1), /surrogate/],
    [() => client.memory().add("n", 0.5), /cannot be 0.5/],
    [() => client.lock("l", { wait: 1 } as never), /no option 'wait'/],
    [() => client.lock("l", { shared: true, permits: 2 }), /shared or permits/],
  ];
  for (const [call, message] of wrong) await assert.rejects(async () => call(), message);
});

describe("a client", atPeer, () => {
  it(`lists each task once, as a filter of an array does (MESH_SEED=${seed})`, async (t) => {
    const [client, draw, name] = [await lossy(t), random("lists"), unique()];
    const colours = ["red", "a=b&c+d", "grün 😀"];
    const model: { id: string; colour: string; status: string }[] = [];
    for (let count = 0; count < 24; count++) {
      const [colour, isCancelled] = [colours[draw(3)]!, draw(2) === 0];
      const task = await client.start(name, count, { tags: { colour }, deadline: "5m" });
      if (isCancelled) await task.cancel();
      model.push({ id: task.id, colour, status: isCancelled ? "cancelled" : "queued" });
    }
    for (let round = 0; round < 16; round++) {
      const [colour, status] = [colours[draw(5)], (["queued", "cancelled"] as const)[draw(4)]];
      const listed = await all(client.tasks({ kind: name, tags: colour ? { colour } : {}, status, pageSize: 1 + draw(6), newestFirst: draw(2) === 0 }));
      const expected = model.filter((it) => it.colour === (colour ?? it.colour) && it.status === (status ?? it.status));
      assert.deepEqual(listed.map((it) => it.id).sort(), expected.map((it) => it.id).sort());
    }
  });

  it("counts signals and requests once", async (t) => {
    const [client, add] = [await lossy(t), signal<number, number>("add")];
    const [cart] = serve(t, async (total: number, task) => {
      for (let asked; (asked = await task.request(add)).value > 0; await asked.reply(total)) task.publish((total += asked.value));
      return total;
    });
    const hers = await client.signalOrStart(cart, 100, { id: unique() }, add, 1);
    await hers.signal(add, 2);
    assert.deepEqual([await hers.ask(add, 4, { id: "a" }), await hers.ask(add, 4, { id: "a" }), await hers.state()], [107, 107, 107]);
    await assert.rejects(hers.result({ signal: AbortSignal.timeout(50) }), { name: "TimeoutError" });
    await assert.rejects(hers.ask(add, 0, { id: "last" }), { name: "NoReply", status: "completed" });
    await hers.signal(add, 0, { id: "last" });
    assert.equal(await hers.result(), 107);
    assert((await all(hers.history())).some((it) => it.name === "signal:add:3" && it.value === 4));
  });

  it("resumes a stream, and withdraws the chunks of a failed try", async (t) => {
    let shown: StreamEvent[] = [];
    let tries = 0;
    const [chat] = serve(t, (_, task) =>
      task.step("say", async () => {
        await task.emit(`try ${++tries}`);
        await until(() => shown.length > 0);
        assert(tries > 1);
        await task.emit("!");
      }, { retries: 1 }),
    );
    const talk = await (await lossy(t)).start(chat, null);
    for await (const event of talk.stream()) shown = [...shown.filter((it) => !withdraws(event, it)), event];
    assert.deepEqual(shown.map((it) => (it.type === "chunk" ? it.text : it.type)), ["reset", "try 2", "!", "end"]);
    assert.deepEqual(await all(talk.stream({ after: shown[1]!.number })), shown.slice(2));
  });

  it("carries large values, bytes, and a value that looks like a reference", async (t) => {
    const client = await lossy(t);
    const [copy] = serve(t, async (payload, task) => [await task.step("copy", () => payload), await task.signal("more")]);
    for (const value of ["x".repeat(256 * 1024 - 2), "ä".repeat(1_500_000), { "mesh.value": `${"0".repeat(64)}-9` }]) {
      const task = await client.start(copy, value, { key: unique() });
      assert.deepEqual((await task.describe()).payload, value);
      await task.signal("more", value);
      assert.deepEqual(await task.result(), [value, value]);
    }
    assert.deepEqual(await client.run(kind("echo", { payload: bytes, result: bytes }), Uint8Array.of(255, 0)), Uint8Array.of(255, 0));
  });

  it("shows the state of a key, and skips its failed head", async (t) => {
    const [client, key] = [await lossy(t), unique()];
    const [deposit] = serve(t, async (cents: number, task) => {
      assert(cents > 0);
      task.setKeyState(((await task.keyState<number>()) ?? 0) + cents);
    });
    await client.run(deposit, 30, { key });
    const head = await direct.start(deposit, 0, { key });
    await assert.rejects(head.result(), NotCompleted);
    const next = await client.start(deposit, 12, { key, tenant: key });
    assert((await client.tenants()).some((it) => it.tenant === key));
    assert.deepEqual((await client.blockedKeys()).keys.find((it) => it.key === key), { key, head: head.id });
    await head.skip();
    await next.result();
    assert.equal((await client.key(key)).state, 42);
  });

  it("hands a predecessor's result to a handler", async (t) => {
    const first = await direct.start("echo", 21);
    const [double] = serve(t, async (_, task) => 2 * (await task.resultOf<number>(first.id)));
    assert.equal(await direct.run(double, null, { after: [first.id] }), 42);
  });

  it("explains a missing kind or signal", async () => {
    await assert.rejects(async () => direct.start(undefined as never, null), /undefined is no kind; give its name/);
    await assert.rejects(async () => direct.task(unique()).signal(null as never, 1), /null is no signal/);
  });

  it("votes", async (t) => {
    const [client, voter] = [await lossy(t), unique()];
    const [refund] = serve(t, async (_, task) => (await task.vote("ok", { question: "?", voters: [voter], needed: 1, within: "1m" })).status);
    const task = await client.start(refund, null);
    await until(async () => (await client.decisions({ voter })).length);
    await client.vote((await client.decisions({ voter }))[0]!.id, true, { voter });
    assert.equal(await task.result(), "approved");
  });

  it("fills in a paused schedule", async () => {
    const [{ schedules }, name] = [direct, unique()];
    await schedules.put(name, "@yearly", "echo", 7, { overlap: "skip", paused: true });
    assert.equal((await schedules.get(name))?.paused, true);
    const tasks = await schedules.backfill(name, new Date("2020-01-01"), new Date("2021-06-01"), { allowOverlap: true });
    assert.deepEqual(await Promise.all(tasks.map((it) => it.result())), [7, 7]);
    await schedules.remove(name);
  });

  it("keeps schedules, and repeats no manual run", async (t) => {
    const [{ schedules }, name] = [await lossy(t), unique()];
    const names = [name, `${name}.2`];
    for (const it of names) assert.equal((await schedules.put(it, "@yearly", "echo", [it], { task: { tags: { a: "b" } } })).getUTCMonth(), 0);
    await schedules.pause(name);
    await assert.rejects(schedules.run(name), OutcomeUnknown);
    const listed = (await all(schedules.list({ pageSize: 1 }))).filter((it) => names.includes(it.name));
    assert.deepEqual(listed.map((it) => [it.paused, it.runs.length]), [[true, 1], [false, 0]]);
    await schedules.resume(name);
    assert.equal((await schedules.get(name))?.paused, false);
    assert.deepEqual(await (await direct.schedules.run(names[1]!)).result(), [names[1]]);
    for (const it of names) assert(await schedules.remove(it));
    assert.deepEqual([await direct.schedules.remove(name), await schedules.get(name)], [false, undefined]);
  });

  it("plans a repair without a change, and carries it out once", async (t) => {
    let runs = 0;
    const [served] = serve(t, async (_, task) => [await task.step("charge", () => ++runs), await task.step("ship", () => ++runs), await task.signal("go")]);
    const task = await direct.start(served, null);
    await until(async () => (await task.describe()).awaitedSignals?.length);
    const unsure = (await lossy(t)).task(task.id);
    const plan = await unsure.planRepair({ action: "rerun", entry: "ship" });
    assert.deepEqual([plan.again, plan.done, runs], [["ship"], false, 2]);
    assert((await task.repair({ action: "rerun", entry: "ship", check: plan.check, reason: "lost" })).done);
    await task.signal("go", "now");
    assert.deepEqual(await task.result(), [1, 3, "now"]);
    await assert.rejects(unsure.repair({ action: "delete" }), OutcomeUnknown);
  });

  it("shows the warning of a peer", async (t) => {
    const [client, warnings] = await through(t, () => ({ status: 202, json: { id: "t", warning: "a field is ignored" } }));
    await client.start("echo", 1);
    assert.deepEqual(warnings, ["a field is ignored"]);
  });

  it("repeats a write that surely had no effect, and falls back from a safe form", async (t) => {
    const refusals = [{ status: 503, json: { error: "unavailable", outcomeKnown: true } }, { status: 405, json: { error: "invalid" } }];
    const methods: string[] = [];
    const [client] = await through(t, (line) => refusals[methods.push(line.split(" ")[0]!) - 1]);
    assert.equal(await client.memory(unique()).add("n", 1), 1);
    assert.deepEqual(methods, ["POST", "POST", "PUT"]);
  });
});
