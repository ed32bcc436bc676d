/** Divides a stored state into what a schema knows and what it leaves out. */

import { types } from "node:util";
import { isObject, isRecord } from "./builtins.js";
import { isList, membersOf, rebuilt, type Trace } from "./origins.js";
import { shapeOf } from "./shapes.js";

/** An object, a list or a map of the stored state. */
export interface Part {
  readonly stored: unknown;
  /** The part as this code would store it. */
  readonly known: unknown;
  /** The prototype that the schema gives the part, if it has a class. */
  readonly type: unknown;
  readonly declaration: object | undefined;
  /** The path, with `*` for each position in a list and each key of a map. */
  readonly place: readonly string[];
  readonly unknown: readonly Field[];
  readonly members: ReadonlyMap<string, Part>;
}

export interface Field {
  readonly name: string;
  readonly value: unknown;
  /** The same for this field in all members of a list or a map. */
  readonly id: string;
}

export function partOf(stored: unknown, known: unknown, read: Trace | undefined, schema: unknown, place: readonly string[] = []): Part {
  const shape = shapeOf(schema, known);
  const own = membersOf(known);
  const all = isList(stored) && isList(known) ? aligned([...stored], [...known]) : membersOf(stored);
  const members = new Map<string, Part>();
  for (const [key, it] of own) {
    const step = isList(known) || types.isMap(known) || shape.isMap ? "*" : key;
    if (isObject(it)) members.set(key, partOf(all.get(key), it, read?.members.get(key), shape.schemaOf(key), [...place, step]));
  }
  const left = isRecord(stored) && isRecord(known) ? [...all].filter(([name]) => !own.has(name)) : [];
  const unknown = left.map(([name, value]) => ({ name, value, id: JSON.stringify([...place, name]) }));
  return { stored, known, type: read?.type, declaration: shape.declaration, place, unknown, members };
}

export function partsIn(part: Part): Part[] {
  return [part, ...[...part.members.values()].flatMap(partsIn)];
}

export function fieldsOf(part: Part | undefined, ids: ReadonlySet<string>): [string, unknown][] {
  return part?.unknown.filter((it) => ids.has(it.id)).map((it) => [it.name, it.value]) ?? [];
}

/** Returns a part as this code would store it, with some of its unknown fields. */
export function withFields(part: Part, ids: ReadonlySet<string>): unknown {
  const change = (it: unknown, key: string): unknown => {
    const member = part.members.get(key);
    return member ? withFields(member, ids) : it;
  };
  return rebuilt(part.known, change, fieldsOf(part, ids));
}

/** Returns the stored state without some of its unknown fields. */
export function withoutFields(root: Part, ids: ReadonlySet<string>): unknown {
  const dropped = new Map(partsIn(root).map((it) => [it.stored, new Map(fieldsOf(it, ids))]));
  const copy = (it: unknown): unknown =>
    rebuilt(isRecord(it) ? Object.fromEntries(Object.entries(it).filter(([name]) => !dropped.get(it)?.has(name))) : it, copy);
  return copy(root.stored);
}

/** Returns the stored members by their positions in the known list, which a schema may have sorted or filtered. */
function aligned(stored: unknown[], known: unknown[]): Map<string, unknown> {
  const left = new Set(stored.keys());
  const isSameLength = stored.length === known.length;
  const sources = known.map((it, at) => (isSameLength && agrees(stored[at], it) && left.delete(at) ? at : undefined));
  for (const [at, it] of known.entries()) {
    if (sources[at] !== undefined) continue;
    for (const from of left) {
      if (!agrees(stored[from], it)) continue;
      left.delete((sources[at] = from));
      break;
    }
  }
  return new Map(sources.map((from, at) => [String(at), from === undefined ? isSameLength && left.has(at) && stored[at] : stored[from]]));
}

/** Returns whether two members have no field with different texts, numbers or booleans. */
function agrees(stored: unknown, known: unknown): boolean {
  if (!isRecord(stored) || !isRecord(known)) return !isRecord(known);
  return Object.keys(known).every((key) => typeof stored[key] !== typeof known[key] || isObject(known[key]) || stored[key] === known[key]);
}
