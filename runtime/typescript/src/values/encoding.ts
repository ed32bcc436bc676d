/**
 * The one path of all values: payloads, results, signals, replies, states and the shared memory.
 *
 * writer.ts writes JSON, and tags.ts keeps the types of builtins.ts beside it. differences.ts compares what is read
 * back, and losses.ts has the words for a change. unknown-fields.ts keeps what only other code knows.
 * foreign.ts reads the JSON of other languages, which has no tags.
 */

import { builtinOf, isObject } from "./builtins.js";
import { bytesOf, type Data, MAX_LARGE_BYTES, sizeOf, textOf } from "./data.js";
import { type Difference, differences, isEqual, isSameJson } from "./differences.js";
import { InvalidValue } from "./errors.js";
import { expectsDate, withExpectedTypes } from "./foreign.js";
import { describeLosses, isSibling, placeOf } from "./losses.js";
import { project } from "./projection.js";
import { parse, validate } from "./reading.js";
import { bytes, inputFor, type Issue, pathOf, type Schema } from "./schema.js";
import { snapshotOf, watchChanges } from "./snapshots.js";
import { type Soon, soon } from "./soon.js";
import { withoutTags } from "./tags.js";
import { undeclaredAmong, wasWrittenBy04 } from "./undeclared.js";
import { write, type Written } from "./writer.js";

const TIME_REMEDY = "; send a time as an ISO text with an offset, or let the schema convert its unit (Java writes an Instant as seconds)";

/** How a place treats its values. */
export interface Rules {
  /** Whether a value that would change is refused. */
  readonly isStrict: boolean;
  /** Whether a loss is a warning despite `isStrict`, because the task may have begun under a kind that was not strict. */
  readonly onlyWarns?: boolean;
  /** Whether the fields that a schema strips are not stored, and are no loss, as in exact kinds. */
  readonly projects?: boolean;
  /** Whether tags may follow the JSON. */
  readonly keepsTypes: boolean;
  /** Whether a value that its schema rejects is a mere loss. Its reader may have another schema. */
  readonly admitsMisfit?: boolean;
  /** Whether a date that arrives as its ISO text is no loss. This holds only without a schema. */
  readonly admitsTimesAsText?: boolean;
  /** Whether a type travels where the schema admits anything, as it does with `isStrict`. */
  readonly keepsUndeclared?: boolean;
  /** Whether MESH_COMPAT asks for the behaviour of release 0.4; see `hasValuesOf04`. */
  readonly isAs04?: boolean;
  readonly maxBytes?: number;
  readonly warn: (warning: string) => void;
  /** Takes a warning about what the program may well intend, which no task shows. By default, `warn` does. */
  readonly log?: (warning: string) => void;
}

/** Returns whether values travel as in release 0.4. That release had no strict kinds, so those keep their rules. */
export function hasValuesOf04({ isAs04 = false, isStrict }: Rules): boolean {
  return isAs04 && !isStrict;
}

export function refusesLosses({ isStrict, onlyWarns }: Rules): boolean {
  return isStrict && !onlyWarns;
}

/** One way to write a value, and how that reads back. */
interface Trial {
  readonly text: string;
  readonly losses: readonly Difference[];
  readonly issues?: readonly Issue[];
}

/** A value that was encoded ahead of its use. `encode` returns its data, or rejects with its refusal. */
export class Encoded {
  readonly data: Promise<Data>;

  constructor(encodeNow: () => Soon<Data>) {
    this.data = new Promise((resolve) => resolve(encodeNow()));
    this.data.catch(() => undefined);
  }
}

/** Writes a value as it is at this call, in the first form that reads back the same, or else in the closest one. Throws InvalidValue. */
export function encode(what: string, value: unknown, schema: undefined, rules: Rules): string;
export function encode(what: string, value: unknown, schema: Schema<unknown> | undefined, rules: Rules): Soon<Data>;
export function encode(what: string, value: unknown, schema: Schema<unknown> | undefined, rules: Rules): Soon<Data> {
  if (value instanceof Encoded) return value.data;
  if (!schema || !isObject(value)) return encodeInPlace(what, value, schema, rules);
  let isAsync = false;
  const data = encodeInPlace(what, value, schema, Object.assign({}, rules, { warn: (it: string) => void (isAsync || rules.warn(it)) }));
  if (!(data instanceof Promise)) return data;
  // Only now is the schema known to be asynchronous. The caller may change the value meanwhile, so begin again with a copy.
  isAsync = true;
  data.catch(() => undefined);
  const copy = snapshotOf(value);
  const check = rules.projects ? watchChanges(what, copy) : undefined; // a projection would take a change for a stripped field
  return Promise.resolve(encodeInPlace(what, copy, schema, rules)).finally(check);
}

