/**
 * The rule of exact kinds: unknown fields stay with the top object, and with the very objects that were read.
 * If an object with such a field is gone, any new object may be its copy.
 */

import { isObject, isRecord } from "./builtins.js";
import { rebuilt } from "./origins.js";
import type { Next, PartMatcher } from "./part-matcher.js";
import { fieldsOf, type Part, partsIn } from "./parts.js";
import { shapeOf } from "./shapes.js";

export const matchByIdentity: PartMatcher = (root, ids, next) => {
  const present = new Set<Part>();
  let hasNewObject = false;

  function visit({ value, trace, schema }: Next, top?: Part): unknown {
    if (!isObject(value)) return value;
    const shape = shapeOf(schema, value);
    const part = trace?.origin?.reduce<Part | undefined>((it, key) => it?.members.get(key), root) ?? top;
    if (part && isRecord(value)) present.add(part);
    else hasNewObject ||= isRecord(value) && !shape.isMap;
    return rebuilt(value, (it, key) => visit({ value: it, trace: trace?.members.get(key), schema: shape.schemaOf(key) }), fieldsOf(part, ids));
  }

  const isSameTop = shapeOf(next.schema, root.known).variant === shapeOf(next.schema, next.value).variant;
  const merged = visit(next, isSameTop ? root : undefined);
  const gone = partsIn(root).filter((it) => hasNewObject && !present.has(it));
  return { merged, doubts: gone.flatMap((part) => fieldsOf(part, ids).map(([name]) => ({ path: [...part.place, name], isKept: false }))) };
};
