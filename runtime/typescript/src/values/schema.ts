/** The parts of a schema that the library needs. */

import { isObject } from "./builtins.js";

export interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

export function pathOf(issue: Issue | undefined): PropertyKey[] {
  return issue?.path?.map((it) => (isObject(it) ? it.key : it)) ?? [];
}

export type Validated<T> = { readonly value: T; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

/** A Standard Schema, such as one of Zod, Valibot or ArkType. It must accept its own output, or the JSON of that. */
export interface Schema<T> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => Validated<T> | Promise<Validated<T>>;
  };
}

/** The schema of bytes that travel as they are. */
export const bytes: Schema<Uint8Array> = {
  "~standard": {
    version: 1,
    vendor: "mesh-coordinator",
    validate: (value) => (value instanceof Uint8Array ? { value } : { issues: [{ message: "expected bytes" }] }),
  },
};

/** Returns what a schema of Zod would turn into this value, if all its transforms are codecs. */
export function inputFor(schema: Schema<unknown> | undefined, output: unknown): { readonly data?: unknown } | undefined {
  try {
    const encoded = (schema as { safeEncode?: (it: unknown) => { success: boolean; data?: unknown } } | undefined)?.safeEncode?.(output);
    return encoded?.success ? encoded : undefined;
  } catch {
    return undefined; // a transform has no way back
  }
}
