/** Keeps a value as it is now, for work that goes on after the caller has got its turn back. */

import { builtinOf, classNameOf, isObject, isRecord } from "./builtins.js";
import { InvalidValue } from "./errors.js";
import { rebuilt } from "./origins.js";
import { write } from "./writer.js";

/** Copies the lists, plain objects and built-in objects of a value. Objects of other classes cannot be copied, and stay. */
export function snapshotOf(it: unknown, ancestors: readonly unknown[] = []): unknown {
  if (!isObject(it) || ancestors.includes(it)) return it;
  const inner = [...ancestors, it];
  if (isRecord(it) || classNameOf(it) === "Array") return rebuilt(it, (member) => snapshotOf(member, inner));
  const type = builtinOf(it);
  return type?.name === classNameOf(it) ? type.fromJson(snapshotOf(type.toJson(it), inner) as never) : it;
}

/** Returns a check that throws InvalidValue if the JSON of a value has changed. */
export function watchChanges(what: string, value: unknown): () => void {
  const textNow = (): string => {
    try {
      return write(what, value, false).text;
    } catch {
      return ""; // a codec or a projection may yet write this value
    }
  };
  const before = textNow();
  return () => {
    if (textNow() !== before) throw new InvalidValue(`${what} has changed since the call, while its asynchronous schema worked; pass a copy`);
  };
}
