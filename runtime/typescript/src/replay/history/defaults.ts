import { builtinOf, isObject, isRecord } from "../../values/builtins.js";
import { type Data, sizeOf, textOf } from "../../values/data.js";
import { type Difference, differences, isSameJson, type Path, replaced } from "../../values/differences.js";
import { encode } from "../../values/encoding.js";
import { InvalidValue } from "../../values/errors.js";
import { placeOf } from "../../values/losses.js";
import { parse, validate } from "../../values/reading.js";
import type { Schema } from "../../values/schema.js";
import type { Soon } from "../../values/soon.js";
import { TYPES } from "../host/entries.js";
import type { Host } from "../host/host.js";
import type { History } from "./history.js";
import { storing } from "./unsent-requests.js";
import type { Warnings } from "./warnings.js";

export const PAYLOAD = "payload:";
const STEP_PREFIX = "mesh.defaults.";
const MAX_NOTE_BYTES = 2 * 1024;
/** A small value is read so often, because a random choice among few values may come out the same. */
const READINGS = 16;
const MAX_SMALL_BYTES = 4 * 1024;

/** The value of an entry. */
interface Kept {
  /** The entry that was read, or PAYLOAD. */
  readonly of: string;
  readonly defaults: readonly (readonly [Path, unknown])[];
}

/**
 * Keeps the defaults that a schema generates, such as an id or the time, so that every run sees the same ones.
 *
 * Those of the payload are a note, which is stored before the handler begins and does not make it a workflow.
 * All others are steps, which are stored at the next border. No run has to meet them, so a deploy may drop a default.
 */
export class Defaults {
  /** The values of the entries, by what was read. */
  private readonly kept = new Map<string, Data[]>();
  private readonly unstored: Data[] = [];
  private steps = 0;

  /** @param keepsNew whether this run adds defaults to those that the history has */
  constructor(private readonly host: Host, private readonly history: History, private readonly warnings: Warnings, private readonly keepsNew: boolean) {}

  load(): void {
    const names = [TYPES.entry];
    while (this.history.has(`${STEP_PREFIX}${this.steps + 1}`)) names.push(`${STEP_PREFIX}${++this.steps}`);
    for (const name of names) {
      if (!this.history.has(name)) continue;
      this.history.meet(name);
      const data = this.history.value(name);
      const kept = parse(data); // another library may have written this entry in its own form
      if (isObject(kept) && typeof kept["of"] === "string" && Array.isArray(kept["defaults"])) this.remember(kept["of"], data);
    }
  }

  store(): void {
    if (this.unstored.length === 0) return;
    for (const data of this.unstored.splice(0)) this.history.store(`${STEP_PREFIX}${++this.steps}`, data);
  }

  /** Keeps workers of release 0.4, which ignore the note, from a handler that is about to use steps. */
  markNote(): void {
    if (this.kept.has(PAYLOAD)) this.history.markAdditions();
  }

  /** Returns the value that a schema has read, with the defaults of the first run that has read it. */
  apply<T>(what: string, of: string, data: Data, schema: Schema<T>, value: T): Soon<T> {
    const filled = filledIn(parse(data), value);
    return filled.length === 0 ? value : this.settle(what, of, data, schema, value, filled);
  }

  private async settle<T>(what: string, of: string, data: Data, schema: Schema<T>, value: T, filled: Difference[]): Promise<T> {
    const kept = new Map(this.kept.get(of)?.flatMap((it) => (parse(it) as Kept).defaults.map(([path, old]) => [keyOf(path), old])));
    const generated = await generatedAmong(filled.filter((it) => this.keepsNew && !kept.has(keyOf(it.path))), data, schema);
    if (generated.length > 0) await this.keep(what, of, generated);
    return filled.reduce((it, { path }) => (kept.has(keyOf(path)) ? (replaced(it, path, kept.get(keyOf(path))) as T) : it), value);
  }

  private async keep(what: string, of: string, generated: readonly Difference[]): Promise<void> {
    const { history, host } = this;
    const defaults: [Path, unknown][] = [];
    for (const { path, after } of generated) {
      const remedy = !host.isAtLevel3 ? "finish the upgrade to feature level 3" : exactly(after) ? "" : "generate it without a class";
      if (remedy) this.warnings.add(`${what} gets a generated default${placeOf(path)}, which differs in each run; send that field, or ${remedy}`);
      else defaults.push([path, after]);
    }
    const data = defaults.length > 0 && exactly({ of, defaults } satisfies Kept);
    if (!data) return;
    if (!history.isAtEnd) {
      const place = placeOf(defaults[0]?.[0] ?? []);
      this.warnings.add(`${what} gets a generated default${place}, but an earlier run has gone on without this one; send that field, or let a step return it`);
    }
    this.remember(of, data);
    const isNote = of === PAYLOAD && !history.has(TYPES.entry) && sizeOf(data) <= MAX_NOTE_BYTES;
    if (!isNote) return void this.unstored.push(data);
    history.requests.add(storing(TYPES.entry, data));
    await history.requests.flush();
  }

  private remember(of: string, data: Data): void {
    this.kept.set(of, [...(this.kept.get(of) ?? []), data]);
  }
}

/** Returns the fields that a schema has filled, also in the objects of classes that it has created. */
function filledIn(input: unknown, output: unknown): Difference[] {
  if (isSameJson(input, output)) return [];
  return differences(input, output).flatMap((it) => {
    if (it.before === undefined || it.before === null) return [it];
    if (!isRecord(it.before) || !isObject(it.after) || Array.isArray(it.after) || builtinOf(it.after)) return [];
    return filledIn(it.before, { ...it.after }).map((inner) => ({ ...inner, path: [...it.path, ...inner.path] }));
  });
}

function keyOf(path: Path): string {
  return JSON.stringify(path);
}

/** Encodes a value, unless it would change. */
function exactly(value: unknown): string | undefined {
  try {
    return encode("a default", value, undefined, { isStrict: true, keepsTypes: true, warn: () => undefined });
  } catch (error) {
    if (error instanceof InvalidValue) return undefined;
    throw error;
  }
}

/** Returns the defaults that differ when the data is read again, or that have a time which the data lacks. */
async function generatedAmong(filled: Difference[], data: Data, schema: Schema<unknown>): Promise<Difference[]> {
  const unsteady = new Set<Difference>();
  for (let left = filled.length === 0 ? 0 : data.length > MAX_SMALL_BYTES ? 1 : READINGS; left > 0; left--) {
    const reading = validate(schema, parse(data));
    if (reading instanceof Promise) left = 0; // an asynchronous schema may ask a server
    const read = await reading;
    const again = new Map(read.issues ? [] : filledIn(parse(data), read.value).map((it) => [keyOf(it.path), it.after]));
    for (const it of filled) if (!read.issues && differences(it.after, again.get(keyOf(it.path))).length > 0) unsteady.add(it);
  }
  const text = textOf(data);
  const hasNewTime = (it: unknown): boolean => exactly(it)?.match(/\d{4}-\d\d-\d\d(T[\d:]{8})?|\d{10,}/g)?.some((time) => !text.includes(time)) ?? false;
  return filled.filter((it) => unsteady.has(it) || hasNewTime(it.after));
}
