/** Writes a value as JSON. Whether it reads back the same is decided in encoding.ts. */

import { builtinOf, classNameOf, isObject, isRecord, ownJsonOf } from "./builtins.js";
import { InvalidValue } from "./errors.js";
import { ExactNumber, numberText } from "./json.js";
import { type Tags, withTags } from "./tags.js";

const MAX_DEPTH = 500;

export interface Written {
  readonly text: string;
  /** Whether the value has only the types of JSON, so that it needs no reading back. */
  readonly isPlain: boolean;
}

/**
 * Writes a value, and leaves undefined properties out. Throws InvalidValue for what has no JSON at all.
 *
 * @param isTagged whether the text keeps the built-in types; without tags, every `toJSON` is used
 */
export function write(what: string, value: unknown, isTagged: boolean): Written {
  const writer = new Writer(what, isTagged);
  const json = writer.write(value);
  return { text: isTagged ? withTags(json, writer.tags) : json, isPlain: writer.isPlain };
}

/** Writes JSON without tags. */
export function stringifyJson(value: unknown): string {
  return write("the value", value, false).text;
}

class Writer {
  readonly tags: Tags = new Map();
  isPlain = true;
  /** The number of the value at hand. */
  private number = 0;
  private readonly path: (string | number)[] = [];

  constructor(private readonly what: string, private readonly isTagged: boolean) {}

  write(it: unknown): string {
    if (it === null || typeof it === "string" || typeof it === "boolean") return JSON.stringify(it);
    if (typeof it === "number" && Number.isFinite(it)) return numberText(it);
    if (typeof it === "bigint" && !Number.isSafeInteger(Number(it))) return String(it);
    if (it instanceof ExactNumber) return it.text;
    if (Array.isArray(it)) {
      this.isPlain &&= classNameOf(it) === "Array" && Object.keys(it).length === it.length;
      let text = "";
      for (let index = 0; index < it.length; index++) text += (index > 0 ? "," : "") + this.member(index, it[index]);
      return `[${text}]`;
    }
    if (isRecord(it)) return this.fields(it);
    this.isPlain = false;
    return this.other(it);
  }

  private member(key: string | number, it: unknown, isNested = true): string {
    if (this.path.push(key) > MAX_DEPTH) this.refuse(`a cycle or more than ${MAX_DEPTH} levels`, "flatten it");
    if (isNested) this.number++;
    const text = this.write(it);
    this.path.pop();
    return text;
  }

  private fields(it: object): string {
    this.isPlain &&= Object.getOwnPropertySymbols(it).length === 0;
    let text = "";
    for (const key of Object.keys(it)) {
      const field = (it as Record<string, unknown>)[key];
      if (field !== undefined) text += `${text ? "," : ""}${JSON.stringify(key)}:${this.member(key, field)}`;
    }
    return `{${text}}`;
  }

  private other(it: unknown): string {
    const type = builtinOf(it);
    if (isObject(it) && !(this.isTagged && type?.name === classNameOf(it))) {
      if ("then" in it) this.refuse("a promise", "await it");
      const json = ownJsonOf(it);
      if (json !== undefined) return this.member("toJSON()", json, false);
    }
    if (type) {
      this.tags.set(this.number, type.tag);
      return this.write(type.toJson(it as never));
    }
    if (!isObject(it)) this.refuse(`a ${typeof it}`, "leave it out");
    if (Object.keys(it).length === 0) this.refuse(`an object of the class ${classNameOf(it)}`, "pass its data, or give the class a toJSON");
    return this.fields(it);
  }

  private refuse(found: string, remedy: string): never {
    const place = this.path.length > 0 ? `has ${found} at '${this.path.slice(0, 12).join(".")}'` : `is ${found}`;
    throw new InvalidValue(`${this.what} ${place}, which has no JSON; ${remedy}`);
  }
}