function encodeInPlace(what: string, value: unknown, schema: Schema<unknown> | undefined, rules: Rules): Soon<Data> {
  if (schema === bytes) {
    if (!(value instanceof Uint8Array)) throw new InvalidValue(`${what} has the schema 'bytes', but is no Uint8Array; convert it`);
    return checkSize(what, new Uint8Array(value), rules);
  }
  if (schema && rules.projects) return encodeProjected(what, value, schema, rules);
  const json = hasValuesOf04(rules) ? jsonOf04(what, value, schema) : undefined;
  if (json === undefined) return encodeClosest(what, value, schema, rules);
  return soon(schema && validate(schema, parse(json)), (read) => (read?.issues ? encodeClosest(what, value, schema, rules) : checkSize(what, json, rules)));
}

/** Projects only a value that is refused as it is, so that the others cost no further reading. */
function encodeProjected(what: string, value: unknown, schema: Schema<unknown>, rules: Rules): Soon<Data> {
  const retry = (error: unknown): Soon<Data> => {
    if (!(error instanceof InvalidValue) || !isObject(value) || "then" in value) throw error;
    return soon(project(what, value, schema), (it) => encodeClosest(what, it, schema, rules));
  };
  try {
    const data = encodeClosest(what, value, schema, rules);
    return data instanceof Promise ? data.catch(retry) : data;
  } catch (error) {
    return retry(error);
  }
}

/** Returns the JSON that release 0.4 wrote; undefined if that release refused the value. */
function jsonOf04(what: string, value: unknown, schema: Schema<unknown> | undefined): string | undefined {
  try {
    const { text, isPlain } = write(what, value, false);
    return isPlain || wasWrittenBy04(value, schema !== undefined) ? text : undefined;
  } catch (error) {
    if (error instanceof InvalidValue) return undefined; // a codec may yet write this value
    throw error;
  }
}

function encodeClosest(what: string, value: unknown, schema: Schema<unknown> | undefined, rules: Rules): Soon<Data> {
  if (schema) {
    const staysPlain = rules.keepsTypes && !rules.isStrict && !rules.keepsUndeclared;
    return soon(closest(formsOf(what, value, schema, rules), value, schema, staysPlain), (it) => accept(what, it, true, rules));
  }
  if (value === undefined) return "";
  const { text, isPlain } = write(what, value, rules.keepsTypes);
  const counts = (it: Difference): boolean => !(rules.admitsTimesAsText && it.before instanceof Date && typeof it.after === "string");
  return accept(what, { text, losses: isPlain ? [] : lossesOf(value, parse(text)).filter(counts) }, false, rules);
}

/** Yields plain JSON first, which all readers share; then JSON with tags; then both for the input of a codec. */
function* formsOf(what: string, value: unknown, schema: Schema<unknown>, rules: Rules): Generator<Written, void> {
  const textsOf = (it: unknown): Written[] => {
    if (it === undefined) return [{ text: "", isPlain: true }];
    const plain = write(what, it, false);
    const tagged = plain.isPlain || !rules.keepsTypes ? plain : write(what, it, true);
    return tagged.text === plain.text ? [plain] : [plain, tagged];
  };
  try {
    yield* textsOf(value);
  } catch (error) {
    if (!inputFor(schema, value)) throw error;
  }
  const input = inputFor(schema, value);
  if (input) yield* textsOf(input.data).map(({ text }) => ({ text, isPlain: false }));
}

