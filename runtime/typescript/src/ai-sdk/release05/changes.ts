/**
 * Finds the changes that a step makes to the SDK's contexts and to a tool's input, because a replay skips that step.
 *
 * | The changed object | The replay |
 * |---|---|
 * | is an input of plain data | restores it |
 * | is shared: another run in the process has used it | goes on |
 * | is plain data | fails; in another process only for one attempt, because the next one may show that it is shared |
 * | is a Map or a Set | fails in the same process, and warns in another |
 * | is in an object of a class, which may be a client | warns |
 */

import { createHash, randomBytes } from "node:crypto";
import { types } from "node:util";
import type { Task } from "../../index.js";
import { refusal } from "../../workflow/defects.js";
import { Copy, type Path } from "../copies.js";
import type { Agent } from "./agent.js";
import { isShared, noteUse } from "./sharing.js";

const PROCESS = randomBytes(6).toString("base64");
const MAX_OBJECTS = 20_000;
const MAX_DEPTH_IN_CLASS = 3;
const MAX_CHANGES = 20;
const REMEDY = "wrap it in inHandler, and put its effects and other I/O into steps, because it then runs in each replay;" +
  " if the change does no harm, as to a cache, make the kind 'exact'";

/** The arguments that a step's work can change, by the names that the SDK gives them. */
export type Roots = Readonly<Record<string, unknown>>;

type Sort = "data" | "collection" | "class";

/** The stored changes of one step. */
export interface Changes {
  readonly process: string;
  readonly input?: object;
  /** The digest is that of the object after the step. */
  readonly places: readonly { readonly path: Path; readonly sort: Sort; readonly digest?: string }[];
}

interface Place {
  readonly object: object;
  /** Ends at the outermost object of a class. */
  readonly path: Path;
  readonly sort: Sort;
  readonly depthInClass: number;
  /** The keys and values in turn. They are missing if the object was not read. */
  fields?: unknown[];
}

/** Returns a function that tells what has changed since this call. */
export function watch(task: Task, roots: Roots): () => Changes | undefined {
  const before = placesIn(task, roots);
  return () => {
    let changed = before.filter(({ object, fields }) => fields && !isSame(fields, fieldsOf(object).flat()));
    if (changed.length === 0) return undefined;
    const copy = changed.some((it) => it.path[0] === "input") && isData(roots.input) ? new Copy(roots.input) : undefined;
    const input = copy?.gaps.length === 0 ? (copy.data as object) : undefined;
    if (input) changed = changed.filter((it) => it.path[0] !== "input");
    const outermost: Place[] = [];
    for (const it of changed) {
      if (outermost.length < MAX_CHANGES && !outermost.some(({ path }) => path.every((key, at) => key === it.path[at]))) outermost.push(it);
    }
    const places = outermost.map(({ object, path, sort }) => (sort === "class" ? { path, sort } : { path, sort, digest: digestOf(object) }));
    return { process: PROCESS, places, ...(input && { input }) };
  };
}

/** Restores the input of a skipped step. Ends the SDK's call if another change is lost, or warns if that is not certain. */
export function checkChanges({ task, halt }: Pick<Agent, "task" | "halt">, what: string, roots: Roots, changes: Changes | undefined): void {
  if (!changes) return;
  if (changes.input && isData(roots.input)) {
    for (const key of Object.keys(roots.input)) if (key !== "length") Reflect.deleteProperty(roots.input, key);
    Object.assign(roots.input, changes.input, Array.isArray(changes.input) ? { length: changes.input.length } : {});
  }
  placesIn(task, roots);
  const isHere = changes.process === PROCESS;
  for (const { path, sort, digest } of changes.places) {
    const way = objectsAlong(roots, path);
    if (way.some((it) => isObject(it) && isShared(it))) continue;
    // Handler code may have made the change while the step worked, and has then made it again.
    if (digest !== undefined && digest === digestOf(way.at(-1))) continue;
    const message = lostChange(what, path);
    if (sort === "class" || (sort === "collection" && !isHere)) {
      task.warn(message);
      continue;
    }
    if (isHere) task.warn(message); // the handler may catch the failure
    const failure = isHere ? refusal(message) : new Error(message);
    halt.raise(failure);
    throw failure;
  }
}

