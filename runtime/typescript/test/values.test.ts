/** Values of well-known libraries, strict kinds, defaults, deploys and durations. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { beforeEach, mock, test } from "node:test";
import { Decimal } from "decimal.js";
import * as v from "valibot";
import { z } from "zod";
import { Client, type ContextHandler, kind, type Kind, type Schema, signal } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { durationText } from "../src/values/durations.js";
import { Ledger } from "./ledger.js";
import { atPeer, direct, serve, unique } from "./peer.js";

const warn = mock.method(console, "warn", () => {});
beforeEach(() => warn.mock.resetCalls());

const strict = kind("strict", { strict: true, retries: 0 });

function kitWith<P, R>(declared: Kind<P, R>, handler: ContextHandler<P, R>, kit = new WorkflowKit({ replayEveryStep: true })): WorkflowKit {
  kit.worker.handlers.delete(declared.name);
  kit.worker.handle(declared, handler);
  return kit;
}

/** Returns what a replay gets from a step, and the warnings of the task. */
async function throughStep(value: unknown, result?: Schema<unknown>, declared = kind("lenient")): Promise<[unknown, readonly string[]]> {
  let seen: unknown;
  const kit = kitWith(declared, async (_, task) => void (seen = await task.step("load", () => value, { result }).catch(() => "caught")));
  const task = await kit.client.start(declared, null);
  await task.result();
  return [seen, (await task.describe()).warnings ?? []];
}

const price = z.string().transform((it) => new Decimal(it));

test("rows and models travel under strict", async () => {
  const row = { id: 5n, at: new Date(7), photo: Buffer.of(255), tags: new Set(["b", "a"]), ratio: NaN, note: null };
  const models: [unknown, Schema<unknown>?][] = [
    [[row, row]],
    [{ price: new Decimal("10.50"), at: new Date(1) }, z.object({ price, at: z.date() })],
    [{ at: new Date(1), stock: new Map([[2, 3n]]) }, v.object({ at: v.date(), stock: v.map(v.number(), v.bigint()) })],
    [["a", "b"], z.codec(z.string(), z.array(z.string()), { decode: (it) => it.split(","), encode: (it) => it.join() })],
    [{ at: new Date(1) }, z.object({ at: z.date() }).refine(async () => true)],
  ];
  for (const [value, schema] of models) assert.deepEqual(await throughStep(value, schema, strict), [value, []]);
});

class Money {
  readonly #cents: number;

  constructor(readonly currency: string, cents = 0) {
    this.#cents = cents;
  }

  get cents(): number {
    return this.#cents;
  }
}

const LOSSES: [RegExp, unknown, Schema<unknown>?][] = [
  [/at 'rows.\*.price': an object of the class Decimal arrives as a string/, { rows: [1, 2].map(() => ({ price: new Decimal(4200) })) }],
  [/at 'count': a number is left out/, Object.assign([1], { count: 4200 })],
  [/at 'cents': a number arrives with other content/, new Money("EUR", 4200), z.object({ currency: z.string() }).transform((it) => new Money(it.currency))],
  [/at 'cents': a number arrives with other content/, { cents: 4200 }, z.object({ cents: z.number().transform((it) => it * 100) })],
  [/at 'iban': a string is left out/, { id: 1, iban: "4200" }, z.union([z.object({ id: z.int() }), z.object({ id: z.int(), iban: z.string() })])],
  [/at 'at': null arrives as an object of the class Date/, { at: null }, z.object({ at: z.coerce.date() })],
];

for (const [words, value, schema] of LOSSES) {
  test(`a loss is a warning, and with strict the end of the task: ${words.source}`, async () => {
    const [, [warning = "", ...others]] = await throughStep(value, schema);
    assert.match(warning, words);
    assert.doesNotMatch(warning, /4200/);
    assert.deepEqual([others, warn.mock.callCount()], [[], 1]);
    await assert.rejects(throughStep(value, schema, strict), (it: Error) => it.message.endsWith(warning));
  });
}

test("a value that would arrive as a sibling of its class is always refused", async () => {
  class Payment {
    constructor(readonly cents: number) {}
  }
  class Card extends Payment {}
  class Gift extends Payment {}
  const schema = z.union([Card, Gift].map((type) => z.object({ cents: z.int() }).transform((it) => new type(it.cents))));
  await assert.rejects(throughStep(new Gift(1), schema), /class Gift arrives as an object of the class Card/);
});

