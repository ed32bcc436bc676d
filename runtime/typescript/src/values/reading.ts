/** The two stages of reading a value: its JSON, and its schema. */

import { isUtf8 } from "node:buffer";
import { type Data, textOf } from "./data.js";
import { messageOf } from "./errors.js";
import type { Schema, Validated } from "./schema.js";
import type { Soon } from "./soon.js";
import { parseTagged } from "./tags.js";

/** Reads data without a schema. */
export function parse(data: Data): unknown {
  if (data.length === 0) return undefined;
  if (typeof data !== "string" && !isUtf8(data)) return new Uint8Array(data);
  const text = textOf(data);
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
