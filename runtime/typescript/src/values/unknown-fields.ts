/** Keeps the fields of a state that other code has stored, and that this code's schema leaves out. */

import { types } from "node:util";
import { isRecord } from "./builtins.js";
import type { Data } from "./data.js";
import { differences, isEqual, type Path } from "./differences.js";
import { encode, parse, reportLosses, type Rules, validate } from "./encoding.js";
import { InvalidValue } from "./errors.js";
import { placeOf } from "./losses.js";
import { bytes, type Schema } from "./schema.js";

/** Returns the next state with the unknown fields of the stored one. */
export async function keepUnknownFields(what: string, stored: Data, next: Data, schema: Schema<unknown>, rules: Rules): Promise<Data> {
  if (schema === bytes || stored.length === 0 || next.length === 0) return next;
  const read = await validate(schema, parse(stored));
  if (read.issues || differences(parse(stored), read.value).length === 0) return next;
  const known = await rewritten(read.value, schema, rules.keepsTypes);
  const merger = new Merger();
  const merged = merger.merge(parse(stored), known, parse(next), []);
  const lost = merger.lost.map(
    (it) => `${what} loses a field${placeOf(it)} that its schema does not know, because that member has changed; give each member an 'id', or let the schema keep unknown fields`,
  );
  reportLosses([...new Set(lost)], rules);
  if (isEqual(merged, parse(next))) return next;
  const data = encode(what, merged, undefined, rules);
  // A field that the schema only renames or migrates is not unknown: it would change what this code reads.
  const [plain, full] = [await validate(schema, parse(next)), await validate(schema, parse(data))];
  return plain.issues || (!full.issues && isEqual(plain.value, full.value)) ? data : next;
}

/** Returns a value as this code would store it; undefined if it cannot. */
async function rewritten(value: unknown, schema: Schema<unknown>, keepsTypes: boolean): Promise<unknown> {
  try {
    return parse(await encode("the state", value, schema, { isStrict: false, keepsTypes, admitsMisfit: true, warn: () => undefined }));
  } catch (error) {
    if (error instanceof InvalidValue) return undefined;
    throw error;
  }
}

/** Each method gets one part of the state three times: as it is stored, as this code would write that, and as it is next. */
class Merger {
  readonly lost: Path[] = [];

  merge(stored: unknown, known: unknown, next: unknown, path: Path): unknown {
    if (isRecord(stored) && isRecord(known) && isRecord(next)) {
      const [old, own, fields] = [new Map(Object.entries(stored)), new Map(Object.entries(known)), new Map(Object.entries(next))];
      return Object.fromEntries(this.entries(old, own, fields, path));
    }
    if (types.isMap(stored) && types.isMap(known) && types.isMap(next)) return this.entries(stored, known, new Map(next), path);
    if (types.isSet(stored) && types.isSet(known) && types.isSet(next)) return new Set(this.members([...stored], [...known], [...next], path));
    return Array.isArray(stored) && Array.isArray(known) && Array.isArray(next) ? this.members(stored, known, next, path) : next;
  }

  private entries<K>(stored: Map<K, unknown>, known: Map<K, unknown>, next: Map<K, unknown>, path: Path): Map<K, unknown> {
    for (const [key, it] of stored) {
      if (next.has(key)) next.set(key, this.merge(it, known.get(key), next.get(key), [...path, String(key)]));
      else if (!known.has(key) && typeof key !== "object") next.set(key, it);
    }
    return next;
  }

  /** Finds each member again by its content, or else by its `id`. Its position says nothing, because members move. */
  private members(stored: unknown[], known: unknown[], next: unknown[], path: Path): unknown[] {
    if (stored.length !== known.length || isEqual(stored, known)) return next;
    const merged = [...next];
    const [oldLeft, newLeft] = [new Set(known.keys()), new Set(next.keys())];
    for (const isSame of [isEqual, hasSameId]) {
      for (const to of newLeft) {
        const from = find(oldLeft, (it) => isSame(known[it], next[to]));
        if (from === undefined) continue;
        merged[to] = this.merge(stored[from], known[from], next[to], [...path, to]);
        oldLeft.delete(from);
        newLeft.delete(to);
      }
    }
    // A member that is gone may have become one of the new ones.
    for (const from of newLeft.size > 0 ? oldLeft : []) {
      const unknown = differences(stored[from], known[from]).find((it) => it.after === undefined);
      if (unknown && !hasSameId(known[from], known[from])) this.lost.push([...path, from, ...unknown.path]);
    }
    return merged;
  }
}

function find(numbers: Set<number>, matches: (it: number) => boolean): number | undefined {
  for (const it of numbers) if (matches(it)) return it;
  return undefined;
}

function hasSameId(one: unknown, other: unknown): boolean {
  return isRecord(one) && isRecord(other) && one["id"] !== undefined && isEqual(one["id"], other["id"]);
}
