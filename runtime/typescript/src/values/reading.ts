/** The two stages of reading a value: its JSON, and its schema. */

import { isUtf8 } from "node:buffer";
import { type Data, textOf } from "./data.js";
import { messageOf } from "./errors.js";
import type { Schema, Validated } from "./schema.js";
import type { Soon } from "./soon.js";
import { parseTagged } from "./tags.js";

/** Rules most plain texts out, at far less cost than that of a SyntaxError. */
const MAY_BE_JSON = /^\s*(["[{]|(-?\d[\d.eE+-]*|true|false|null)\s*$)/;

/** Reads data without a schema. */
export function parse(data: Data): unknown {
  if (data.length === 0) return undefined;
  if (typeof data !== "string" && !isUtf8(data)) return new Uint8Array(data);
  const text = textOf(data);
  if (!MAY_BE_JSON.test(text)) return text;
  try {
    return parseTagged(text);
  } catch (error) {
    if (error instanceof SyntaxError) return text;
    throw error;
  }
}

/** Applies a schema. An error of its transform counts as an issue. */
export function validate<T>(schema: Schema<T>, value: unknown): Soon<Validated<T>> {
  const failed = (error: unknown): Validated<T> => ({ issues: [{ message: messageOf(error) }] });
  try {
    const read = schema["~standard"].validate(value);
    return "then" in read ? Promise.resolve(read).catch(failed) : read;
  } catch (error) {
    return failed(error);
  }
}
