/** The headers of a task, and their bounds. */

import { inspect } from "node:util";
import { InvalidValue } from "../values/errors.js";

const MAX_HEADERS = 16;
const MAX_BYTES = 8192;

/** Texts that travel with a task and on to its children, by their case-sensitive names. */
export type TaskHeaders = Readonly<Record<string, string>>;

/** Returns a frozen copy of headers that a task can have. Throws InvalidValue, whose message shows no header's text. */
export function checkHeaders(headers: TaskHeaders, owner = "task"): TaskHeaders {
  // A Map, a promise or the Headers of fetch would pass for an empty object.
  if (typeof headers !== "object" || headers === null || Symbol.iterator in headers || Symbol.toStringTag in headers) {
    throw new InvalidValue(`the headers are ${Object.prototype.toString.call(headers)}; pass a plain object, like { tenant: "acme" }`);
  }
  const entries = Object.entries(headers);
  if (entries.length > MAX_HEADERS) throw new InvalidValue(`a ${owner} has ${entries.length} headers; give it at most ${MAX_HEADERS}`);
  let bytes = 0;
  for (const [name, value] of entries) {
    if (!/^[\w.-]{1,100}$/.test(name)) {
      throw new InvalidValue(`the header's name ${inspect(name).slice(0, 120)} is not 1 to 100 letters, digits, '.', '_' or '-'; choose another`);
    }
    if (typeof value !== "string") throw new InvalidValue(`the header '${name}' has the type ${typeof value}; give it a text, or leave it out`);
    if (/\p{Surrogate}/u.test(value)) throw new InvalidValue(`the header '${name}' has half of a surrogate pair; give it whole characters`);
    bytes += name.length + Buffer.byteLength(value);
  }
  if (bytes > MAX_BYTES) throw new InvalidValue(`the headers of a ${owner} have ${bytes} bytes, more than ${MAX_BYTES}; move large values into the payload`);
  return Object.freeze(Object.fromEntries(entries));
}