test("a strict kind refuses a submission and a signal", async () => {
  const { client } = new WorkflowKit();
  await assert.rejects(client.start(strict, new Decimal(1)), /payload of 'strict' changes/);
  await assert.rejects((await client.start(strict, 1)).signal("go", new Decimal(1)), /signal 'go' changes/);
});

test("a child's payload that does not fit its schema is only a warning, and an asynchronous schema keeps the order of requests", async () => {
  const child = kind("child", { payload: z.object({ n: z.int() }).refine(async () => true) });
  const kit = kitWith(kind("parent"), async (_, task) => {
    void task.child("bad", child, { n: 0.5 });
    return task.child("good", child, { n: 2 });
  });
  const task = await kitWith(child, ({ n }) => n, kit).client.start("parent", null);
  assert.equal(await task.result(), 2);
  assert.match(String((await task.describe()).warnings), /child 'bad' does not fit its schema at 'n'/);
});

test("the warnings of a task are bounded, and say so", async () => {
  const kit = kitWith(kind("many"), async (_, task) => {
    for (let page = 0; page < 50; page++) await task.step(`page-${page}`, () => new Decimal(1));
  });
  const task = await kit.client.start("many", null);
  await task.result();
  const { warnings = [] } = await task.describe();
  assert.ok(Buffer.byteLength(warnings.join("\n")) <= 4096 && new Set(warnings).size === warnings.length);
  assert.match(warnings.at(-1)!, /did not fit/);
  assert.equal(warn.mock.callCount(), 1);
});

test("JSON keeps its form, and gets tags only from level 3 on", async () => {
  const storedAt = async (level: number, value: unknown, result?: Schema<unknown>): Promise<[string?, string?]> => {
    const ledger = Object.assign(new Ledger(), { level });
    await ledger.run(kind("job"), (_, task) => task.step("a", () => value, { result }).then(() => 1));
    return [ledger.entries.find((it) => it.name === "a")?.value, ledger.warnings[0]];
  };
  const json = '{"z":"1970-01-01T00:00:00.000Z","a":5}';
  const value = { z: new Date(0), a: 5n, gone: undefined };
  assert.deepEqual(await storedAt(3, value, z.object({ z: z.coerce.date(), a: z.coerce.bigint() })), [json, undefined]);
  const tags = ["\t\r\t ", "\t\r \r", " \r \t", "\t \t ", " \r \t", "\t \n\t"].join(""); // ts1D1I
  assert.deepEqual(await storedAt(3, value), [json + tags, undefined]);
  const [old, warning = ""] = await storedAt(2, value);
  assert.equal(old, json);
  assert.match(warning, /at 'z'.*feature level 3/);
});

test("where a schema admits anything, a type travels only in a step's result, with strict, or if 0.4 has refused it", async () => {
  const Open = z.object({ meta: z.unknown() });
  const dated = { meta: { at: new Date(0), count: 5n } };
  const plain = { meta: { at: new Date(0).toJSON(), count: 5 } };
  const cases: [Schema<unknown> | undefined, boolean, unknown, unknown?][] = [
    [Open, false, dated, plain],
    [Open.refine(async () => true), false, dated, plain],
    [v.any(), false, dated, plain],
    [Open, true, dated],
    [Open, false, { meta: new Map([[1, new Date(0)]]) }],
    [z.object({ at: z.union([z.string(), z.date()]) }), false, { at: new Date(0) }],
    [undefined, false, dated],
  ];
  for (const [schema, isStrict, value, changed] of cases) {
    const open = kind("open", { payload: schema, result: schema, strict: isStrict });
    const asked = signal("s", { value: schema, reply: schema });
    const seen: Record<string, unknown> = {};
    const kit = kitWith(open, async (payload, task) => {
      const step = await task.step("a", () => value, { result: schema });
      const request = await task.request(asked);
      await request.reply(value);
      task.setKeyState(value, schema);
      Object.assign(seen, { payload, step, signal: request.value });
      return value;
    });
    const task = await kit.client.start(open, value, { key: "k" });
    Object.assign(seen, { reply: await task.ask(asked, value), result: await task.result(), state: (await kit.client.key("k")).state });
    const it = changed ?? value;
    assert.deepEqual(seen, { step: value, payload: it, signal: it, reply: it, result: it, state: it });
    const { warnings = [] } = await task.describe();
    assert.equal(warnings.length, changed ? 6 : 0);
    for (const line of warnings) assert.match(line, /at 'meta\.(at|count)'.*declare each type in the schema, or make the kind strict/);
  }
});

