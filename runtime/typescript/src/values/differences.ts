/** Compares a value with what is read back. An undefined property equals a missing one, and properties have no order. */

import { types } from "node:util";
import { builtinOf, classNameOf, isObject, isRecord, ownJsonOf } from "./builtins.js";
import { ExactNumber, parseJson } from "./json.js";
import { stringifyJson } from "./writer.js";

/** The members of an array, a set and a map have numbers; a map's member is the pair of key and value. */
export type Path = readonly PropertyKey[];

export interface Difference {
  readonly path: Path;
  readonly before: unknown;
  readonly after: unknown;
  /** Whether the type would travel if the schema declared all types, or if the kind were strict. */
  readonly isUndeclared?: boolean;
}

type Fields = Record<PropertyKey, unknown>;

/** @param isOrdered whether the order in sets and maps counts */
export function differences(original: unknown, copy: unknown, isOrdered = true): Difference[] {
  const found: Difference[] = [];
  const path: PropertyKey[] = [];
  const ancestors: unknown[] = [];

  function compareAt(key: PropertyKey, before: unknown, after: unknown): void {
    if (Object.is(before, after) || ancestors.includes(before)) return; // the output of a schema may have cycles
    path.push(key);
    ancestors.push(before);
    compare(before, after);
    ancestors.pop();
    path.pop();
  }

  function compareFields(before: object, after: object): void {
    for (const key of keysOf(before)) compareAt(key, (before as Fields)[key], Object.hasOwn(after, key) ? (after as Fields)[key] : undefined);
    for (const key of keysOf(after)) if (!Object.hasOwn(before, key)) compareAt(key, undefined, (after as Fields)[key]);
  }

  function compareInstances(before: Fields, after: Fields): void {
    const json = ownJsonOf(before);
    if (json === undefined) compareFields(before, after);
    else compare(json, ownJsonOf(after));
    // These show what toJSON leaves out, and private fields. Objects are skipped, because they may be caches.
    for (const key of json === undefined ? gettersOf(before) : Object.keys(before).filter((it) => !/^[_$]/.test(it))) {
      const pair = [before, after].map((it) => peek(it, key));
      if (pair.every((it) => Object(it) !== it)) compareAt(key, pair[0], pair[1]);
    }
  }

  function compare(before: unknown, after: unknown): void {
    if (Object.is(before, after) || (before instanceof ExactNumber && isSameNumber(before, after))) return;
    if (typeof before === "function" && typeof after === "function") return;
    if (isRecord(before) && isRecord(after)) return compareFields(before, after);
    if (isObject(before) && isObject(after) && isSameClass(before, after) && !(before instanceof ExactNumber)) {
      const [first, second] = [membersOf(before, isOrdered), membersOf(after, isOrdered)];
      const type = first ? undefined : builtinOf(before);
      if (first && first.length === second?.length) return compareFields(first, second);
      if (!first && !type) return compareInstances(before, after);
      if (type && differences(type.toJson(before as never), type.toJson(after as never)).length === 0) return;
    }
    found.push({ path: [...path], before, after });
  }

  compare(original, copy);
  return found;
}

/** Returns whether a value equals one that has only the types of JSON. This is the quick way to see that nothing differs. */
export function isSameJson(json: unknown, other: unknown): boolean {
  if (!isObject(json)) return Object.is(json, other);
  if (Array.isArray(json)) return Array.isArray(other) && json.length === other.length && json.every((it, at) => isSameJson(it, other[at]));
  if (!isRecord(json) || !isRecord(other)) return false;
  const keys = Object.keys(json);
  return keys.length === Object.keys(other).length && keys.every((it) => Object.hasOwn(other, it) && isSameJson(json[it], other[it]));
}

/** Returns whether two values are equal, in whatever order their sets and maps are. */
export function isEqual(one: unknown, other: unknown): boolean {
  return differences(one, other, false).length === 0;
}

/** Returns a value with another member at a path. It copies what it changes, because a schema may freeze its output. */
export function replaced(value: unknown, [key, ...rest]: Path, member: unknown): unknown {
  if (key === undefined) return member;
  if (types.isMap(value)) return new Map(replaced([...value], [key, ...rest], member) as [unknown, unknown][]);
  if (types.isSet(value)) return new Set(replaced([...value], [key, ...rest], member) as unknown[]);
  const copy = Array.isArray(value) ? value.slice() : Object.isFrozen(value) || isRecord(value) ? copyOf(value as object) : value;
  const inner = replaced((value as Fields)[key], rest, member);
  return Object.defineProperty(copy, key, { value: inner, enumerable: true, writable: true, configurable: true });
}

function copyOf(it: object): object {
  return Object.setPrototypeOf({ ...it }, Object.getPrototypeOf(it) as object | null) as object;
}

function keysOf(it: object): PropertyKey[] {
  const symbols = Object.getOwnPropertySymbols(it).filter((key) => Object.prototype.propertyIsEnumerable.call(it, key));
  return symbols.length > 0 ? [...Object.keys(it), ...symbols] : Object.keys(it);
}

function gettersOf(it: object): string[] {
  const prototype = Object.getPrototypeOf(it) as object;
  if (Object.getPrototypeOf(prototype) === null) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(prototype)).filter(([, member]) => "get" in member);
  return [...own.map(([key]) => key), ...gettersOf(prototype)];
}

function peek(it: Fields, key: string): unknown {
  try {
    return it[key];
  } catch {
    return undefined;
  }
}

function isSameNumber(before: ExactNumber, after: unknown): boolean {
  return after instanceof ExactNumber ? after.text === before.text : Object.is(parseJson(before.text), after);
}

/** A built-in class is known by its name, because each realm has its own. */
function isSameClass(one: object, other: object): boolean {
  if (Object.getPrototypeOf(one) === Object.getPrototypeOf(other)) return true;
  const name = Array.isArray(one) ? "Array" : builtinOf(one)?.name;
  return name === classNameOf(one) && name === classNameOf(other);
}

function membersOf(it: object, isOrdered: boolean): unknown[] | undefined {
  if (Array.isArray(it)) return it as unknown[];
  if (!types.isMap(it) && !types.isSet(it)) return undefined;
  if (isOrdered) return [...it];
  const keyed = Array.from<unknown, [string, unknown]>(it, (member) => [contentOf(member), member]);
  return keyed.sort(([one], [other]) => Number(one > other) - Number(one < other)).map(([, member]) => member);
}

/** Returns a text that is the same for equal values. */
export function contentOf(it: unknown): string {
  const members = isObject(it) ? membersOf(it, false) : undefined;
  if (members) return `[${members.map(contentOf).join()}]`;
  if (isRecord(it)) return `{${Object.keys(it).sort().map((key) => `${key}:${contentOf(it[key])}`).join()}}`;
  return `${isObject(it) ? classNameOf(it) : typeof it} ${stringifyJson(it)}`;
}