/** @param staysPlain whether the first form is final if a program of release 0.4 may rely on its losses */
function closest(forms: Iterator<Written, void>, value: unknown, schema: Schema<unknown>, staysPlain: boolean, best?: Trial): Soon<Trial> {
  const form = forms.next();
  if (form.done) return best as Trial;
  const { text, isPlain } = form.value;
  return soon(validate(schema, parse(text)), (read) => {
    if (isPlain && !read.issues && isSameJson(value, read.value)) return { text, losses: [] };
    const trial: Trial = read.issues ? { text, losses: [], issues: read.issues } : { text, losses: lossesOf(value, read.value) };
    if (flawsOf(trial) === 0) return trial;
    return soon(staysPlain ? undeclaredAmong(trial.losses, value, text, schema) : undefined, (undeclared) => {
      if (undeclared) return { text, losses: trial.losses.map((it) => ({ ...it, isUndeclared: builtinOf(it.before) !== undefined })) };
      return closest(forms, value, schema, false, best && flawsOf(best) <= flawsOf(trial) ? best : trial);
    });
  });
}

function flawsOf({ losses, issues }: Trial): number {
  return issues ? 2 ** 32 + issues.length : losses.length;
}

/** A default that fills a missing field is no loss, but null for undefined in a list is one. */
function lossesOf(value: unknown, copy: unknown): Difference[] {
  return differences(value, copy).filter((it) => it.before !== undefined || (it.after === null && /^\d+$/.test(String(it.path.at(-1)))));
}

function accept(what: string, { text, losses, issues }: Trial, hasSchema: boolean, rules: Rules): string {
  checkSize(what, text, rules);
  if (issues && (refusesLosses(rules) || !rules.admitsMisfit)) throw misfit(what, issues);
  if (issues) rules.warn(`${what} does not fit its schema${placeOf(pathOf(issues[0]))}; correct the value or the schema`);
  if (losses.length === 0) return text;
  const siblings = losses.filter(isSibling);
  const lines = describeLosses(what, siblings.length > 0 ? siblings : losses, hasSchema, rules.keepsTypes);
  if (siblings.length > 0) throw new InvalidValue(lines[0]);
  reportLosses(lines, rules);
  return text;
}

/** Warns of each loss, or refuses the first. */
export function reportLosses(lines: readonly string[], rules: Rules): void {
  for (const line of lines) {
    if (refusesLosses(rules)) throw new InvalidValue(line);
    rules.warn(line);
  }
}

function checkSize<T extends Data>(what: string, data: T, { maxBytes = MAX_LARGE_BYTES }: Rules): T {
  if (sizeOf(data) <= maxBytes) return data;
  throw new InvalidValue(`${what} has ${sizeOf(data)} bytes, more than ${maxBytes}; store it elsewhere and pass its name`);
}

/**
 * Reads JSON, or else text, or else bytes, and applies the schema. Rejects with InvalidValue.
 *
 * @param onTagged gets the data that the schema has accepted, if that needed further tags
 */
export async function decode<T>(what: string, data: Data, schema?: Schema<T>, onTagged?: (data: Data) => void): Promise<T> {
  const value = schema === bytes ? new Uint8Array(bytesOf(data)) : parse(data);
  if (!schema) return value as T;
  const read = await schema["~standard"].validate(value);
  if (!read.issues) return read.value;
  const tagged = await withExpectedTypes(data, schema, read);
  if (tagged.read.issues) throw misfit(what, tagged.read.issues, tagged.read.issues.some(expectsDate) ? TIME_REMEDY : "");
  onTagged?.(tagged.data);
  return tagged.read.value;
}

/** Returns whether stored data means the same value as new data. The stored data may lack the tags. */
export async function isSameValue(stored: Data, data: Data, schema: Schema<unknown> | undefined): Promise<boolean> {
  if (isEqual(parse(stored), parse(data)) || isEqual(parse(stored), parse(withoutTags(textOf(data))))) return true;
  if (!schema) return false;
  const [one, other] = [await validate(schema, parse(stored)), await validate(schema, parse(data))];
  return !one.issues && !other.issues && isEqual(one.value, other.value);
}

function misfit(what: string, issues: readonly Issue[], remedy = ""): InvalidValue {
  const texts = issues.slice(0, 5).map((it) => (it.path?.length ? `${pathOf(it).map(String).join(".")}: ${it.message}` : it.message));
  return new InvalidValue(`${what} does not fit its schema (${texts.join("; ")})${remedy}`);
}