export function lostChange(what: string, path: Path): string {
  return `'${path.join(".")}' has changed while ${what} ran, and a replay skips that code; if the change matters, ${REMEDY}`;
}

/** Warns of a part of the run's own contexts that may have hidden state, such as private fields. */
export function warnOfHidden(task: Agent["task"], what: string, roots: Roots): void {
  const hidden = placesIn(task, roots).find(({ object, sort, fields }) => typeof object !== "function" && (sort === "class" || !fields));
  if (!hidden) return;
  task.warn(`a replay skips ${what}, and cannot see into '${hidden.path.join(".")}'; if the tool changes state of the run there, ${REMEDY}; otherwise mark it with asStep(tool, {})`);
}

/** Lists the objects that no other run has used, the nearest first, and notes this run's use of them. */
export function placesIn(task: Task, roots: Roots): Place[] {
  const places: Place[] = [];
  const seen = new Set<object>([task]);
  const add = (object: unknown, key: string, parent?: Place): void => {
    if (!isObject(object) || seen.has(object)) return;
    seen.add(object);
    noteUse(task, object);
    if (isShared(object)) return;
    if (parent?.sort === "class") return void places.push({ object, path: parent.path, sort: "class", depthInClass: parent.depthInClass + 1 });
    const sort = sortOf(object);
    places.push({ object, path: [...(parent?.path ?? []), key], sort: sort === "data" ? (parent?.sort ?? sort) : sort, depthInClass: 0 });
  };
  for (const [key, it] of Object.entries(roots)) add(it, key);
  for (const [at, place] of places.entries()) {
    if (at === MAX_OBJECTS) break;
    if (place.depthInClass > MAX_DEPTH_IN_CLASS) continue;
    const fields = fieldsOf(place.object);
    place.fields = fields.flat();
    for (const [index, [key, it]] of fields.entries()) add(it, nameOf(key, index), place);
  }
  return places;
}

function objectsAlong(roots: Roots, path: Path): unknown[] {
  let it: unknown = roots;
  return path.map((name) => (it = isObject(it) ? fieldsOf(it).find(([key], index) => nameOf(key, index) === name)?.[1] : undefined));
}

function nameOf(key: unknown, index: number): string {
  return isObject(key) ? String(index) : String(key);
}

/** Reads an object without running its code. */
function fieldsOf(it: object): [key: unknown, value: unknown][] {
  if (typeof it === "function" || types.isProxy(it) || ArrayBuffer.isView(it)) return [];
  if (types.isMap(it) || types.isSet(it)) return [...(it as Map<unknown, unknown>).entries()];
  if (types.isDate(it)) return [["time", it.getTime()]];
  return Object.entries(Object.getOwnPropertyDescriptors(it)).map(([key, field]) => [key, field.value]);
}

function sortOf(it: object): Sort {
  if (typeof it === "function" || isData(it) || types.isDate(it)) return "data";
  return !types.isProxy(it) && ([Map.prototype, Set.prototype] as unknown[]).includes(Object.getPrototypeOf(it)) ? "collection" : "class";
}

function isData(it: unknown): it is object {
  return isObject(it) && !types.isProxy(it) && ([Object.prototype, Array.prototype, null] as unknown[]).includes(Object.getPrototypeOf(it));
}

function isObject(it: unknown): it is object {
  return Object(it) === it;
}

function isSame(before: unknown[], after: unknown[]): boolean {
  return before.length === after.length && before.every((it, at) => Object.is(it, after[at]));
}

/** Returns a hash of all data in a value. A value with a function or an object of a class has none, because those may have been replaced. */
function digestOf(value: unknown): string | undefined {
  const hash = createHash("sha256");
  const objects = new Set<object>();
  const add = (it: unknown): void => {
    hash.update(isObject(it) ? "{" : `${typeof it} ${JSON.stringify(String(it))}`);
    if (isObject(it)) objects.add(it);
  };
  add(value);
  for (const it of objects) {
    if (typeof it === "function" || sortOf(it) === "class" || objects.size > MAX_OBJECTS) return undefined;
    for (const field of fieldsOf(it).flat()) add(field);
    hash.update("}");
  }
  return hash.digest("base64").slice(0, 16);
}
