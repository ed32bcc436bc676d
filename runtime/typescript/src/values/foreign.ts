/**
 * Reads the plain JSON of other languages. Where a schema rejects a part and names the type that it expects, as Zod and
 * Valibot do, that part becomes this type if it has the type's JSON form. A number never becomes a time, for it has no unit.
 */

import { type Builtin, builtinNamed, isObject, isRecord } from "./builtins.js";
import { type Data, textOf } from "./data.js";
import type { Path } from "./differences.js";
import { parse, validate } from "./reading.js";
import { type Issue, pathOf, type Schema, type Validated } from "./schema.js";
import { parseTagged } from "./tags.js";
import { stringifyJson, write } from "./writer.js";

/** A schema looks into a set or a map only once that has its type, so each level of these takes a round. */
const MAX_ROUNDS = 16;
/** A day, or a time with an offset. Java adds the name of a zone. */
const TIME = /^((\d{4}-\d\d-\d\d)(?:T[\d:.]+(?:Z|[+-]\d\d:\d\d))?)(?:\[[^\]]+])?$/;

/** The fields that Zod and Valibot add. A union lists the issues of its options. */
interface TypeIssue extends Issue {
  readonly expected?: unknown;
  readonly errors?: readonly (readonly TypeIssue[])[];
  readonly issues?: readonly TypeIssue[];
}

interface Place {
  readonly value: unknown;
  readonly replace: (it: unknown) => unknown;
}

/** Returns the data with tags for the types that the schema has missed in `read`, and the reading of that data. */
export async function withExpectedTypes<T>(data: Data, schema: Schema<T>, read: Validated<T>): Promise<{ data: Data; read: Validated<T> }> {
  for (let left = MAX_ROUNDS; left > 0 && read.issues; left--) {
    const value = parse(data);
    const root = [isRecord(value) || Array.isArray(value) ? parseTagged(textOf(data), true) : value];
    // All members of a set have the same path, and need only one visit.
    const issues = new Map(read.issues.map((it) => [JSON.stringify([pathOf(it).map(String), it.message]), it]));
    const changes = [...issues.values()].flatMap((it) => changesFor(it, root, [0]));
    if (changes.length === 0) break;
    for (const change of changes) change();
    data = write("the value", root[0], true).text;
    read = await validate(schema, parse(data));
  }
  return { data, read };
}

export function expectsDate({ expected }: TypeIssue): boolean {
  return expected === "date" || expected === "Date";
}

function changesFor(issue: TypeIssue, root: unknown, outer: Path): (() => unknown)[] {
  const path = [...outer, ...pathOf(issue).filter((it) => it !== null)]; // Valibot has null for the member of a set
  const options = issue.errors ?? issue.issues?.map((it) => [it]);
  if (options) {
    const mended = options.map((option) => option.map((it) => changesFor(it, root, path))).filter((all) => all.every((it) => it.length > 0));
    return (issue.errors ? mended.slice(0, 1) : mended).flat(2);
  }
  return placesAt(path, { value: root, replace: () => undefined }).flatMap(({ value, replace }) => {
    const made = convert(value, String(issue.expected));
    return made === undefined ? [] : [() => replace(made)];
  });
}

function placesAt(path: Path, place: Place): Place[] {
  const [key, ...rest] = path;
  const { value } = place;
  if (value instanceof Set) {
    return [...(value as Set<unknown>)].flatMap((member) => placesAt(path, { value: member, replace: (it) => value.delete(member) && value.add(it) }));
  }
  if (key === undefined) return [place];
  if (value instanceof Map) return placesAt(rest, { value: value.get(key), replace: (it) => value.set(key, it) });
  if (!isObject(value) || !Object.hasOwn(value, key)) return [];
  return placesAt(rest, { value: Reflect.get(value, key), replace: (it) => Reflect.set(value, key, it) });
}

/** Returns undefined unless the JSON is a form of the type. */
function convert(json: unknown, expected: string): unknown {
  if (/^(number|nan)$/i.test(expected)) return typeof json === "string" && /^(NaN|-?Infinity)$/.test(json) ? Number(json) : undefined;
  const type = builtinNamed(expected);
  if (!type) return undefined;
  try {
    switch (type.name) {
      case "Date":
        return typeof json === "string" ? dateOf(json) : undefined;
      case "URL":
        return typeof json === "string" ? new URL(json) : undefined;
      case "Map":
        return isRecord(json) ? new Map(Object.entries(json)) : undefined;
      case "Set":
        return Array.isArray(json) && new Set(json).size === json.length ? new Set(json) : undefined;
      case "Buffer":
      case "Uint8Array":
      case "ArrayBuffer":
        return typeof json === "string" ? fromExactJson(type, json.replaceAll("-", "+").replaceAll("_", "/")) : undefined; // Pydantic's Base64 is URL-safe
      default: {
        const plain = parse(stringifyJson(json));
        if (isRecord(plain) && "length" in plain) return undefined; // it could ask for any amount of memory
        return fromExactJson(type, plain);
      }
    }
  } catch {
    return undefined; // the type's constructor has refused the JSON
  }
}

/** Returns undefined unless the type would write the same JSON again. */
function fromExactJson(type: Builtin, json: unknown): unknown {
  const made = type.fromJson(json as never);
  return stringifyJson(type.toJson(made as never)) === stringifyJson(json) ? made : undefined;
}

function dateOf(text: string): Date | undefined {
  const [, time = "", day = ""] = TIME.exec(text) ?? [];
  const date = new Date(time);
  return !Number.isNaN(date.getTime()) && new Date(day).toISOString().startsWith(day) ? date : undefined; // Date takes 30 February
}
