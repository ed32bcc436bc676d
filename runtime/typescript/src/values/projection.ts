/** Cuts a value down to its schema, for exact kinds. It only leaves fields out, and changes nothing in place. */

import { builtinOf, isObject, isRecord } from "./builtins.js";
import { membersOf, rebuilt } from "./origins.js";
import { parse, validate } from "./reading.js";
import { inputFor, type Schema } from "./schema.js";
import { type Soon, soon } from "./soon.js";
import { write } from "./writer.js";

/** Returns a value without the fields that its schema strips. Throws InvalidValue. */
export function project(what: string, value: unknown, schema: Schema<unknown>): Soon<unknown> {
  return soon(validate(schema, inputFor(schema, value)?.data ?? value), (read) => {
    if (!read.issues) return pruned(value, read.value, true);
    // The schema reads only the JSON of its output. There, an object has lost its class even if the schema admits anything.
    return soon(validate(schema, parse(write(what, value, false).text)), (json) => (json.issues ? value : pruned(value, json.value, false)));
  });
}

/** @param dropsClasses whether an object of a class becomes a plain one where the schema has made a plain one */
function pruned(value: unknown, read: unknown, dropsClasses: boolean): unknown {
  if (value === read || !isObject(value) || !isObject(read)) return value;
  if (isRecord(read) && !Array.isArray(value) && (isRecord(value) || (dropsClasses && !builtinOf(value)))) {
    return Object.fromEntries(Object.keys(read).map((key) => [key, pruned(value[key], read[key], dropsClasses)]));
  }
  const members = membersOf(read);
  return rebuilt(value, (it, key) => pruned(it, members.get(key), dropsClasses));
}
