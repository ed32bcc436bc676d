import { inspect } from "node:util";
import { InvalidValue } from "../values/errors.js";
import { checkOptions } from "../workflow/kinds.js";

export interface Abortable {
  /** Ends the call, which then throws the signal's reason. A time-out is `AbortSignal.timeout(millis)`. */
  readonly signal?: AbortSignal;
}

/** Returns options that have nothing but a signal and the known names. */
export function checked<T extends Abortable>(what: string, options: T, ...known: (keyof T & string)[]): T {
  if (options instanceof AbortSignal) throw new InvalidValue(`${what} has got a bare AbortSignal; pass { signal }`);
  checkOptions(what, options, [...known, "signal"]);
  if (options.signal !== undefined && typeof options.signal?.throwIfAborted !== "function") {
    throw new InvalidValue(`the signal of ${what} is ${inspect(options.signal)}; pass an AbortSignal`);
  }
  return options;
}
