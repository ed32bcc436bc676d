/**
 * Finds the unknown fields whose object is uncertain.
 *
 * Each new object is compared with all objects of its type that have vanished from the state, wherever they stood.
 */

import { isRecord } from "../values/builtins.js";
import { contentOf } from "../values/differences.js";
import { membersOf } from "../values/origins.js";
import type { Doubt, Next } from "../values/part-matcher.js";
import { fieldsOf, type Part } from "../values/parts.js";
import { shapeOf } from "../values/shapes.js";

/** An object of the next state that is neither one that was read, nor an unchanged copy. */
export interface Newcomer extends Next {
  /** The part whose place and unknown fields the object has got. */
  readonly former: Part | undefined;
  /** Whether that place is the key of a map, and the part lives on nowhere else. */
  readonly hasKey: boolean;
}

export function doubtsAbout(newcomers: readonly Newcomer[], vanished: readonly Part[], ids: ReadonlySet<string>): Doubt[] {
  const traits = new Map(vanished.map((it) => [it, { fields: fieldTexts(it.known), unknown: contentOf(Object.fromEntries(fieldsOf(it, ids))) }]));
  const heirs = new Map(newcomers.flatMap((it) => (it.former ? [[it.former, resemblance(fieldTexts(it.former.known), fieldTexts(it.value))] as const] : [])));
  const doubted = new Set<Part>();
  for (const it of newcomers) {
    const { former } = it;
    const fields = fieldTexts(it.value);
    const own = former && traits.get(former);
    if (former && !it.hasKey) doubted.add(former);
    for (const [part, other] of traits) {
      if ((doubted.has(part) && (!former || doubted.has(former))) || other.unknown === own?.unknown) continue;
      const likeness = resemblance(other.fields, fields);
      const isRival = former ? likeness >= (heirs.get(former) ?? 0) : likeness > (heirs.get(part) ?? -1);
      if (isRival && mayBeCopy(part, it, likeness)) doubted.add(part).add(former ?? part);
    }
  }
  return [...doubted].flatMap((part) => fieldsOf(part, ids).map(([name]) => ({ path: [...part.place, name], isKept: heirs.has(part) })));
}

/** Returns whether a value has the class of a part, and its variant of a union. */
export function isSameKind(part: Part, { value, trace, schema }: Next): boolean {
  if (isRecord(part.known) !== isRecord(value) || (part.type && trace?.type && part.type !== trace.type)) return false;
  const [was, is] = [shapeOf(schema, part.known).variant, shapeOf(schema, value).variant];
  return !was || !is || was === is;
}

/** Types are structural, so an object of another schema counts if it has a value of the part, and only adds or drops fields. */
function mayBeCopy(part: Part, next: Next, likeness: number): boolean {
  const { declaration } = shapeOf(next.schema, next.value);
  const [was, is] = [membersOf(part.known), membersOf(next.value)];
  const shared = [...was.keys()].filter((it) => is.has(it)).length;
  const isDeclared = declaration !== undefined && part.declaration !== undefined;
  const isAlike = isDeclared ? declaration === part.declaration || (likeness > 0 && shared === Math.min(was.size, is.size)) : shared > 0;
  return isAlike && isSameKind(part, next);
}

function fieldTexts(value: unknown): Set<string> {
  return new Set([...membersOf(value)].map(([name, it]) => `${name}:${contentOf(it)}`));
}

/** Counts the equal fields. */
function resemblance(one: ReadonlySet<string>, other: ReadonlySet<string>): number {
  let count = 0;
  for (const it of one) if (other.has(it)) count++;
  return count;
}
