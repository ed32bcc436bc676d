/** The headers in the error of an HTTP client: the `Headers` of fetch, a class with `get` as in Axios, or a record as in Node. */

import { isObject } from "../../values/builtins.js";

const CREDENTIAL = /^((set-)?cookie|(proxy-)?authorization)$/i;

export interface StoredHeaders {
  readonly form: "fetch" | "lookup" | "record";
  readonly values: Readonly<Record<string, string>>;
}

/** The copies with a method `get`, which would pass for plain data, and lose that method in a second copy. */
const lookups = new WeakSet<object>();

export function isLookup(headers: unknown): boolean {
  return isObject(headers) && lookups.has(headers);
}

/** Leaves out cookies and authorizations. */
export function freezeHeaders(headers: unknown): StoredHeaders | undefined {
  if (!isObject(headers) || Array.isArray(headers)) return undefined;
  const isOfFetch = Object.prototype.toString.call(headers) === "[object Headers]";
  const entries = isOfFetch ? [...(headers as unknown as Headers)] : Object.entries(headers);
  const kept = entries.filter((it): it is [string, string] => typeof it[1] === "string" && !CREDENTIAL.test(it[0]));
  return { form: isOfFetch ? "fetch" : typeof headers["get"] === "function" ? "lookup" : "record", values: Object.fromEntries(kept) };
}

export function thawHeaders({ form, values }: StoredHeaders): object {
  if (form === "fetch") return new Headers(values);
  if (form === "record") return values;
  const get = (name: string): string | undefined => Object.entries(values).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
  const lookup = Object.defineProperties({ ...values }, { get: { value: get }, has: { value: (name: string) => get(name) !== undefined } });
  lookups.add(lookup);
  return lookup;
}
