/**
 * Keeps the types that JSON lacks in white space after the JSON, which every other reader skips.
 *
 * The values of a JSON text are numbered from 0, in the order in which they begin. The tags are a text like `ts1D2M`:
 * `ts`, and for each tagged value the difference to the number of the one before, and its letter from builtins.ts.
 * Each character of that text is written as four blanks, which stand for two bits each, the highest first.
 */

import { builtinWith, isRecord } from "./builtins.js";
import { InvalidValue, messageOf } from "./errors.js";
import { parseJson } from "./json.js";

const BLANKS = " \t\n\r";
export const MARK = toBlanks("ts");

/** The letters of tagged values, by their numbers in rising order. */
export type Tags = Map<number, string>;

export function toBlanks(text: string): string {
  let blanks = "";
  for (const it of text) for (const shift of [6, 4, 2, 0]) blanks += BLANKS.charAt((it.charCodeAt(0) >> shift) & 3);
  return blanks;
}

export function fromBlanks(blanks: string): string {
  return blanks.replace(/.{4}/gs, (four) => String.fromCharCode([...four].reduce((code, it) => 4 * code + BLANKS.indexOf(it), 0)));
}

export function withTags(json: string, tags: Tags): string {
  let [text, last] = ["", 0];
  for (const [number, tag] of tags) [text, last] = [`${text}${number - last}${tag}`, number];
  return text ? json + MARK + toBlanks(text) : json;
}

export function withoutTags(text: string): string {
  return text.trimEnd();
}

export function hasTags(text: string): boolean {
  return text.startsWith(MARK, withoutTags(text).length);
}

/** Returns whether a text is JSON that ends in another library's white space. A line break is not enough for that. */
export function hasForeignTypes(text: string): boolean {
  const blanks = text.slice(withoutTags(text).length);
  if (/^\r?\n?$/.test(blanks) || blanks.startsWith(MARK)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Reads JSON, and restores its tagged values. Ignores the white space of other libraries. */
export function parseTagged(text: string, keepsNumberText = false): unknown {
  const value = parseJson(text, keepsNumberText);
  const blanks = text.slice(withoutTags(text).length);
  if (!blanks.startsWith(MARK)) return value;
  const tags: Tags = new Map();
  let number = 0;
  for (const [, step, tag = ""] of fromBlanks(blanks.slice(MARK.length)).matchAll(/(\d+)(\D)/g)) tags.set((number += Number(step)), tag);
  try {
    return restore(value, tags);
  } catch (error) {
    throw new InvalidValue(`the types after the JSON do not fit it (${messageOf(error)}); remove the white space after an edited value`);
  }
}

function restore(root: unknown, tags: Tags): unknown {
  let count = 0;
  function visit(it: unknown): unknown {
    const tag = tags.get(count++);
    if (Array.isArray(it)) it.forEach((item, index) => (it[index] = visit(item)));
    else if (isRecord(it)) for (const key of Object.keys(it)) it[key] = visit(it[key]);
    if (tag === undefined) return it;
    const type = builtinWith(tag);
    if (!type) throw new Error(`the tag '${tag}' is unknown to this release`);
    return type.fromJson(it as never);
  }
  return visit(root);
}
