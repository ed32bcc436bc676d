import { Buffer } from "node:buffer";
import { isObject } from "../../values/builtins.js";
import { describe, withCauses } from "../../workflow/errors.js";

const MAX_BYTES = 4 * 1024;
const MAX_ERRORS = 16;

/** The line between the stack of an undo and that of the failure which has led to the undo. */
const FIRST_FAILURE = "\nFirst failure:\n";
const MAX_FIRST_FRAMES = 8;
/** A stack has only the beginning of a long message. */
const COMPARED_CHARS = 20;

/** Describes an error and its causes. Each has an equal share of the note, so that its innermost frames survive the cut. */
export function stackOf(error: unknown, maxBytes = MAX_BYTES): string {
  const all = withCauses(error);
  const chain = all.length > MAX_ERRORS ? [...all.slice(0, MAX_ERRORS - 1), all.at(-1)] : all;
  const share = Math.floor(maxBytes / chain.length) - 1;
  return chain.map((it, at) => section(at === 0 ? "" : "Caused by: ", it, share)).join("\n");
}

/**
 * Describes the error of an undo, and then the first failure, which gets up to half of the note. That failure has the
 * text `reason`, and comes from the task's `last` stack, unless an older worker has replaced it there.
 */
export function stackOfUndo(error: unknown, reason: string, last: string): string {
  const mark = last.indexOf(FIRST_FAILURE);
  if (mark < 0 && !(last && last.includes(reason.slice(0, COMPARED_CHARS)))) return stackOf(error);
  let first = mark < 0 ? last : last.slice(mark + FIRST_FAILURE.length);
  for (let frames = MAX_FIRST_FRAMES; frames > 0 && Buffer.byteLength(first) > MAX_BYTES / 2; frames >>= 1) {
    first = first.replace(new RegExp(`((?:\\n +at .*){${frames}})(?:\\n +at .*)+`, "g"), "$1");
  }
  const end = FIRST_FAILURE + cut(first, MAX_BYTES / 2);
  return stackOf(error, MAX_BYTES - Buffer.byteLength(end)) + end;
}

function section(label: string, error: unknown, maxBytes: number): string {
  const frames = isObject(error) && typeof error["stack"] === "string" ? (error["stack"].match(/^ +at .*/gm) ?? []) : [];
  return cut([cut(label + describe(error), maxBytes >> 1), ...frames].join("\n"), maxBytes);
}

function cut(text: string, maxBytes: number): string {
  return Buffer.from(text.slice(0, maxBytes)).subarray(0, maxBytes).toString().replace(/\ufffd+$/, "");
}
