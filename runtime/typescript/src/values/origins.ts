/** Knows the objects that were read from a state by their identity, wherever they are moved. */

import { inspect, types } from "node:util";
import { builtinOf, isObject, isRecord } from "./builtins.js";

/** A snapshot of the objects in a value, which later changes of the value do not affect. */
export interface Trace {
  /** The object's path in the stored state, if it was read from there. */
  readonly origin: readonly string[] | undefined;
  /** The prototype, if the object has a class. */
  readonly type: unknown;
  readonly members: ReadonlyMap<string, Trace>;
}

export class Origins {
  private readonly paths = new WeakMap<object, readonly string[]>();

  /** Remembers the objects of a value that was read from the stored state. */
  addStored(value: unknown, path: readonly string[] = []): void {
    if (!isObject(value) || this.paths.has(value)) return;
    this.paths.set(value, path);
    for (const [key, it] of membersOf(value)) if (isObject(it)) this.addStored(it, [...path, key]);
  }

  /** Remembers the objects of a value that was read from a state which this run has set. */
  addWritten(value: unknown, trace: Trace | undefined): void {
    if (!isObject(value) || !trace || this.paths.has(value)) return;
    if (trace.origin) this.paths.set(value, trace.origin);
    for (const [key, it] of membersOf(value)) this.addWritten(it, trace.members.get(key));
  }

  trace(value: unknown, ancestors: readonly unknown[] = []): Trace | undefined {
    if (!isObject(value) || ancestors.includes(value)) return undefined;
    const [members, inner] = [new Map<string, Trace>(), [...ancestors, value]];
    for (const [key, it] of membersOf(value)) {
      const member = this.trace(it, inner);
      if (member) members.set(key, member);
    }
    return { origin: this.paths.get(value), type: isRecord(value) ? undefined : Object.getPrototypeOf(value), members };
  }
}

export function isList(it: unknown): it is unknown[] | Set<unknown> {
  return Array.isArray(it) || types.isSet(it);
}

/** Returns the members of a list by position, those of a map by key, and those of an object by name. */
export function membersOf(it: unknown): Map<string, unknown> {
  if (isList(it)) return new Map([...it].map((member, index) => [String(index), member]));
  if (types.isMap(it)) return new Map([...it].map(([key, member]) => [nameOf(key), member]));
  return new Map(isRecord(it) || (isObject(it) && !builtinOf(it)) ? Object.entries(it) : []);
}

/** Copies a list, a map or a plain object with other members, and with added fields if it is a plain object. */
export function rebuilt(it: unknown, change: (member: unknown, key: string) => unknown, added: readonly [string, unknown][] = []): unknown {
  if (Array.isArray(it)) return it.map((member, index) => change(member, String(index)));
  if (types.isSet(it)) return new Set([...it].map((member, index) => change(member, String(index))));
  if (types.isMap(it)) return new Map([...it].map(([key, member]) => [key, change(member, nameOf(key))]));
  if (!isRecord(it)) return it;
  const own = Object.entries(it).map(([key, member]): [string, unknown] => [key, change(member, key)]);
  return Object.fromEntries([...own, ...added.filter(([key]) => !Object.hasOwn(it, key))]);
}

function nameOf(key: unknown): string {
  return typeof key === "string" ? key : `\0${inspect(key, { depth: Infinity, sorted: true })}`;
}
