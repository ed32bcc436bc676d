/**
 * Draws types and values, and sends a value through every place of a workflow.
 *
 * As a program, it replays the claims on its input, and prints what each handler has seen.
 */

import { createHash } from "node:crypto";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";
import { Decimal } from "decimal.js";
import { z } from "zod";
import { type ContextHandler, kind, type Kind, signal, type Signal } from "../src/index.js";
import { execute } from "../src/replay/execution.js";
import type { Claimed } from "../src/replay/host/run.js";

type Chance = (bound: number) => number;

interface Type {
  readonly schema: z.ZodType;
  readonly value: () => unknown;
  /** Whether the value needs its schema to travel, or does not travel at all. */
  readonly travels: "always" | "with schema" | "not";
}

class Row {
  constructor(readonly id: number) {}
}

const TEXTS = ["", "a", "7", "10", "0", " \t\n", "2020-01-01T00:00:00.000Z", "\ud800", '"12345678901234567890\\', "__proto__", "toJSON", "ü"];
const cents = z.codec(z.number(), z.int(), { decode: (it) => it * 100, encode: (it) => it / 100 });

function leaf(chance: Chance): Type {
  const of = (schema: z.ZodType, values: unknown[], travels: Type["travels"] = "always"): Type => ({
    schema,
    travels,
    value: () => values[chance(values.length)],
  });
  const leaves = [
    of(z.string(), TEXTS),
    of(z.number(), [0, -0, 1.5, 1e21, 2 ** 53, 5e-324]),
    of(z.unknown(), [NaN, -Infinity, null, true, new Date(3), 4n, /a\/b/giu, new URL("https://example.com/?a=b")]),
    of(z.bigint(), [0n, -7n, 2n ** 70n]),
    of(z.date(), [new Date(0), new Date(1e12 + 1), new Date(-1e14)]),
    of(z.coerce.date(), [new Date(5)]),
    of(z.instanceof(Buffer), [Buffer.alloc(0), Buffer.of(0, 255, 10)]),
    of(z.any(), [Uint8Array.of(1, 2, 3).subarray(1), Float32Array.of(0.1, NaN, -0), BigInt64Array.of(1n, -(2n ** 63n)), Int16Array.of(-1).buffer]),
    of(z.array(z.string().nullish()), [[undefined, "a", null]]),
    of(cents, [4200, 100]),
    of(z.string().transform((it) => new Decimal(it)), [new Decimal("10.50"), new Decimal("1e-40")], "with schema"),
    of(z.object({ id: z.int() }).transform((it) => new Row(it.id)), [new Row(1)], "with schema"),
    of(z.number().transform((it) => it * 100), [42], "not"),
    of(z.any(), [new Row(2), Object.assign([1], { count: 1 }), new (class Tally extends Map<string, number> {})([["a", 1]])], "not"),
  ];
  return leaves[chance(leaves.length)]!;
}

function drawType(chance: Chance, depth: number): Type {
  if (depth === 0 || chance(5) === 0) return leaf(chance);
  const [one, other] = [drawType(chance, depth - 1), drawType(chance, chance(depth))];
  const travels = (["not", "with schema", "always"] as const).find((it) => [one.travels, other.travels].includes(it))!;
  const some = <T>(value: () => T): T[] => Array.from({ length: chance(4) }, value);
  const shapes: Omit<Type, "travels">[] = [
    { schema: z.object({ 2: other.schema, b: one.schema, a: other.schema }), value: () => ({ b: one.value(), 2: other.value(), a: other.value() }) },
    { schema: z.tuple([one.schema, other.schema]), value: () => [one.value(), other.value()] },
    { schema: z.array(one.schema.nullable()), value: () => some(() => (chance(3) ? one.value() : null)) },
    { schema: z.set(z.tuple([one.schema])), value: () => new Set(some(() => [one.value()])) },
    { schema: z.map(z.string(), one.schema), value: () => new Map(some(() => [TEXTS[chance(TEXTS.length)], one.value()])) },
    { schema: z.map(z.tuple([other.schema]), one.schema), value: () => new Map(some(() => [[other.value()], one.value()])) },
  ];
  return { ...shapes[chance(shapes.length)]!, travels };
}

/** The oracle: Node's own picture of a value, with its classes and its order. */
export function picture(value: unknown): string {
  return inspect(value, { depth: Infinity, maxArrayLength: Infinity, maxStringLength: Infinity });
}

export interface Drawn {
  readonly value: unknown;
  /** Whether the value must arrive without a warning. */
  readonly isSafe: boolean;
  readonly parent: Kind;
  readonly echo: Kind;
  readonly asked: Signal;
  readonly handler: ContextHandler;
  /** The pictures of what the latest run has got, by place. */
  readonly seen: Record<string, string>;
}

export function draw(seed: string): Drawn {
  let count = 0;
  const chance: Chance = (bound) => createHash("sha256").update(`${seed} ${count++}`).digest().readUInt32BE() % bound;
  const type = drawType(chance, 3);
  const value = type.value();
  const schema = chance(2) ? type.schema : undefined;
  // A codec that works beside a transform without a way back has no way back either.
  const isMixed = type.travels === "with schema" && picture(value).match(/\b(4200|100)\b/) !== null;
  const isSafe = type.travels === "always" || (type.travels === "with schema" && !!schema && !isMixed);
  const exact = isSafe && chance(2) === 0;
  const [parent, echo] = ["parent", "echo"].map((it) => kind(it, { payload: schema, result: schema, retries: 0, exact })) as [Kind, Kind];
  const asked = signal("asked", { value: schema, reply: schema });
  const seen: Record<string, string> = {};
  const handler: ContextHandler = async (payload, task) => {
    seen["payload"] = picture(payload);
    const state = await task.keyState(schema);
    task.setKeyState(value, schema);
    if (state === undefined) return task.continueAsNew(value);
    seen["state of the key"] = picture(state);
    seen["step"] = picture(await task.step("step", () => value, { result: schema }));
    seen["child"] = picture(await task.child("child", echo, value));
    const request = await task.request(asked);
    seen["signal"] = picture(request.value);
    await request.reply(value);
    await task.sleep(1);
    return value;
  };
  return { value, isSafe, parent, echo, asked, handler, seen };
}

async function replay(seed: string, claimed: Claimed): Promise<Record<string, string>> {
  const { parent, handler, seen } = draw(seed);
  const unused = (): never => {
    throw new Error("a replay needs no route");
  };
  await execute({ claimed, store: unused, read: unused, upload: unused, download: unused, progress: unused, warn: () => {} }, parent, handler).report;
  return seen;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const claims = JSON.parse(await text(process.stdin)) as [string, Claimed][];
  console.log(JSON.stringify(await Promise.all(claims.map((it) => replay(...it)))));
}
