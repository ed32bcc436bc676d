/** The types of JavaScript that JSON lacks, each with its JSON form. Their tags are stored, so a tag never changes. */

import { Buffer } from "node:buffer";
import { types } from "node:util";

export interface Builtin {
  readonly tag: string;
  readonly name: string;
  readonly matches: (it: unknown) => boolean;
  /** The members of the form may be of any type. */
  readonly toJson: (it: never) => unknown;
  readonly fromJson: (json: never) => unknown;
}

function builtin<T, J>(tag: string, name: string, matches: (it: unknown) => it is T, toJson: (it: T) => J, fromJson: (json: J) => T): Builtin {
  return { tag, name, matches, toJson, fromJson };
}

function numbers<N>(tag: string, type: { name: string; from(items: N[]): Iterable<N> }): Builtin {
  const matches = (it: unknown): it is Iterable<N> => types.isTypedArray(it) && it[Symbol.toStringTag] === type.name;
  return builtin(tag, type.name, matches, (it) => [...it], (json) => type.from(json));
}

const toBase64 = (it: Uint8Array): string => Buffer.from(it).toString("base64");
const fromBase64 = (json: string): Uint8Array<ArrayBuffer> => new Uint8Array(Buffer.from(json, "base64"));

/** Returns an object, as other languages write a map, unless that would change a key, a value or the order. */
function mapToJson(map: Map<unknown, unknown>): [unknown, unknown][] | object {
  const entries = [...map];
  const isRecord = entries.every(([key, it]) => typeof key === "string" && !/^\d+$/.test(key) && it !== undefined);
  return isRecord ? Object.fromEntries(entries as [string, unknown][]) : entries;
}

const BUILTINS: readonly Builtin[] = [
  builtin("U", "undefined", (it) => it === undefined, () => null, () => undefined),
  builtin("N", "number", (it) => typeof it === "number", String, Number),
  builtin("I", "bigint", (it) => typeof it === "bigint", Number, (json) => BigInt(json)),
  builtin("D", "Date", types.isDate, (it): string | null => it.toJSON(), (json) => new Date(json ?? NaN)),
  builtin("M", "Map", types.isMap, mapToJson, (json) => new Map(Array.isArray(json) ? (json as [unknown, unknown][]) : Object.entries(json))),
  builtin("S", "Set", types.isSet, (it) => [...it], (json) => new Set(json)),
  builtin("B", "Buffer", (it) => Buffer.isBuffer(it), toBase64, (json) => Buffer.from(json, "base64")),
  builtin("Y", "Uint8Array", types.isUint8Array, toBase64, fromBase64),
  builtin("A", "ArrayBuffer", types.isArrayBuffer, (it) => toBase64(new Uint8Array(it)), (json) => fromBase64(json).buffer),
  builtin("L", "URL", (it) => it instanceof URL, String, (json) => new URL(json)),
  builtin("R", "RegExp", types.isRegExp, ({ source, flags }) => ({ source, flags }), (json) => new RegExp(json.source, json.flags)),
  ...Object.entries({ a: Int8Array, b: Uint8ClampedArray, c: Int16Array, d: Uint16Array }).map(([tag, it]) => numbers<number>(tag, it)),
  ...Object.entries({ e: Int32Array, f: Uint32Array, g: Float32Array, h: Float64Array }).map(([tag, it]) => numbers<number>(tag, it)),
  ...Object.entries({ i: BigInt64Array, j: BigUint64Array }).map(([tag, it]) => numbers<bigint>(tag, it)),
];

export function builtinOf(value: unknown): Builtin | undefined {
  return BUILTINS.find((it) => it.matches(value));
}

export function builtinWith(tag: string): Builtin | undefined {
  return BUILTINS.find((it) => it.tag === tag);
}

/** Finds a type by its name, in any case. */
export function builtinNamed(name: string): Builtin | undefined {
  return BUILTINS.find((it) => it.name.toLowerCase() === name.toLowerCase());
}

export function isObject(it: unknown): it is Record<string, unknown> {
  return typeof it === "object" && it !== null;
}

/** Returns whether a value is an object without a class. It may come from another realm, as under Jest. */
export function isRecord(it: unknown): it is Record<string, unknown> {
  if (!isObject(it)) return false;
  const prototype: unknown = Object.getPrototypeOf(it);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function classNameOf(it: object): string {
  if (Object.getPrototypeOf(it) === Date.prototype) return "Date"; // fake timers put a subclass in its place
  return (Object.getPrototypeOf(it) as object | null)?.constructor?.name ?? "Object";
}

/** Returns the result of `toJSON`, if there is such a method. */
export function ownJsonOf(it: object): unknown {
  return "toJSON" in it && typeof it.toJSON === "function" ? (it as { toJSON(): unknown }).toJSON() : undefined;
}
