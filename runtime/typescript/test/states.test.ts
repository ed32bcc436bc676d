/** Old code changes a state that other code has stored. MESH_SEEDS=FIRST,COUNT draws other changes. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import * as v from "valibot";
import { z } from "zod";
import { type ContextHandler, kind, type Schema } from "../src/index.js";
import { Ledger } from "./ledger.js";
import { random } from "./peer.js";
import { seedCount } from "./timing.js";

interface Outcome {
  readonly text: string;
  readonly warnings: string;
  readonly log: string;
  readonly error?: string;
  readonly isWrongVersion: boolean;
}

async function run(stored: string, handler: ContextHandler, strict: boolean | "exact"): Promise<Outcome> {
  const ledger = Object.assign(new Ledger(), { level: strict === "exact" ? 4 : 3 });
  ledger.entries.push({ name: "key:", value: stored });
  const report = await ledger.run(kind("old", strict === "exact" ? { exact: true } : { strict }), handler);
  const text = report?.steps?.find((it) => it.name === "note:key")?.value ?? stored;
  return { text, warnings: ledger.notes.get("note:warnings") ?? "", log: ledger.warnings.join("\n"), error: report?.error, isWrongVersion: report?.wrongVersion === true };
}

function update<T>(stored: unknown, schema: Schema<T> | undefined, change: (it: T) => unknown, strict: boolean | "exact" = true): Promise<Outcome> {
  const text = typeof stored === "string" ? stored : JSON.stringify(stored);
  return run(text, async (_, task) => task.setKeyState(change((await task.keyState(schema))!) as T, schema), strict);
}

async function gives(outcome: Promise<Outcome>, expected: unknown): Promise<void> {
  const { text, warnings, error } = await outcome;
  assert.deepEqual([JSON.parse(text), warnings, error], [expected, "", undefined]);
}

const N = z.object({ n: z.int() });

test("unknown fields follow their objects through drawn changes", async () => {
  const State = z.object({ list: z.array(N), one: N, other: N, map: z.record(z.string(), N) });
  type State = z.infer<typeof State>;
  const [first = 0, count = seedCount(50)] = process.env["MESH_SEEDS"]?.split(",").map(Number) ?? [];
  for (let seed = first; seed < first + count; seed++) {
    const chance = random(`state ${seed}`);
    const item = () => ({ n: chance(2), owner: chance(1000) });
    const whole = { list: [item(), item(), item()], one: item(), other: item(), map: { a: item(), b: item() }, top: 1 };
    const changes: ((it: State) => unknown)[] = [
      (it) => it.list.shift(),
      (it) => it.list.reverse(),
      (it) => it.one.n++,
      (it) => ([it.one, it.other] = [it.other, it.one]),
      (it) => (it.one = it.list.splice(0, 1, it.one)[0] ?? it.list.pop()!),
      (it) => ([it.other, it.map["a"]] = [it.map["a"]!, it.other]),
      (it) => delete it.map["b"],
    ];
    const drawn = Array.from({ length: 1 + chance(5) }, () => changes[chance(changes.length)]!);
    const handler: ContextHandler = async (_, task) => {
      for (const change of drawn) {
        const state = (await task.keyState(State))!;
        change(state);
        task.setKeyState({ ...state }, State);
        state.list.reverse(); // too late to count
      }
    };
    const stored = JSON.stringify(whole);
    for (const change of drawn) change(whole); // the oracle: the same changes, on objects that have all fields
    await gives(run(stored, handler, seed % 2 ? true : "exact"), whole).catch((cause: unknown) => {
      throw new Error(`seed ${seed}`, { cause });
    });
  }
});

test("a changed copy keeps its own unknown fields wherever it moves, or the run is a wrong version", async () => {
  const Item = N.extend({ id: z.int() });
  const State = z.object({ list: z.array(Item), slot: Item.optional(), last: N.extend({ id: z.int() }).optional(), map: z.record(z.string(), Item) });
  type State = z.infer<typeof State>;
  type Item = z.infer<typeof Item>;
  const under = (key: string) => ({
    take: (it: State) => [it.map[key], delete it.map[key]][0] as Item | undefined,
    put: (it: State, item: Item): unknown => (it.map[key] = item),
  });
  const property = (name: "slot" | "last") => ({
    take: (it: State) => [it[name], delete it[name]][0] as Item | undefined,
    put: (it: State, item: Item) => (it[name] = item),
  });
  const list = { take: (it: State) => it.list.shift(), put: (it: State, item: Item) => it.list.push(item) };
  const places = [under("a"), under("b"), under("c"), property("slot"), property("last"), list];
  const [first = 0, count = seedCount(100)] = process.env["MESH_SEEDS"]?.split(",").map(Number) ?? [];
  for (let seed = first; seed < first + count; seed++) {
    const chance = random(`copy ${seed}`);
    const item = (id: number) => ({ id, n: chance(2), ...(chance(4) > 0 && { owner: id }) });
    const whole = { list: [item(1), item(2)], slot: item(3), map: { a: item(4), b: item(5) } };
    const moves = Array.from({ length: 1 + chance(3) }, () => ({ from: chance(6), to: chance(7) }));
    const change = (state: State): State => {
      for (const { from, to } of moves) {
        const taken = places[from]!.take(state);
        if (taken) places[to]?.put(state, { ...taken, n: taken.n + 2 });
      }
      return state;
    };
    const { text, isWrongVersion } = await update(whole, State, change);
    const exact = await update(whole, State, change, "exact");
    if (moves.every(({ to }) => to === 6) || !exact.isWrongVersion) assert.deepEqual([seed, JSON.parse(exact.text)], [seed, change(structuredClone(whole))]);
    const isOrdinary = moves.every(({ from, to }) => to === 6 || (from === to && to < 3));
    if (isOrdinary || !isWrongVersion) assert.deepEqual([seed, JSON.parse(text)], [seed, change(whole)]);
  }
});

test("in an exact kind, only the top object and the objects that were read keep unknown fields", async () => {
  const [State, stored] = [z.object({ map: z.record(z.string(), N) }), { map: { a: { n: 1, x: 1 } }, top: 1 }];
  await gives(update(stored, State, ({ map }) => ({ map: { b: map["a"], a: { n: 1, extra: 1 } } }), "exact"), { map: { b: stored.map.a, a: { n: 1 } }, top: 1 });
  assert.ok((await update(stored, State, (it) => structuredClone(it), "exact")).isWrongVersion);
  const reopen: ContextHandler = async (_, task) => task.setKeyState({ n: (await task.keyState(z.union([N.extend({ paid: z.int() }), N])))!.n }, N);
  await gives(run('{"n":1,"paid":1}', reopen, "exact"), { n: 1 });
  assert.ok((await run('{"n":1,"paid":1,"x":1}', reopen, "exact")).isWrongVersion);
});

test("a field that the schema consumes is dropped, and the others stay", async () => {
  const Renamed = z.preprocess((it: { balance?: number }) => ({ ...it, ...(it.balance && { n: it.balance }) }), N);
  for (const old of [{ balance: 100 }, { balance: 100, n: 100 }]) await gives(update({ ...old, x: 1 }, Renamed, () => ({ n: 70 })), { n: 70, x: 1 });
  const Fallback = z.preprocess((it: { balance?: number }) => ({ n: it.balance, ...it }), N);
  await gives(update({ a: { balance: 100 } }, z.object({ a: Fallback }), () => ({ a: { n: 70 } })), { a: { n: 70 } });
  const Generated = N.extend({ id: z.string().default(() => randomUUID()) });
  await gives(update({ n: 1, x: 1 }, Generated, () => ({ n: 2, id: "a" })), { n: 2, id: "a", x: 1 });
});

test("a copy is certain under the key of a map, or if it is unchanged", async () => {
  const [a, b] = [{ n: 1, x: "a" }, { n: 2, x: "b" }];
  for (const schema of [z.record(z.string(), N), v.record(v.string(), v.object({ n: v.number() }))]) {
    await gives(update<unknown>({ a, b }, schema, () => ({ a: { n: 5 }, b: { n: 2 }, c: { n: 9 } })), { a: { n: 5, x: "a" }, b, c: { n: 9 } });
  }
  await gives(update({ a, b }, z.object({ a: N, b: N }), () => ({ a: { n: 2 }, b: { n: 1 } })), { a: b, b: a });
  await gives(update([a, b], z.array(N), (it) => [{ n: 2 }, it[0], { n: 1 }]), [b, a, { n: 1 }]);
  await gives(update([a, b], z.array(N).transform((it) => it.toSorted((x, y) => y.n - x.n)), (it) => it.slice(1)), [a]);
});

test("another variant of a union gets no unknown fields", async () => {
  const zod = z.discriminatedUnion("t", [z.object({ t: z.literal("card") }), z.object({ t: z.literal("cash") })]);
  const valibot = v.variant("t", [v.object({ t: v.literal("card") }), v.object({ t: v.literal("cash") })]);
  const [card, cash] = [{ t: "card", fee: 5 }, { t: "cash" }];
  const cases: [Schema<unknown>, unknown, unknown][] = [
    [zod, card, cash],
    [z.object({ p: zod.optional() }), { p: card }, { p: cash }],
    [v.object({ p: v.array(valibot) }), { p: [card] }, { p: [cash] }],
  ];
  for (const [schema, stored, next] of cases) await gives(update(stored, schema, () => next), next);
});

test("a variant that is written with its own schema gets no fields of the variant that was read", async () => {
  const Paid = N.extend({ receipt: z.string() });
  const reopen: ContextHandler = async (_, task) => task.setKeyState({ n: (await task.keyState(z.union([Paid, N])))!.n }, N);
  await gives(run('{"n":1,"receipt":"r"}', reopen, true), { n: 1 });
});

test("the log names each unknown field that is stored again, and never its value", async () => {
  const stored = { a: { n: 1, pin: "secret" }, b: { n: 2, gone: 1 } };
  const { log } = await update(stored, z.record(z.string(), N), ({ a }) => ({ a }));
  assert.match(log, /^the state of the key still has a field at '\*.pin'.*$/);
  assert.doesNotMatch(log, /secret/);
  assert.equal((await update({ n: 1 }, N, () => ({ n: 2 }))).log, "");
});

test("an uncertain copy is a warning, and with strict a wrong version", async () => {
  const cases: [Schema<unknown>, unknown, unknown, unknown, RegExp][] = [
    [z.object({ a: N }), { a: { n: 1, x: 1 } }, { a: { n: 2 } }, { a: { n: 2, x: 1 } }, /at 'a.x'/],
    [z.object({ a: N, b: N }), { a: { n: 1, x: 1 }, b: { n: 2 } }, { a: { n: 2 }, b: { n: 2 } }, { a: { n: 2 }, b: { n: 2 } }, /at 'a.x'/],
    [z.array(N), [{ n: 1, x: 1 }], [{ n: 2 }], [{ n: 2 }], /at '\*.x'/],
    [z.array(N), [{ n: 1, x: 1 }, { n: 1, x: 2 }], [{ n: 1 }], [{ n: 1 }], /at '\*.x'/],
  ];
  for (const [schema, stored, next, expected, path] of cases) {
    const [lenient, strict] = [await update(stored, schema, () => next, false), await update(stored, schema, () => next)];
    assert.deepEqual([JSON.parse(lenient.text), JSON.parse(strict.text), strict.isWrongVersion], [expected, stored, true]);
    for (const it of [lenient.warnings, strict.error]) assert.match(String(it), path);
  }
});

test("a changed state loses another language's types only with a warning, and kept numbers keep their text", async () => {
  const json = '{"n":1,"x":[10.50,1.0,1E3,-0,9007199254740993]}';
  const foreign = `${json} \t \n\t\t`;
  for (const schema of [N, undefined]) {
    const change = (it: { n: number }) => ({ ...it, n: 2 });
    assert.match((await update(foreign, schema, change, false)).warnings, /another language/);
    const { text, error, isWrongVersion } = await update(foreign, schema, change);
    assert.deepEqual([text, /another language/.test(String(error)), isWrongVersion], [foreign, true, false]);
    const same = await update(foreign, schema, (it) => it);
    assert.deepEqual([same.text, same.error], [foreign, undefined]);
  }
  assert.equal((await update(`${json}\n`, N, () => ({ n: 2 }))).text, json.replace("1", "2"));
});
