/**
 * Gives the unknown fields of a stored state to the objects of the next one.
 *
 * An object certainly continues a stored one of its class and variant if it is, in this order: the very object that
 * was read; the top object; the value under the same key of a map; or unchanged, while all stored objects with that
 * content have the same unknown fields. Any other copy is uncertain: it keeps the fields in a property, but not in a list.
 */

import { types } from "node:util";
import { isObject, isRecord } from "./builtins.js";
import { contentOf } from "./differences.js";
import { isList, rebuilt, type Trace } from "./origins.js";
import { fieldsOf, type Part, partsIn, withFields } from "./parts.js";
import { shapeOf } from "./shapes.js";

/** An unknown field whose object is uncertain. */
export interface Doubt {
  readonly path: readonly string[];
  readonly isKept: boolean;
}

/** A value of the next state. */
interface Next {
  readonly value: unknown;
  readonly trace: Trace | undefined;
  readonly schema: unknown;
}

/** Where a value stands. In an unchanged object, every member is at its old place. */
interface Place {
  readonly kind: "key" | "property" | "item" | "unchanged";
  readonly former: Part | undefined;
  /** The parts that earlier members of the same list have taken. */
  readonly taken?: Set<Part>;
}

export class Merger {
  private readonly byContent = new Map<string, Part[]>();
  private readonly ambiguous = new Set<string>();
  /** The parts whose very objects are in the next state. */
  private readonly present = new Set<Part>();
  private readonly continued = new Set<Part>();
  private readonly guessed: Part[] = [];
  /** The members of stored lists that may have become new members. */
  private readonly suspects = new Set<Part>();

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
    const merged = this.visit({ value, trace, schema }, { kind: "key", former: this.root });
    const lost = [...this.suspects].flatMap((it) => this.leftIn(it));
    return { merged, doubts: [...this.doubtsOf(this.guessed, true), ...this.doubtsOf(lost, false)] };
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
    const part = isRecord(value) ? this.match(next, place) : (this.originOf(trace) ?? place.former);
    if (part && isRecord(value)) this.continued.add(part);
    if (part) place.taken?.add(part);
    const shape = shapeOf(schema, value);
    const isUnchanged = isRecord(value) ? part && contentOf(part.known) === contentOf(value) : place.kind === "unchanged" && part === place.former;
    const kind = isUnchanged ? "unchanged" : isList(value) ? "item" : types.isMap(value) || shape.isMap ? "key" : "property";
    const taken = isList(value) ? new Set<Part>() : undefined;
    const strangers = new Map<string, Next>();
    const change = (it: unknown, key: string): unknown => {
      const [member, count] = [{ value: it, trace: trace?.members.get(key), schema: shape.schemaOf(key) }, taken?.size];
      const merged = this.visit(member, { kind, former: kind === "item" ? undefined : part?.members.get(key), taken });
      if (taken && isObject(it) && taken.size === count && !this.originOf(member.trace)) strangers.set(shapeOf(member.schema, it).variant, member);
      return merged;
    };
    const merged = rebuilt(value, change, fieldsOf(part, this.ids));
    for (const it of strangers.values()) for (const old of part?.members.values() ?? []) if (isSameKind(old, it)) this.suspects.add(old);
    return merged;
  }

  private match(next: Next, { kind, former, taken }: Place): Part | undefined {
    const origin = this.originOf(next.trace);
    if (origin) return isSameKind(origin, next) ? origin : undefined;
    const before = former && isSameKind(former, next) ? former : undefined;
    if (before && kind === "key") return before;
    const unmoved = before && !this.present.has(before) ? before : undefined;
    if (unmoved && kind === "unchanged") return unmoved;
    const content = contentOf(next.value);
    const equals = this.ambiguous.has(content) ? [] : (this.byContent.get(content) ?? []);
    const equal = equals.find((it) => (it === before || !this.present.has(it)) && !taken?.has(it) && isSameKind(it, next));
    if (!equal && unmoved) this.guessed.push(unmoved);
    return equal ?? unmoved;
  }

  private leftIn(part: Part): Part[] {
    return this.continued.has(part) || this.present.has(part) ? [] : [part, ...[...part.members.values()].flatMap((it) => this.leftIn(it))];
  }

  private doubtsOf(parts: readonly Part[], isKept: boolean): Doubt[] {
    return parts.flatMap((part) => fieldsOf(part, this.ids).map(([name]) => ({ path: [...part.place, name], isKept })));
  }
}

/** Returns whether a value has the class of a part, and its variant of a union. */
function isSameKind(part: Part, { value, trace, schema }: Next): boolean {
  if (isRecord(part.known) !== isRecord(value) || (part.type && trace?.type && part.type !== trace.type)) return false;
  const [was, is] = [shapeOf(schema, part.known).variant, shapeOf(schema, value).variant];
  return !was || !is || was === is;
}
