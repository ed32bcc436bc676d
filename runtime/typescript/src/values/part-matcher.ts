import type { Trace } from "./origins.js";
import type { Part } from "./parts.js";

/** An unknown field whose object is uncertain. */
export interface Doubt {
  readonly path: readonly string[];
  readonly isKept: boolean;
}

/** A value of the next state. */
export interface Next {
  readonly value: unknown;
  readonly trace: Trace | undefined;
  readonly schema: unknown;
}

/**
 * Decides which objects of the next state continue the parts of the stored one, and gives them those parts' unknown fields.
 *
 * @param ids the unknown fields to keep
 */
export type PartMatcher = (stored: Part, ids: ReadonlySet<string>, next: Next) => { merged: unknown; doubts: Doubt[] };
