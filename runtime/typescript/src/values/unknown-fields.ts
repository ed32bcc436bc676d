/**
 * Keeps what other code has stored in a state: the fields that this code's schema leaves out, and a foreign library's types.
 *
 * parts.ts finds the unknown fields, origins.ts follows the objects that were read, and a `PartMatcher` joins the two.
 */

import { type Data, textOf } from "./data.js";
import { type Difference, differences, isSameJson } from "./differences.js";
import { encode, hasValuesOf04, refusesLosses, reportLosses, type Rules } from "./encoding.js";
import { InvalidValue } from "./errors.js";
import { withExpectedTypes } from "./foreign.js";
import { placeOf } from "./losses.js";
import { Origins, type Trace } from "./origins.js";
import type { Doubt, PartMatcher } from "./part-matcher.js";
import { fieldsOf, type Part, partOf, partsIn, withFields, withoutFields } from "./parts.js";
import { parse, validate } from "./reading.js";
import { bytes, type Schema } from "./schema.js";
import { shapeOf } from "./shapes.js";
import { hasForeignTypes, parseTagged } from "./tags.js";
import { write } from "./writer.js";

/** A difference must show so often, because a schema may generate a default from few values. */
const READINGS = 16;
const MAX_DOUBTS = 5;

/** Says under `strict` that only code which knows a field can tell where it belongs. */
export class UncertainField extends Error {}

/** A state that is about to replace a stored one. */
export interface NextState {
  readonly data: Data;
  readonly trace: Trace | undefined;
  readonly schema: Schema<unknown> | undefined;
  /** The schema with which the code has read the state, which may be a union that includes `schema`. */
  readonly readWith?: Schema<unknown>;
}

/** Returns the next state with the unknown fields of the stored one. Rejects with InvalidValue or UncertainField. */
export async function keepUnknownFields(what: string, stored: Data, next: NextState, match: PartMatcher, rules: Rules): Promise<Data> {
  const { data, schema } = next;
  if (schema === bytes || stored.length === 0 || data.length === 0 || hasValuesOf04(rules)) return data;
  const own = await asRead(stored, next.readWith ?? schema);
  if (rules.projects && isOtherVariant(own, next)) return keepUnknownFields(what, stored, { ...next, schema: next.readWith }, match, rules);
  const root = schema && (isOtherVariant(own, next) ? undefined : await divide(own, schema, rules.keepsTypes));
  const { merged, unchanged } = root ? await merge(what, root, { ...next, schema }, match, rules) : { merged: undefined, unchanged: undefined };
  const isForeign = hasForeignTypes(textOf(stored));
  if ((isForeign || own !== stored) && differences(unchanged ?? parse(own), merged ?? parse(data)).length === 0) return stored;
  if (isForeign) {
    reportLosses([`${what} loses the types that another language's library has added; change it in one language only, or remove it first`], rules);
  }
  return merged === undefined ? data : encode(what, merged, undefined, rules);
}

/** Returns a state with the tags that its schema needs, which another language has not written. */
async function asRead(stored: Data, schema: Schema<unknown> | undefined): Promise<Data> {
  if (!schema || schema === bytes) return stored;
  const { data, read } = await withExpectedTypes(stored, schema, await validate(schema, parse(stored)));
  return read.issues ? stored : data;
}

/** Returns whether the code has read one variant of a union, and writes another with that variant's own schema. */
function isOtherVariant(stored: Data, { data, schema, readWith }: NextState): boolean {
  if (!readWith || readWith === schema) return false;
  const [was, is] = [stored, data].map((it) => shapeOf(readWith, parse(it)).variant);
  return Boolean(was && is) && was !== is;
}

/** Returns the parts of a stored state, unless the schema reads it as it is or not at all. */
async function divide(stored: Data, schema: Schema<unknown>, keepsTypes: boolean): Promise<Part | undefined> {
  const value = parse(stored);
  if (typeof value !== "object" || value instanceof Uint8Array) return undefined;
  const read = await validate(schema, parse(stored));
  if (read.issues || isSameJson(value, read.value)) return undefined;
  try {
    const known = await encode("the state", read.value, schema, { isStrict: false, keepsTypes, keepsUndeclared: true, admitsMisfit: true, warn: () => undefined });
    return partOf(parseTagged(textOf(stored), true), parse(known), new Origins().trace(read.value), schema);
  } catch (error) {
    if (error instanceof InvalidValue) return undefined;
    throw error;
  }
}