test("a published date is its text, and another lost type is only a warning in a strict kind", async () => {
  const task = await kitWith(strict, (_, task) => task.publish({ at: new Date(0), seen: new Set([1]) })).client.start(strict, null);
  await task.result();
  assert.deepEqual(await task.state(), { at: new Date(0).toJSON(), seen: [1] });
  assert.match(String((await task.describe()).warnings), /^the published state changes at 'seen'/);
});

test("a client that signals without a kind is not strict", async () => {
  const meta = signal("meta", { value: z.unknown() });
  const kit = kitWith(strict, async (_, task) => typeof (await task.signal(meta)));
  const task = await kit.client.start(strict, null);
  await kit.client.task(task.id).signal(meta, new Date(0));
  assert.equal(await task.result(), "string");
});

test("the first result with tags follows the step mesh.additions, which every run meets", async () => {
  for (const [level, names] of [[3, "plain coerced mesh.additions a b c"], [2, "plain coerced a b c"]] as const) {
    const ledger = Object.assign(new Ledger(), { level });
    ledger.onWire = async () => assert.equal(ledger.has("mesh.additions"), level === 3 && ledger.has("a"));
    const run = () =>
      ledger.run(kind("job"), async (_, task) => {
        await task.step("plain", () => 1);
        await task.step("coerced", () => new Date(0), { result: z.coerce.date() });
        await task.step("a", () => [new Date(0), "x".repeat(200_000)]);
        await task.step("b", () => 1n);
        await task.sleep(1);
        await task.step("c", () => 1n);
        return "done";
      });
    await run();
    ledger.entries.push(...ledger.coming.splice(0));
    assert.equal((await run())?.result, '"done"');
    assert.equal(ledger.entries.map((it) => it.name).filter((it) => !it.includes(":")).join(" "), names);
    assert.equal(ledger.entries.find((it) => it.name === "mesh.additions")?.value, level === 3 ? "true" : undefined);
  }
});

class Tracked {
  readonly links = { self: this, describe: () => this.id };

  constructor(readonly id: string) {}
}

test("a default is kept inside an object that the schema creates, whatever else that has", async () => {
  const ids: string[] = [];
  const tracked = kind("tracked", { payload: z.object({ id: z.string().default(() => randomUUID()) }).transform((it) => new Tracked(it.id)) });
  await kitWith(tracked, async (it, task) => void (ids.push(it.id) && (await task.sleep(1)))).client.run("tracked", {});
  assert.deepEqual(ids, [ids[0], ids[0]]);
});

const Generated = z
  .object({
    id: z.string().default(() => randomUUID()),
    lines: z.array(z.object({ at: z.date().default(() => new Date()), side: z.boolean().default(() => Math.random() < 0.5) })),
  })
  .readonly();

test("generated defaults are the same in every run, and a deploy may drop them", async () => {
  const seen = new Set<string>();
  const raw = { lines: [{}, {}] } as never;
  const handlerWith = (schema: Schema<unknown> | undefined): ContextHandler => async (payload, task) => {
    const values = [payload, await task.signal(signal("s", { value: schema })), await task.step("a", () => raw, { result: schema })];
    if (schema) seen.add(JSON.stringify(values));
    await task.step("pause", () => new Promise((resolve) => setTimeout(resolve, 2)));
    await task.sleep("1d");
    await task.sleep("1d");
  };
  const kit = kitWith(kind<unknown>("order", { payload: Generated, strict: true }), handlerWith(Generated));
  const task = await kit.client.start("order", raw);
  await task.signal("s", raw);
  await kit.runFor("1d");
  assert.equal(seen.size, 1);
  kitWith(kind("order"), handlerWith(undefined), kit);
  assert.equal(await task.result(), undefined);
});

test("a handler without steps keeps its defaults, and gets new ones when it continues as new", async () => {
  const ids: string[] = [];
  const plain = kind("plain", { payload: Generated });
  const kit = kitWith(plain, ({ id }, task) => (ids.push(id) === 1 ? assert.fail("once") : ids.length === 2 && task.continueAsNew({ lines: [] })));
  await kit.client.run("plain", { lines: [] });
  assert.deepEqual([ids.length, ids[0] === ids[1], ids[1] === ids[2]], [3, true, false]);
});

