/** The ids of calls and the idempotency keys of steps. All libraries write them alike; see docs/internals/histories.md. */

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { inspect } from "node:util";
import { InvalidValue } from "../../values/errors.js";
import type { CallId } from "../../workflow/task.js";

const MAX_ID_LENGTH = 64;
const HASH_LENGTH = 32;

/** Returns NAME~ID, or the name of a call without an id. Throws InvalidValue. */
export function nameWithId(name: string, id: CallId | undefined): string {
  if (id === undefined) return name;
  const isValid = typeof id === "string" ? !/\p{Surrogate}/u.test(id) : typeof id === "bigint" || Number.isSafeInteger(id);
  if (!isValid) throw new InvalidValue(`the id of '${name}' is ${inspect(id).slice(0, 120)}; give a text of whole characters, a safe integer or a bigint`);
  const text = String(id);
  const escaped = text.replace(/[^A-Za-z0-9.-]+/g, (it) => Buffer.from(it).toString("hex").toUpperCase().replace(/../g, "_$&"));
  if (escaped.length <= MAX_ID_LENGTH) return `${name}~${escaped}`;
  return `${name}~${escaped.slice(0, MAX_ID_LENGTH - HASH_LENGTH - 1)}~${sha256(text).toString("hex").slice(0, HASH_LENGTH)}`;
}

/** Returns a UUID of version 8 (RFC 9562). */
export function idempotencyKeyOf(seed: string, step: string): string {
  const hash = sha256(`${seed} ${step}`);
  hash[6] = (hash[6]! & 0x0f) | 0x80;
  hash[8] = (hash[8]! & 0x3f) | 0x80;
  return hash.toString("hex", 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function sha256(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