/** Returns the next state with unknown fields, if it gets any, and the stored state in the same form. */
async function merge(
  what: string,
  root: Part,
  { data, trace, schema }: NextState & { readonly schema: Schema<unknown> },
  match: PartMatcher,
  rules: Rules,
): Promise<{ merged: unknown; unchanged: unknown }> {
  const left = [...new Set(partsIn(root).flatMap((part) => part.unknown.map((it) => it.id)))];
  // A field that the schema renames or migrates is not unknown: the stored or the next state reads differently with it.
  const unread = await largestPassing(left, (ids) => readsSame(schema, root.stored, withoutFields(root, ids)));
  let result: { merged: unknown; doubts: Doubt[] } = { merged: undefined, doubts: [] };
  const kept = await largestPassing([...unread], async (ids) => {
    const trial = match(root, ids, { value: parse(data), trace, schema });
    const passes = await readsSame(schema, parse(data), trial.merged);
    if (passes) result = trial;
    return passes;
  });
  reportDoubts(what, result.doubts, rules);
  const added = result.merged === undefined ? [] : differences(parse(data), result.merged);
  logKept(what, root, kept, added, rules);
  return { merged: added.length > 0 ? result.merged : undefined, unchanged: withFields(root, kept) };
}

/** Adds as many ids as pass a test together. It tries all at once, and then halves. */
async function largestPassing(ids: string[], passes: (ids: Set<string>) => Promise<boolean>, passed = new Set<string>()): Promise<Set<string>> {
  const all = new Set([...passed, ...ids]);
  if (ids.length === 0 || (await passes(all))) return all;
  if (ids.length === 1) return passed;
  const half = ids.length >> 1;
  return largestPassing(ids.slice(half), passes, await largestPassing(ids.slice(0, half), passes, passed));
}

/** Returns whether a schema reads the JSON of two values as the same value, apart from the defaults that it generates. */
async function readsSame(schema: Schema<unknown>, one: unknown, other: unknown): Promise<boolean> {
  const [text, otherText] = [write("the state", one, true).text, write("the state", other, true).text];
  const pathsOf = (before: unknown, after: unknown): Set<string> => new Set(differences(before, after).map((it) => JSON.stringify(it.path)));
  const first = await validate(schema, parse(text));
  let steady: string[] | undefined;
  for (let left = READINGS; left > 0 && !first.issues; left--) {
    const read = await validate(schema, parse(otherText));
    if (read.issues) return false;
    const changed = pathsOf(first.value, read.value);
    if (changed.size === 0) return true;
    const again = await validate(schema, parse(text));
    const generated = pathsOf(first.value, again.issues ? first.value : again.value);
    steady = (steady ?? [...changed]).filter((it) => changed.has(it) && !generated.has(it));
    if (steady.length === 0) return true;
  }
  return first.issues !== undefined;
}

/** A field that newer code has added looks the same as one that this code has dropped, so the log names each. */
function logKept(what: string, root: Part, kept: ReadonlySet<string>, added: readonly Difference[], { warn, log = warn }: Rules): void {
  const names = new Set(added.map((it) => it.path.at(-1)));
  const places = partsIn(root).flatMap((part) => fieldsOf(part, kept).flatMap(([name]) => (names.has(name) ? placeOf([...part.place, name]) : [])));
  for (const place of new Set(places)) {
    log(`${what} still has a field${place} that its schema does not know; to erase that field, remove the stored value before you write the new one`);
  }
}

function reportDoubts(what: string, doubts: readonly Doubt[], rules: Rules): void {
  const lines = doubts.map(({ path, isKept }) => {
    const fate = refusesLosses(rules) ? "has" : isKept ? "keeps" : "loses";
    const cause = "its schema does not know, and whose object was replaced by a copy or a new one";
    return `${what} ${fate} a field${placeOf(path)} that ${cause}; change the object in place, or add the field to the schema`;
  });
  if (refusesLosses(rules) && lines.length > 0) throw new UncertainField(lines[0]);
  for (const line of [...new Set(lines)].slice(0, MAX_DOUBTS)) rules.warn(line);
}
