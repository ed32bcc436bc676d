/** Copies the storable part of a value. The SDK takes inputs and results with methods, and a step does not. */

import { types } from "node:util";

export type Path = readonly string[];

const BUILTINS = [types.isDate, types.isRegExp, types.isTypedArray, types.isArrayBuffer, (it: unknown) => it instanceof URL];

/** A copy that has the same JSON as its original. */
export class Copy {
  readonly data: unknown;
  /** The places where the copy differs from the original. */
  readonly gaps: Path[] = [];
  /** Whether a step would refuse the original. */
  isNeeded = false;
  private readonly ancestors = new Set<object>();

  /** @param keepsObjects whether the objects of classes stay, because a schema restores them */
  constructor(original: unknown, private readonly keepsObjects = false) {
    this.data = this.copy(original, []);
  }

  private copy(it: unknown, path: Path): unknown {
    if (typeof it === "function" || typeof it === "symbol" || this.ancestors.has(it as object)) {
      this.isNeeded = true;
      this.gaps.push(path);
      return undefined;
    }
    if (typeof it !== "object" || it === null || BUILTINS.some((is) => is(it))) return it;
    this.ancestors.add(it);
    const copy = this.copyObject(it, path);
    this.ancestors.delete(it);
    return copy;
  }

  private copyObject(it: object, path: Path): unknown {
    const fields = (): object => Object.fromEntries(Object.entries(it).map(([key, field]) => [key, this.copy(field, [...path, key])]));
    if (Array.isArray(it)) return it.map((item, at) => this.copy(item, [...path, String(at)]));
    if (types.isMap(it)) return this.asOneGap(path, false, () => new Map(this.copy([...it], path) as [unknown, unknown][]));
    if (types.isSet(it)) return this.asOneGap(path, false, () => new Set(this.copy([...it], path) as unknown[]));
    const isRecord = Object.getPrototypeOf(Object.getPrototypeOf(it) ?? Object.prototype) === null;
    if (!isRecord && this.keepsObjects) return it;
    const { toJSON } = it as { toJSON?: unknown };
    if (typeof toJSON === "function") {
      this.isNeeded ||= isRecord;
      return this.asOneGap(path, true, () => {
        const json: unknown = toJSON.call(it);
        return json === it ? fields() : this.copy(json, path);
      });
    }
    if (isRecord) return fields();
    this.isNeeded ||= "then" in it || Object.keys(it).length === 0;
    return this.asOneGap(path, true, fields);
  }

  /** Replaces the gaps inside an object with one for the whole object. */
  private asOneGap(path: Path, isAlways: boolean, copy: () => unknown): unknown {
    const before = this.gaps.length;
    const data = copy();
    if (this.gaps.splice(before).length > 0 || isAlways) this.gaps.push(path);
    return data;
  }
}

/** Returns the data with the part that another value has at a path. */
export function fill(data: unknown, [key, ...rest]: Path, from: unknown): unknown {
  if (key === undefined) return from;
  const [target, source] = [data, from] as Record<string, unknown>[];
  return Object.assign(data as object, { [key]: fill(target?.[key], rest, source?.[key]) });
}
