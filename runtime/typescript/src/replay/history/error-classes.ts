import { InvalidValue } from "../../values/errors.js";
import { Cancelled, MeshError, NoReply, NotCompleted, OutcomeUnknown, PermanentFailure, Rejected, RetryAfter, StepStopped, TimedOut, WrongVersion } from "../../workflow/errors.js";
import { type ErrorClass, familyOf, type Kind } from "../../workflow/kinds.js";

/** By fixed names, which a minifier leaves alone. */
const BUILT_IN = Object.entries<ErrorClass>({
  ...{ Error, AggregateError, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError, DOMException },
  ...{ Cancelled, InvalidValue, MeshError, NoReply, NotCompleted, PermanentFailure, Rejected, RetryAfter, StepStopped, TimedOut, WrongVersion },
});
const MAX_MINIFIED_NAME = 3;
const MINIFIED_CLASS = /^class( [\w$]+)? extends[ (][^{]*\S\{/;
/** Matches `name = "X"` and `this.name = "X"`, also after a compiler has turned the field into a call. */
const SETS_NAME = /(?:(?:[{};\s]|this\.)name\s*=|this,\s*["']name["'],(?:\s*\{[^}]*value:)?)\s*["'`]([^"'`]+)["'`]/;

export type Listing = Pick<Kind, "name" | "errors" | "doNotRetry">;

/** How a stored error names its class. */
export interface ClassLabel {
  readonly className: string;
  /** The property `name` of the error. */
  readonly name?: string;
  /** `KIND INDEX/COUNT`: the place of a minified class among the errors of its kind. */
  readonly listed?: string;
  /** Decides between known classes of one name. */
  readonly family?: string;
}

/**
 * The classes of errors that a kind knows.
 *
 * A class is known by its name. But a minifier gives out short names again in each build. So in a run that guesses, a short name counts
 * less than the `name` that a class gives to its errors, and less than the class's place in the kind's list.
 */
export class ErrorClasses {
  private readonly own: readonly ErrorClass[];
  private readonly known: readonly ErrorClass[];
  private readonly byName: Map<string, ErrorClass>;
  private readonly storesFamilies: boolean;

  /** @param guesses whether the source of a class may be read */
  constructor(private readonly kind: Listing, private readonly guesses: boolean, isExactAtLevel5 = false) {
    this.own = kind.errors ?? [];
    this.known = [...(kind.doNotRetry ?? []).filter((type) => !BUILT_IN.some(([, it]) => it === type)), ...this.own];
    this.byName = new Map([...BUILT_IN, ...this.known.map((it) => [it.name, it] as const)]);
    this.storesFamilies = isExactAtLevel5 || new Set(this.own.map((it) => it.name)).size < new Set(this.own).size; // which release 0.6 refused
  }

  /** Returns the nearest known class of a thrown value, and whether that is its own class. */
  classOf(thrown: unknown): { className: string; type: ErrorClass; isOwnClass: boolean } {
    // Zod's errors do not have the prototype of their class.
    const claimed = this.known.find((it) => Object.hasOwn(it, Symbol.hasInstance) && thrown instanceof it && it.name === thrown.name);
    if (claimed) return { className: claimed.name, type: claimed, isOwnClass: true };
    const own: unknown = Object.getPrototypeOf(thrown ?? {});
    for (let prototype = own; prototype; prototype = Object.getPrototypeOf(prototype)) {
      const found = [...this.byName].findLast(([, it]) => it.prototype === prototype);
      if (found) return { className: found[0], type: found[1], isOwnClass: prototype === own };
      const namesake = this.storesFamilies && this.known.find((it) => it.prototype === prototype && this.inFamily(it.name, familyOf(it)) === it);
      if (namesake) return { className: namesake.name, type: namesake, isOwnClass: prototype === own };
    }
    return { className: "Error", type: Error, isOwnClass: false };
  }

  /** Returns the place of a class in the list, if nothing else would tell the class in the next build. */
  placeOf(type: ErrorClass, name: string | undefined): string | undefined {
    const isMinified = this.guesses && this.own.includes(type) && type.name.length <= MAX_MINIFIED_NAME && MINIFIED_CLASS.test(String(type));
    return isMinified && this.namedAs(name) !== type ? `${this.kind.name} ${this.own.indexOf(type)}/${this.own.length}` : undefined;
  }

  /** Returns the family of a listed class, even without a namesake, because a deploy may add one. */
  familyToStore(type: ErrorClass): string | undefined {
    return this.storesFamilies && this.known.includes(type) ? familyOf(type) : undefined;
  }

  private inFamily(className: string, family: string | undefined): ErrorClass | undefined {
    return this.known.findLast((it) => it.name === className && familyOf(it) === family);
  }

  /** Throws WrongVersion if the class is unknown. */
  find({ className, name, listed, family }: ClassLabel): ErrorClass {
    const [, kind, index, count] = /^(.*) (\d+)\/(\d+)$/.exec(listed ?? "") ?? [];
    if (kind === this.kind.name) {
      const type = this.own[Number(index)];
      if (type && Number(count) === this.own.length) return type;
      throw new WrongVersion(`its minified class is known only by its place among ${count} errors; keep the 'errors' of the kind as they were`);
    }
    const type = (this.guesses && className.length <= MAX_MINIFIED_NAME && !listed && this.renamed(className, name))
      || (this.inFamily(className, family) ?? this.byName.get(className));
    if (type) return type;
    if (className === "OutcomeUnknown") return OutcomeUnknown; // not in BUILT_IN, because release 0.4 reads a client's one only as a MeshError
    throw new WrongVersion(`the class ${className} is unknown; keep it in the 'errors' of the kind`);
  }

  private renamed(className: string, name: string | undefined): ErrorClass | undefined {
    const namesake = this.byName.get(className);
    return namesake && declaredName(namesake) === name ? undefined : this.namedAs(name);
  }

  /** Returns the only listed class that gives its errors this name. */
  private namedAs(name: string | undefined): ErrorClass | undefined {
    const found = this.own.filter((it) => name !== undefined && declaredName(it) === name);
    return found.length === 1 ? found[0] : undefined;
  }
}

/** Returns the simple name of an error's class. A `name` that the class gives its errors comes first, because a minifier leaves it alone. */
export function simpleNameOf(error: Error): string {
  const builtIn = BUILT_IN.find(([name]) => name === error.name)?.[1];
  return String((builtIn && builtIn !== error.constructor && error.constructor.name) || error.name).slice(0, 100);
}

/** Reads the `name` of a class's errors from its source, because a constructor of the user must not be called. */
function declaredName(type: ErrorClass): string | undefined {
  if (!type.prototype || BUILT_IN.some(([, it]) => it === type)) return undefined;
  const shared: unknown = Object.getOwnPropertyDescriptor(type.prototype, "name")?.value;
  return SETS_NAME.exec(String(type))?.[1] ?? (typeof shared === "string" ? shared : declaredName(Object.getPrototypeOf(type) as ErrorClass));
}
