/**
 * Gives the unknown fields of a stored state to the objects of the next one.
 *
 * An object continues a stored one of its class and variant if it is, in this order: the very object that was read; the
 * top object; the value under the same key of a map; unchanged, while all stored objects with that content have the
 * same unknown fields; or in the same property. doubts.ts decides which of these matches are uncertain.
 */

import { types } from "node:util";
import { isObject, isRecord } from "../values/builtins.js";
import { contentOf } from "../values/differences.js";
import { isList, rebuilt, type Trace } from "../values/origins.js";
import type { Doubt, Next } from "../values/part-matcher.js";
import { fieldsOf, type Part, partsIn, withFields } from "../values/parts.js";
import { shapeOf } from "../values/shapes.js";
import { doubtsAbout, isSameKind, type Newcomer } from "./doubts.js";

/** Where a value stands. In an unchanged object, every member is at its old place. */
interface Place {
  readonly kind: "top" | "key" | "property" | "item" | "unchanged";
  readonly former: Part | undefined;
  /** The parts that earlier members of the same list have taken. */
  readonly taken?: Set<Part>;
}

export class Merger {
  private readonly byContent = new Map<string, Part[]>();
  private readonly ambiguous = new Set<string>();
  /** The parts whose very objects are in the next state. */
  private readonly present = new Set<Part>();
  /** The unchanged copies of each part. */
  private readonly copies = new Map<Part, Next[]>();
  private readonly newcomers: Newcomer[] = [];

  /** @param ids the unknown fields to keep */
  constructor(private readonly root: Part, private readonly ids: ReadonlySet<string>) {
    const wholes = new Map<string, string>();
    for (const part of partsIn(root).filter((it) => isRecord(it.known))) {
      const [content, whole] = [contentOf(part.known), contentOf(withFields(part, ids))];
      if ((wholes.get(content) ?? whole) !== whole) this.ambiguous.add(content);
      wholes.set(content, whole);
      if (!this.byContent.get(content)?.push(part)) this.byContent.set(content, [part]);
    }
  }

  merge(value: unknown, trace: Trace | undefined, schema: unknown): { merged: unknown; doubts: Doubt[] } {
    this.findPresent(trace);
    const merged = this.visit({ value, trace, schema }, { kind: "top", former: this.root });
    // One of two equal copies may be another object that was changed.
    const twins = [...this.copies.values()].flatMap((all) => (all.length > 1 ? all.map((it) => ({ ...it, former: undefined, hasKey: false })) : []));
    const vanished = partsIn(this.root).filter((it) => it !== this.root && isRecord(it.known) && !this.present.has(it) && !this.copies.has(it));
    return { merged, doubts: doubtsAbout([...this.newcomers, ...twins], vanished, this.ids) };
  }

  private findPresent(trace: Trace | undefined): void {
    const part = this.originOf(trace);
    if (part) this.present.add(part);
    for (const it of trace?.members.values() ?? []) this.findPresent(it);
  }

  private originOf(trace: Trace | undefined): Part | undefined {
    return trace?.origin?.reduce<Part | undefined>((part, key) => part?.members.get(key), this.root);
  }

  private visit(next: Next, place: Place): unknown {
    const { value, trace, schema } = next;
    if (!isObject(value)) return value;
    const origin = this.originOf(trace);
    const part = isRecord(value) ? this.match(next, place) : (origin ?? place.former);
    if (part) place.taken?.add(part);
    const shape = shapeOf(schema, value);
    const isUnchanged = isRecord(value) ? part && contentOf(part.known) === contentOf(value) : place.kind === "unchanged" && part === place.former;
    if (isRecord(value) && !origin && !shape.isMap && place.kind !== "top") {
      const isFree = part !== undefined && !this.present.has(part);
      if (!part || !isUnchanged || this.isGuess(part, place)) this.newcomers.push({ ...next, former: part, hasKey: place.kind === "key" && isFree });
      else if (!this.copies.get(part)?.push(next)) this.copies.set(part, [next]);
    }
    const kind = isUnchanged ? "unchanged" : isList(value) ? "item" : types.isMap(value) || shape.isMap ? "key" : "property";
    const taken = isList(value) ? new Set<Part>() : undefined;
    const change = (it: unknown, key: string): unknown => {
      const member = { value: it, trace: trace?.members.get(key), schema: shape.schemaOf(key) };
      return this.visit(member, { kind, former: kind === "item" ? undefined : part?.members.get(key), taken });
    };
    return rebuilt(value, change, fieldsOf(part, this.ids));
  }

  /** Returns whether an unchanged copy in a property may as well be that of another object. */
  private isGuess(part: Part, place: Place): boolean {
    return place.kind === "property" && this.ambiguous.has(contentOf(part.known));
  }

  private match(next: Next, { kind, former, taken }: Place): Part | undefined {
    const origin = this.originOf(next.trace);
    if (origin) return isSameKind(origin, next) ? origin : undefined;
    const before = former && isSameKind(former, next) ? former : undefined;
    if (before && (kind === "top" || kind === "key")) return before;
    const unmoved = before && !this.present.has(before) ? before : undefined;
    if (unmoved && kind === "unchanged") return unmoved;
    const content = contentOf(next.value);
    const equals = this.ambiguous.has(content) ? [] : (this.byContent.get(content) ?? []);
    return equals.find((it) => (it === before || !this.present.has(it)) && !taken?.has(it) && isSameKind(it, next)) ?? unmoved;
  }
}
