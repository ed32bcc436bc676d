/** The words for a value that would change. They name places and types, but never the value. */

import { builtinOf, classNameOf, isObject, isRecord } from "./builtins.js";
import type { Difference, Path } from "./differences.js";

const MAX_LINES = 5;

/** Returns words like ` at 'rows.*.price'`, which are the same for all members of a list. */
export function placeOf(path: Path): string {
  const parts = path.slice(0, 12).map((it) => (/^\d+$/.test(String(it)) ? "*" : String(it).slice(0, 40)));
  return parts.length > 0 ? ` at '${parts.join(".")}'` : "";
}

/** Returns one line for each of the first losses. */
export function describeLosses(what: string, losses: readonly Difference[], hasSchema: boolean, keepsTypes: boolean): string[] {
  const lines = new Set<string>();
  for (const { path, before, after, isUndeclared } of losses) {
    const [was, is] = [typeOf(before), typeOf(after)];
    const change = after === undefined ? "is left out" : was === is ? "arrives with other content" : `arrives as ${is}`;
    const remedy = isUndeclared ? "declare each type in the schema, or make the kind strict" : remedyFor(before, after, hasSchema, keepsTypes);
    lines.add(`${what} changes${placeOf(path)}: ${was} ${change}; ${remedy}`);
    if (lines.size === MAX_LINES) break;
  }
  return [...lines];
}

function typeOf(it: unknown): string {
  if (it === null || it === undefined) return String(it);
  return isRecord(it) ? "a plain object" : isObject(it) ? `an object of the class ${classNameOf(it)}` : `a ${typeof it}`;
}

function remedyFor(before: unknown, after: unknown, hasSchema: boolean, keepsTypes: boolean): string {
  if (after === undefined) return hasSchema ? "add it to the schema, or remove it from the value" : "move it to a field of a plain object";
  if (hasSchema && isObject(before) && isObject(after) && classesOf(before).indexOf(Object.getPrototypeOf(after)) > 0) {
    return "declare the subclass in a union, or pass an object of the declared class";
  }
  if (hasSchema) return "let the schema return its own output unchanged, or use a codec for its transform";
  if (!keepsTypes && builtinOf(before)) return "convert it, because only JSON travels in a published state and below feature level 3";
  return "convert it, or name a schema that restores it";
}

/** Returns whether an object has become one of another class, and both classes extend a common third one. */
export function isSibling({ before, after }: Difference): boolean {
  if (!isObject(before) || !isObject(after) || builtinOf(before)) return false;
  const [one, other] = [classesOf(before), classesOf(after)];
  return !one.includes(other[0]) && !other.includes(one[0]) && one.some((it) => other.includes(it));
}

function classesOf(it: object): unknown[] {
  return isRecord(it) ? [] : [Object.getPrototypeOf(it), ...classesOf(Object.getPrototypeOf(it) as object)];
}

const MAX_LOGGED = 200;
const logged = new WeakMap<object, Set<string>>();

/** Returns whether the log of a kind or a client still lacks a warning. Warnings that differ only in numbers count as one. */
export function isNewToLog(owner: object, warning: string): boolean {
  const known = logged.get(owner) ?? new Set();
  const key = warning.replace(/\d+/g, "");
  if (known.has(key) || known.size === MAX_LOGGED) return false;
  logged.set(owner, known.add(key));
  return true;
}
