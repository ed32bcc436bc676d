/**
 * Moves the notes on a value's types between their stored form and a field like `payloadTypes`, without a loss.
 * The rest of the library knows only stored bytes. See "Notes on types" in docs/reference/http.md.
 */

import { Buffer } from "node:buffer";
import { isRecord } from "../values/builtins.js";
import { bytesOf, dataOf, field, MAX_VALUE_BYTES } from "../values/data.js";
import { fromBlanks, hasTags, MARK, toBlanks, withoutTags } from "../values/tags.js";
import type { Call } from "./transport.js";

const VALUES = ["payload", "result", "value", "reply", "state"];
const PARTS = ["task", "steps", "predecessors", "batch", "running", "results", "continueAsNew"];
/** The body of any other route may be a user's own JSON. */
const WITH_VALUES = /^\/v1\/(work(\/reports)?|schedules\/[^/?]+|tasks(\/[^/?]+\/(steps|result|passes|signals\/[^/?]+\/start))?)(\?|$)/;
const SIGNAL = /^\/v1\/tasks\/[^/?]+\/signals\/[^/?]+(\?|$)/;
const ESCAPED_MARK = JSON.stringify(MARK).slice(1, -1);
const PYTHON_MARK = "\t\t \t   \t";

/** Returns a call with this library's notes in fields. */
export function withTypeFields(call: Call): Call {
  const { path, body } = call;
  if (typeof body !== "string") return call;
  const signal = split("value", body);
  if (signal && SIGNAL.test(path)) return { ...call, path: `${path}${path.includes("?") ? "&" : "?"}withTypes=true`, body: JSON.stringify(signal) };
  if (!body.includes(ESCAPED_MARK) || !WITH_VALUES.test(path)) return call;
  const lines = body.trimEnd().split("\n").map((it): unknown => JSON.parse(it));
  forEachValue(lines, (holder, name) => Object.assign(holder, split(name, holder[name])));
  return { ...call, body: lines.map((it) => JSON.stringify(it)).join("\n") };
}

function split(name: string, stored: unknown): Record<string, string> | undefined {
  if (typeof stored !== "string" || stored.length > MAX_VALUE_BYTES || !hasTags(stored)) return undefined;
  const json = withoutTags(stored);
  const notes = fromBlanks(stored.slice(json.length));
  return json && /^ts\d[!-~]+$/.test(notes) && json + toBlanks(notes) === stored ? { [name]: json, [`${name}Types`]: notes } : undefined;
}

/** Gives each value of an answer its stored form, with the notes of any library. */
export function joinTypeFields(answer: unknown): void {
  forEachValue(answer, (holder, name) => {
    const notes = holder[`${name}Types`];
    if (typeof notes !== "string") return;
    Object.assign(holder, field(name, Buffer.concat([dataOf(holder, name), blanksOf(notes)].map(bytesOf))));
    Reflect.deleteProperty(holder, `${name}Types`);
  });
}

function blanksOf(notes: string): string {
  if (!notes.startsWith("py:")) return toBlanks(Buffer.from(notes).toString("latin1"));
  const bits = Array.from(Buffer.from(notes.slice(3), "base64"), (it) => it.toString(2).padStart(8, "0")).join("");
  return `${PYTHON_MARK}${bits.replaceAll("0", " ").replaceAll("1", "\t")} `;
}

function forEachValue(json: unknown, action: (holder: Record<string, unknown>, name: string) => void): void {
  if (Array.isArray(json)) for (const it of json) forEachValue(it, action);
  if (!isRecord(json)) return;
  for (const name of VALUES) action(json, name);
  for (const part of PARTS) forEachValue(json[part], action);
}
