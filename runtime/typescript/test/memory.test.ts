import assert from "node:assert/strict";
import { once } from "node:events";
import { describe, it } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { bytes, type Change, MeshError, OutcomeUnknown } from "../src/index.js";
import { all, aloneAtPeer, atPeer, direct, random, seed, through, unique, until, url } from "./peer.js";
import { scaled } from "./timing.js";

const KEYS = ["a", "a/b", "a//b/", ".", "..", "*", "a b+c&d=%2F?#", "\n\u2028", "ä;\\", "😀", "\uffff", "__proto__", "k".repeat(1024)];
const VALUES = [null, "", "7", "x\n\ndata: y\u2028", "😀".repeat(99), 0.1, 2n ** 70n, { list: [1, { a: false }] }];

/** Applies a watch to a copy, and fails on a repeat. */
async function mirror(changes: AsyncIterable<Change<unknown>>, copy: Map<string, unknown>): Promise<void> {
  const versions = new Map<string, number>();
  let revision = -1;
  for await (const change of changes) {
    assert.equal(change.type === "ready", revision < 0 && change.revision !== undefined);
    assert(change.revision === undefined ? revision < 0 : change.revision > revision, "a revision comes again");
    revision = change.revision ?? revision;
    if (change.type === "delete") copy.delete(change.key);
    if (change.type !== "put") continue;
    assert(change.version > (versions.get(change.key) ?? 0), "a version comes again");
    versions.set(change.key, change.version);
    copy.set(change.key, change.value);
  }
}

describe("the memory", atPeer, () => {
  it(`agrees with a map while requests and answers get lost (MESH_SEED=${seed})`, async (t) => {
    const [draw, drawFault, drawCut] = [random("calls"), random("faults"), random("cuts")];
    let hasArrived = false;
    const [client] = await through(t, (line) => {
      if (line.includes("watch=")) return { cutAfterBytes: 1 + drawCut(drawCut(2) ? 600 : 6000) };
      const fault = (["drop request", "drop answer"] as const)[drawFault(10)];
      hasArrived ||= fault !== "drop request";
      return fault;
    });
    const memory = client.memory(unique());
    const model = new Map<string, unknown>();
    const stop = new AbortController();
    t.after(() => stop.abort());
    const copies: Map<string, unknown>[] = [];
    const watches: Promise<void>[] = [];

    async function write(call: () => Promise<unknown>, effect: () => unknown, matches = true): Promise<void> {
      hasArrived = false;
      const error = await call().then(() => undefined, (it: MeshError) => it);
      if (!(error instanceof OutcomeUnknown)) assert.equal(error && (error.code ?? error), matches ? undefined : "mismatch");
      if (hasArrived && matches) effect();
    }

    for (let round = 0; round < 240; round++) {
      if (round % 60 === 0) {
        copies.unshift(new Map());
        watches.push(assert.rejects(mirror(memory.watch({ signal: stop.signal }), copies[0]!), { name: "AbortError" }));
      }
      const [key, value, matches] = [KEYS[draw(KEYS.length)]!, VALUES[draw(VALUES.length)], draw(3) > 0];
      const found = await memory.get(key);
      assert.deepEqual(found?.value, model.get(key));
      const ifVersion = (found?.version ?? 0) + (matches ? 0 : 1);
      const transaction = { ifVersions: { [key]: ifVersion }, put: [{ key: "moved", value }], delete: [key] };
      await [
        () => write(() => memory.put(key, value), () => model.set(key, value)),
        () => write(() => memory.put(key, value, { ifVersion }), () => model.set(key, value), matches),
        () => write(async () => assert.equal(await memory.delete(key), model.has(key)), () => model.delete(key)),
        () => write(() => memory.add("sum", round), () => model.set("sum", Number(model.get("sum") ?? 0) + round)),
        () => write(() => memory.commit(transaction), () => model.set("moved", value).delete(key), matches),
        async () => {
          const prefix = ["", "a", key][draw(3)]!;
          const listed = await all(memory.entries({ prefix, pageSize: 1 + draw(4) }));
          const expected = [...model].filter(([it]) => it.startsWith(prefix)).sort(([a], [b]) => Buffer.from(a).compare(Buffer.from(b)));
          assert.deepEqual(listed.map((it) => [it.key, it.value]), expected);
        },
      ][draw(6)]!();
      if (round % 20 === 19) await until(() => copies.every((it) => isDeepStrictEqual(it, model)));
    }
    stop.abort();
    await Promise.all(watches);
  });

  it("reports a key that is deleted between a broken listing and the next", async (t) => {
    const memory = direct.memory(unique());
    await memory.commit({ put: [{ key: "a", value: 1 }, { key: "b", value: 2 }, { key: "c", value: "x".repeat(999) }] });
    let connections = 0;
    const [client] = await through(t, async () => (connections++ === 0 ? { cutAfterBytes: 500 } : void (await memory.delete("a"))));
    const seen = [];
    for await (const change of client.memory(memory.namespace).watch()) {
      if (!("key" in change)) break;
      seen.push(`${change.type} ${change.key}`);
    }
    assert.deepEqual(seen, ["put a", "put b", "put c", "delete a"]);
  });

  it("restarts a watch at an unknown revision, and shows the largest value and its expiry", async () => {
    const memory = direct.memory(unique(), bytes);
    const largest = new Uint8Array(256 * 1024).fill(255);
    const seen = [];
    for await (const change of memory.watch({ since: Number.MAX_SAFE_INTEGER })) {
      seen.push(change.type);
      if (change.type === "ready") await memory.put("k", largest, { ttl: "2s" });
      if (change.type === "put") assert(isDeepStrictEqual(change.value, largest) && change.expires instanceof Date);
      if (change.type === "expire") break;
    }
    assert.deepEqual(seen, ["restart", "ready", "put", "expire"]);
    await assert.rejects(memory.put("k", new Uint8Array(largest.length + 1)), MeshError);
  });

  it("loses no concurrent update, and no digit of a counter", async () => {
    const memory = direct.memory<number>(unique());
    await Promise.all(Array.from({ length: 9 }, () => memory.update("n", (old = 0) => old + 1)));
    assert.equal(await memory.add("n", 2n ** 62n), 2n ** 62n + 9n);
  });
});

