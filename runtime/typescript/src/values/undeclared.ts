/** Finds what release 0.4 changed in silence: a `toJSON` or a small bigint at a place where a schema admits anything. */

import { builtinOf, isObject, isRecord, ownJsonOf } from "./builtins.js";
import { type Difference, type Path, replaced } from "./differences.js";
import { ExactNumber } from "./json.js";
import { placeOf } from "./losses.js";
import { parse, validate } from "./reading.js";
import type { Schema } from "./schema.js";
import { type Soon, soon } from "./soon.js";

/** Each place costs a reading of the whole value. */
const MAX_PLACES = 32;
const PROBE = Symbol("anything");

/** Returns the first loss of a plain text whose type the schema does not declare, unless 0.4 has refused the value. */
export function undeclaredAmong(losses: readonly Difference[], value: unknown, text: string, schema: Schema<unknown>): Soon<Difference | undefined> {
  const places = new Map(losses.filter((it) => builtinOf(it.before)).map((it) => [placeOf(it.path), it]));
  if (places.size === 0 || !wasWrittenBy04(value, true)) return undefined;
  const search = ([loss, ...rest]: Difference[]): Soon<Difference | undefined> =>
    loss && soon(admitsAnything(schema, parse(text), loss.path), (isOpen) => (isOpen ? loss : search(rest)));
  return search([...places.values()].slice(0, MAX_PLACES));
}

function admitsAnything(schema: Schema<unknown>, json: unknown, path: Path): Soon<boolean> {
  if (memberAt(json, path) === undefined) return false;
  return soon(validate(schema, replaced(json, path, PROBE)), (read) => !read.issues && memberAt(read.value, path) === PROBE);
}

function memberAt(value: unknown, path: Path): unknown {
  return path.reduce((it, key) => (isObject(it) ? (Reflect.get(it, key) as unknown) : undefined), value);
}

/** Returns whether release 0.4 wrote a value as JSON. Without a schema, it refused all that needs a tag. The value must have no cycle. */
export function wasWrittenBy04(value: unknown, hasSchema: boolean): boolean {
  function wasAdmitted(it: unknown): boolean {
    if (typeof it === "number") return Number.isFinite(it);
    if (typeof it === "bigint") return hasSchema || !Number.isSafeInteger(Number(it));
    if (!isObject(it) || it instanceof ExactNumber) return it !== undefined;
    if (Array.isArray(it)) return Array.from(it).every(wasAdmitted);
    if (isRecord(it)) return Object.values(it).every((field) => field === undefined || wasAdmitted(field));
    return hasSchema && wasAdmitted(ownJsonOf(it) ?? undefined);
  }
  return !(value instanceof Uint8Array) && wasAdmitted(value);
}
