import { Buffer } from "node:buffer";
import { isObject } from "../../values/builtins.js";
import { describe, withCauses } from "../../workflow/errors.js";

const MAX_BYTES = 4 * 1024;
const MAX_ERRORS = 16;

/** Describes an error and its causes. Each has an equal share of the note, so that its innermost frames survive the cut. */
export function stackOf(error: unknown): string {
  const all = withCauses(error);
  const chain = all.length > MAX_ERRORS ? [...all.slice(0, MAX_ERRORS - 1), all.at(-1)] : all;
  const share = Math.floor(MAX_BYTES / chain.length) - 1;
  return chain.map((it, at) => section(at === 0 ? "" : "Caused by: ", it, share)).join("\n");
}

function section(label: string, error: unknown, maxBytes: number): string {
  const frames = isObject(error) && typeof error["stack"] === "string" ? (error["stack"].match(/^ +at .*/gm) ?? []) : [];
  return cut([cut(label + describe(error), maxBytes >> 1), ...frames].join("\n"), maxBytes);
}

function cut(text: string, maxBytes: number): string {
  return Buffer.from(text.slice(0, maxBytes)).subarray(0, maxBytes).toString().replace(/\ufffd+$/, "");
}