test("an added field stops no task, and is stored only if it is generated and the level is 3", async () => {
  for (const [level, fill, entries, warnings] of [[3, () => "x", 0, 0], [3, randomUUID, 1, 1], [2, randomUUID, 0, 1]] as const) {
    const ledger = Object.assign(new Ledger(), { level });
    const run = (result?: Schema<unknown>) =>
      ledger.run(kind("job"), async (_, task) => [await task.step("a", () => ({}), { result }), await task.sleep(1), await task.sleep(1)]);
    await run();
    ledger.entries.push(...ledger.coming.splice(0));
    assert.deepEqual((await run(z.object({ id: z.string().default(() => fill()) })))?.waitFor, ["sleep:2"]);
    assert.deepEqual([ledger.entries.filter((it) => it.name === "mesh.defaults.1").length, ledger.warnings.length], [entries, warnings]);
  }
});

test("a payload's generated default keeps workers of 0.4 from the steps, and warns if it comes after one", async () => {
  const order = kind("order", { payload: z.object({ ref: z.string().default(() => randomUUID()) }) });
  const [fresh, old, plain] = [0, 1, 2].map(() => Object.assign(new Ledger(), { level: 3 })) as [Ledger, Ledger, Ledger];
  const handler: ContextHandler = async (_, task) => [await task.step("reserve", () => fresh.has("mesh.additions")), await task.signal("go")];
  await fresh.run(order, handler, "{}");
  assert.deepEqual([fresh.entries.find((it) => it.name === "reserve")?.value, fresh.warnings], ["true", []]);
  await old.run(kind("order"), handler, "{}");
  await old.run(order, handler, "{}");
  assert.match(old.warnings.join(), /the payload gets a generated default at 'ref', but an earlier run/);
  await plain.run(order, () => 1, "{}");
  assert.deepEqual(plain.entries, []);
});

test("old code keeps the fields of a key's state that it does not know", async () => {
  const Old = z.object({ cents: z.int(), note: z.string().optional(), cards: z.array(z.object({ id: z.int().optional(), limit: z.int() })) });
  const kit = kitWith(kind("new"), (state, task) => task.setKeyState(state));
  const after = async (state: object, change: (old: z.infer<typeof Old>) => z.infer<typeof Old>): Promise<unknown[]> => {
    await kit.client.run("new", state, { key: "ada" });
    kitWith(kind("old"), async (_, task) => task.setKeyState(change((await task.keyState(Old))!), Old), kit);
    const task = await kit.client.start("old", null, { key: "ada" });
    await task.result();
    return [(await kit.client.key("ada")).state, (await task.describe()).warnings?.[0]?.match(/at '.*?'/)?.[0]];
  };
  const cards = [{ limit: 1, pin: "a" }, { limit: 2, pin: "b" }, { id: 3, limit: 3, pin: "c" }];
  assert.deepEqual(
    await after({ cents: 1, note: "x", frozen: new Date(4), cards }, (it) => ({ cents: 2, cards: [Object.assign(it.cards[2]!, { limit: 9 }), it.cards[1]!] })),
    [{ cents: 2, cards: [{ id: 3, limit: 9, pin: "c" }, cards[1]], frozen: new Date(4) }, undefined],
  );
  const unmatched = { cents: 1, cards: [{ limit: 9 }] };
  assert.deepEqual(await after({ cents: 1, cards: [cards[0]] }, () => unmatched), [unmatched, "at 'cards.*.pin'"]);
});

async function repeatsSubmissions(client: Client): Promise<void> {
  for (const text of ["", "x".repeat(300_000)]) {
    const [name, id] = [unique(), unique()];
    await client.start(name, { text, a: new Set([1, { x: 1, y: 2 }]), b: new Map([["k", 1n], ["l", 2n]]) }, { id });
    const same = { b: new Map([["l", 2n], ["k", 1n]]), a: new Set([{ y: 2, x: 1 }, 1]), text };
    assert.equal((await client.start(name, same, { id })).id, id);
    await assert.rejects(client.start(name, { ...same, a: new Set([1]) }, { id }), { code: "conflict" });
    await assert.rejects(client.start(name, same, { id, retries: 3 }), { code: "conflict" });
  }
  const id = unique();
  await client.start("dated", { at: new Date(0).toJSON() }, { id }); // as release 0.4 has written a Date
  assert.equal((await client.start(kind("dated", { payload: z.any() }), { at: new Date(0) }, { id })).id, id);
}

