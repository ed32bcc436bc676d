/** Writes and reads the forms in runtime/conformance/values.json, with the schemas that docs/workflows/values.md teaches. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Decimal } from "decimal.js";
import * as v from "valibot";
import { z } from "zod";
import { ExactNumber, kind, type Schema } from "../src/index.js";
import { decode, encode } from "../src/values/encoding.js";
import { Ledger } from "./ledger.js";

const FORMS = JSON.parse(readFileSync(new URL("../../../conformance/values.json", import.meta.url), "utf8")) as Record<string, Record<string, string>>;
const TIME = new Date("2027-03-01T00:00:00.123Z");
const ISO = TIME.toISOString();

const seconds = z.union([z.number(), z.instanceof(ExactNumber)]).transform((it) => Number(String(it)));
const parts = z.array(z.int());
const utc = ([year = 0, month = 1, day = 1, h = 0, m = 0, s = 0, nanos = 0]: number[]) => new Date(Date.UTC(year, month - 1, day, h, m, s, nanos / 1e6));
const instant = z.date().or(seconds.transform((it) => new Date(Math.round(it * 1000))));
const decimal = z.coerce.string().transform((it) => new Decimal(it));

const VALUES: Record<string, [z.ZodType, unknown]> = {
  text: [z.string(), "Zoë"],
  boolean: [z.boolean(), true],
  integer: [z.int(), 42],
  long: [z.bigint(), 42n],
  "big integer": [z.bigint(), 2n ** 70n],
  fraction: [z.number(), 0.1],
  decimal: [decimal, new Decimal("12345678901234567890.15")],
  "small decimal": [decimal, new Decimal("10.5")],
  "not a number": [z.nan(), NaN],
  absent: [z.string().nullish(), null],
  bytes: [z.instanceof(Buffer), Buffer.from([0, 255, 62])],
  uuid: [z.uuid(), "00000000-0000-4000-8000-000000000001"],
  url: [z.instanceof(URL), new URL("https://example.org/a")],
  enum: [z.enum(["RED"]), "RED"],
  instant: [instant, TIME],
  "offset time": [z.date(), TIME],
  "zoned time": [z.date(), TIME],
  "old date": [z.int(), TIME.getTime()],
  calendar: [z.int(), TIME.getTime()],
  timestamp: [z.int(), TIME.getTime()],
  day: [z.date().or(parts.transform(utc)), new Date("2027-03-01")],
  "time of day": [z.string().or(parts.transform((it) => utc([1970, 1, 1, ...it]).toISOString().slice(11, 19))), "09:30:00"],
  "local time": [z.string().or(parts.transform((it) => utc(it).toISOString().slice(0, 19))), "2027-03-01T09:30:00"],
  duration: [z.string().or(seconds.transform((it) => `PT${it}S`)), "PT90.5S"],
  list: [z.array(z.int()), [2, 1]],
  numbers: [z.instanceof(Float64Array), Float64Array.of(1, 0.5)],
  set: [z.set(z.string()), new Set(["a", "b"])],
  map: [z.map(z.string(), z.int()), new Map([["a", 1]])],
  "number keys": [z.map(z.coerce.number(), z.string()), new Map([[7, "a"]])],
  "record keys": [z.record(z.string(), z.string()), { '{"x":1,"y":2}': "a" }],
  union: [z.object({ radius: z.int() }).or(z.object({ x: z.int(), y: z.int() })), { x: 1, y: 2 }],
  row: [z.record(z.string(), z.unknown()), { id: 7 }],
  tree: [z.json(), { a: [1, null] }],
};

for (const [name, forms] of Object.entries(FORMS)) {
  test(`passes between the languages: ${name}`, async () => {
    const [field, it] = VALUES[name]!;
    const schema = z.object({ it: field });
    const own = await encode(name, { it }, schema, { isStrict: true, projects: true, keepsTypes: true, warn: assert.fail });
    assert.equal(String(own).trimEnd(), `{"it":${forms["typescript"]}}`);
    for (const data of [own, ...[forms["java"], forms["python"] ?? forms["java"]].map((form) => `{"it":${form}}`)]) {
      assert.deepEqual(await decode(name, data, schema), { it });
    }
  });
}

const read = (json: unknown, schema: Schema<unknown>) => decode("it", JSON.stringify(json), schema);

test("finds the types inside maps, sets and unions", async () => {
  const zod = z.map(z.string(), z.set(z.union([z.null(), z.object({ at: z.date(), text: z.string() })])));
  const valibot = v.map(v.string(), v.set(v.union([v.null(), v.object({ at: v.date(), text: v.string() })])));
  for (const it of [zod, valibot]) assert.deepEqual(await read({ a: [{ at: ISO, text: ISO }] }, it), new Map([["a", new Set([{ at: TIME, text: ISO }])]]));
});

test("reads bytes in both alphabets of Base64", async () => {
  for (const it of ["//77AA==", "__77AA=="]) assert.deepEqual(await read(it, z.instanceof(Buffer)), Buffer.of(255, 254, 251, 0));
  assert.deepEqual(await read("-_8=", z.instanceof(Uint8Array)), Uint8Array.of(251, 255));
});

test("guesses no unit and no zone, and changes nothing that a schema accepts", async () => {
  for (const it of [1803859200, [2027, 3, 1], "2027-03-01T00:00:00", "2027-02-30", "1", null]) await assert.rejects(read(it, z.date()), /convert its unit/);
  const misfits = [[[1, 1], z.set(z.int())], ["5", z.number()], ["5", z.bigint()], ["no!", z.instanceof(Buffer)], [[300], z.instanceof(Int8Array)]] as const;
  for (const [json, schema] of misfits) await assert.rejects(read(json, schema), /does not fit/);
  assert.equal(await read(ISO, z.date().or(z.string())), ISO);
  assert.deepEqual(await read(5, z.coerce.date()), new Date(5));
  assert.deepEqual(await decode("it", "1803859200.123456789", instant), TIME);
});

async function runWithState<T>(stored: string, schema: Schema<T>, change: (it: T) => unknown, hasStep = false) {
  const ledger = Object.assign(new Ledger(), { level: 4 });
  ledger.entries.push({ name: "key:", value: stored });
  const report = await ledger.run(kind("reader", { exact: true }), async (_, task) => {
    const state = (await task.keyState(schema))!;
    change(state);
    task.setKeyState(state, schema);
    if (hasStep) await task.step("next", () => 1);
  });
  assert.equal(report?.error, undefined);
  return JSON.stringify([ledger.entries.slice(1), [...ledger.notes], report]);
}

test("another language's state keeps its unknown fields and its generated defaults", async () => {
  const [stored, State] = [`{"at":"${ISO}","n":1,"price":10.50}`, z.object({ at: z.date(), n: z.int() })];
  assert.match(await runWithState(stored, State, (it) => it.n++), /n\\":2,\\"price\\":10\.50/);
  assert.doesNotMatch(await runWithState(stored, State, () => undefined), /note:key/);
  assert.match(await runWithState(stored, State.extend({ id: z.string().default(randomUUID) }), () => undefined, true), /mesh\.defaults\.1/);
});