describe("a lock", atPeer, () => {
  it("has one holder and growing tokens while answers get lost", async (t) => {
    const [draw, name] = [random("locks"), unique()];
    const [client] = await through(t, () => (draw(5) === 0 ? "drop answer" : undefined));
    const memory = direct.memory<number[]>(name);
    await Promise.all(
      Array.from({ length: 8 }, async () => {
        await using lock = await client.lock(name);
        await memory.put("tokens", [...((await memory.get("tokens"))?.value ?? []), lock.token]);
      }),
    );
    const tokens = (await memory.get("tokens"))!.value;
    assert.equal(new Set(tokens).size, 8);
    assert.deepEqual(tokens, tokens.toSorted((a, b) => a - b));
  });

  it("keeps a waiter's place when its request is replaced, and withdraws an aborted waiter", async (t) => {
    let requests = 0;
    const [client] = await through(t, (line) => void (line.includes("/locks/") && requests++));
    const holder = await direct.lock(unique(), { shared: true });
    const waiters = async (): Promise<string> => {
      const { waiting } = (await (await fetch(`${url}/v1/locks/${holder.name}`)).json()) as { waiting: { owner: string }[] };
      return waiting.map((it) => it.owner).join();
    };
    await (await direct.tryLock(holder.name, { shared: true }))!.release();
    assert.equal(await direct.tryLock(holder.name), undefined);
    const first = client.lock(holder.name, { owner: "first" });
    await until(waiters);
    const stop = new AbortController();
    const second = direct.lock(holder.name, { owner: "second", signal: stop.signal });
    await until(() => requests > 1);
    assert.equal(await waiters(), "first,second");
    stop.abort(new Error("enough"));
    await assert.rejects(second, /enough/);
    assert.equal(await waiters(), "first");
    await holder.release();
    await (await first).release();
    assert(!holder.lost.aborted);
  });
});

describe("a lock with a short lease", aloneAtPeer, () => {
  it("signals its loss before another holder gets it", async (t) => {
    let isCut = false;
    const [client] = await through(t, () => (isCut ? "drop request" : undefined));
    const first = await client.lock(`${unique()}/x`, { lease: scaled(3000) });
    const lost = once(first.lost, "abort");
    assert(first.isHeld);
    isCut = true;
    await using second = await direct.lock(first.name);
    assert(!first.isHeld && second.token > first.token);
    await lost;
  });
});
