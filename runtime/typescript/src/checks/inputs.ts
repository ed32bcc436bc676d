/** Copies the plain data that a call gets. Clients, loggers, mocks and all other objects are left out. */

import { types } from "node:util";

/** Of one call. */
const MAX_INPUTS = 200;
const MAX_DEPTH = 6;

/** One scalar, or the size of one container. */
export interface Input {
  /** Like "args.order.cents". */
  readonly path: string;
  readonly text: string;
  /** The objects around the value, the outermost first. */
  readonly holders: readonly object[];
}

export function inputsOf(root: "args" | "payload", given: unknown): Input[] {
  const inputs: Input[] = [];
  const add = (path: string, value: unknown, around: readonly object[]): void => {
    if (inputs.length >= MAX_INPUTS || around.length > MAX_DEPTH || typeof value === "function" || types.isProxy(value)) return;
    if (typeof value !== "object" || value === null) {
      return void inputs.push({ path, text: typeof value === "string" ? JSON.stringify(value) : String(value), holders: around });
    }
    const holders = [...around, value];
    if (types.isDate(value)) inputs.push({ path, text: JSON.stringify(value), holders });
    if (Array.isArray(value)) inputs.push({ path, text: `an array of ${value.length}`, holders });
    else if (Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) !== null) return;
    // A descriptor calls no getter.
    for (const key of Object.keys(value).slice(0, MAX_INPUTS)) add(`${path}.${key}`, Object.getOwnPropertyDescriptor(value, key)?.value, holders);
  };
  add(root, given, []);
  return inputs;
}

/** Returns whether a value lies in an object that outlives runs, and so is a part of the world. */
export function isShared(one: Input, other: Input): boolean {
  return one.holders.some((it, index) => it === other.holders[index]);
}

/** Returns whether a step may rightly have changed a value, as it does with a counter or a list of calls. */
export function isChangeable({ path, holders }: Input): boolean {
  return holders.length > 0 && path.startsWith("args");
}