test("an equal payload in another order is a repeated submission", () => repeatsSubmissions(new WorkflowKit().client));

test("now, uuid and random are steps, and the kit's clock gives now", async () => {
  const chance = kind<null, [Date, Date, string, string, number]>("chance", { strict: true });
  const kit = kitWith(chance, async (_, task) => {
    const first = await task.now();
    await task.sleep("30d");
    return task.all([task.step("first", () => first), task.now(), task.uuid(), task.uuid(), task.random()]);
  });
  const [first, second, one, other, random] = await kit.client.run(chance, null, { deadline: "40d" });
  assert.deepEqual([second, second.getTime() - first.getTime()], [kit.now(), 30 * 86_400_000]);
  assert.ok(z.uuid().parse(one) !== other && random >= 0 && random < 1);
  const ledger = new Ledger();
  await ledger.run(kind("job"), async (_, task) => void [await task.now(), await task.uuid(), await task.uuid(), await task.random()]);
  assert.deepEqual(ledger.entries.map((it) => it.name).filter((it) => it !== "begun:"), ["mesh.now.1", "mesh.uuid.1", "mesh.uuid.2", "mesh.random.1"]);
});

test("the kit completes 25 steps of 200 kB", async () => {
  const pages: ContextHandler = async (_, task) => (await task.all(Array.from({ length: 25 }, () => task.step("page", () => "x".repeat(200_000))))).length;
  assert.equal(await kitWith(kind("pages"), pages).client.run("pages", null), 25);
});

test("no part of a duration has more than nine digits", () => {
  assert.deepEqual([999_999_999, "1.5s" as const, "30d" as const, 1e9].map(durationText), ["999999999ms", "1500ms", "30d0ms", "11d49600000ms"]);
});

test("at a peer", atPeer, async (t) => {
  await t.test("an equal payload is a repeated submission", () => repeatsSubmissions(direct));

  await t.test("a submission of 0.4 is repeated after its task has dropped the payload", async (t) => {
    const [[served], id, text] = [serve(t, () => "done"), unique(), "x".repeat(5000)];
    await direct.run(served, { text, at: new Date(0).toJSON() }, { id });
    assert.equal(await direct.run(served, { text, at: new Date(0) }, { id }), "done");
  });

  await t.test("every field takes 30 days", async () => {
    const month = "30d";
    const options = { timeout: month, notBefore: month, deadline: "60d", backoff: { first: month, longest: month }, retries: 1 } as const;
    const task = await direct.start(unique(), null, { ...options, key: unique(), keyTtl: month });
    assert.equal((await task.describe()).status, "queued");
    await task.cancel();
    assert.ok(await direct.memory(unique()).put("k", 1, { ttl: month }));
  });

  await t.test("an update of the memory keeps types and unknown fields", async () => {
    const namespace = unique();
    await direct.memory(namespace).put("k", { cents: 1, frozen: new Date(1) });
    await direct.memory(namespace, z.object({ cents: z.int() })).update("k", (it) => ({ cents: it!.cents + 1 }));
    assert.deepEqual((await direct.memory(namespace).get("k"))?.value, { cents: 2, frozen: new Date(1) });
  });

  await t.test("the mesh keeps tags and warnings", async (t) => {
    const value = new Map([[new Date(1), 2n]]);
    const [served] = serve(t, async (payload, task) => {
      const seen = [payload, await task.step("a", () => value), await task.signal("s"), await task.keyState()];
      const failure = Object.assign(new Error("no"), { value });
      seen.push(await task.step("b", () => Promise.reject(failure)).catch((it: typeof failure) => it.value));
      await task.step("lossy", () => new Decimal(1));
      await task.sleep(1);
      task.setKeyState(value);
      return seen;
    });
    const key = unique();
    for (const state of [undefined, value]) {
      const task = await direct.start(served, value, { key });
      await task.signal("s", value);
      assert.deepEqual(await task.result(), [value, value, value, state, value]);
      assert.match(String((await task.describe()).warnings), /^step 'lossy'[^\n]*class Decimal/);
    }
  });
});
