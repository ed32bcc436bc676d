/**
 * The one reader and the one writer of each value with several parts. A missing entry reads as an empty text.
 *
 * Four values stand beside their rules: a policy in workflow/policies.ts, a failure in history/failures.ts,
 * generated defaults in history/defaults.ts, and fingerprints in release05/names.ts.
 */

import type { TaskHeaders } from "../../workflow/headers.js";
import { FIRST, isAnyOf, START } from "./entries.js";

/** The value of ANNOUNCED. */
export interface Announcement {
  /** The idempotency key of a step; a child has none. */
  readonly key?: string;
  readonly hasUndo: boolean;
  readonly isAtMostOnce: boolean;
  readonly isJob?: boolean;
}

export function writeAnnouncement({ key = "-", hasUndo, isAtMostOnce, isJob }: Announcement): string {
  return `${key}${hasUndo ? " undo" : ""}${isAtMostOnce ? " once" : ""}${isJob ? " job" : ""}`;
}

export function readAnnouncement(text: string): Announcement {
  const [key, ...words] = text.split(" ");
  const marks = { hasUndo: words.includes("undo"), isAtMostOnce: words.includes("once"), ...(words.includes("job") && { isJob: true }) };
  return { key: key && key !== "-" ? key : undefined, ...marks };
}

/** The value of START for a child. */
export interface ChildStart {
  readonly id: string;
  readonly check: string;
  /** Whether the cancel of the parent reaches the child. */
  readonly isAttached: boolean;
}

export function writeChildStart({ id, check, isAttached }: ChildStart): string {
  return `${id} ${check} ${isAttached ? "attached" : "detached"}`;
}

export function readChildStart(text: string): ChildStart {
  const [id = "", check = "", tie] = text.split(" ");
  return { id, check, isAttached: tie === "attached" };
}

/** The value of UNWIND without a number: why the ending has begun. */
export type Reason = { readonly cause: "return" | "cancel" } | { readonly cause: "failure"; readonly error: string };

export function writeReason(reason: Reason): string {
  return reason.cause === "failure" ? `failure ${reason.error}` : reason.cause;
}

export function readReason(text: string): Reason | undefined {
  if (text === "return" || text === "cancel") return { cause: text };
  return text ? { cause: "failure", error: text.slice("failure ".length) } : undefined;
}

/** The value of HEARD. */
export interface Heard {
  readonly place: string;
  /** Whether the listener lacks the shield that all paused waits have. */
  readonly isUnshielded: boolean;
}

export function writeHeard({ place, isUnshielded }: Heard): string {
  return isUnshielded ? `${place} unshielded` : place;
}

export function readHeard(text: string): Heard {
  const place = text.replace(/ unshielded$/, "");
  return { place, isUnshielded: place !== text };
}

/** The value of NOTE: where the handler stands. */
export interface WaitNote {
  /** The entry FIRST of a wait that has timed out. `awaited` then has its timer, and its signals. */
  readonly lapsed?: string;
  readonly working: readonly string[];
  readonly awaited: readonly string[];
}

export function writeWaitNote({ lapsed, working, awaited }: WaitNote): string {
  return (lapsed ? [lapsed] : []).concat(working.map((it) => START.of(it)), awaited).join(" ");
}

export function readWaitNote(text: string): WaitNote {
  const words = text.split(" ");
  return {
    lapsed: words.find((it) => FIRST.has(it)),
    working: words.filter((it) => START.has(it)).map((it) => START.subject(it)),
    awaited: words.filter((it) => it && !isAnyOf(it, FIRST, START)),
  };
}

/** The value of CACHED in a report. */
export interface CachedReport {
  /** The number of entries that the worker has. */
  readonly length: number;
  readonly isKept: boolean;
}

export function writeCachedReport({ length, isKept }: CachedReport): string {
  return `${length}${isKept ? " kept" : ""}`;
}

export function readCachedReport(text: string): CachedReport {
  const [length, ...words] = text.split(" ");
  return { length: Number(length), isKept: words.includes("kept") };
}

/** The value of CACHED in a claim. */
export interface CachedClaim {
  /** The token of the run that has cached the history. */
  readonly token: number;
  /** The number of cached entries. */
  readonly length: number;
  /** The positions of those that have changed since. */
  readonly positions: readonly number[];
}

export function writeCachedClaim({ token, length, positions }: CachedClaim): string {
  return [token, length, ...positions].join(" ");
}

export function readCachedClaim(text: string): CachedClaim {
  const [token = NaN, length = NaN, ...positions] = text.split(" ").map(Number);
  return { token, length, positions };
}

export function writeLastFailure(token: number, failure: string): string {
  return `${token} ${failure}`;
}

/** Returns the failure in LAST_FAILURE. Only the mesh needs the token. */
export function readLastFailure(text: string): string {
  return text.replace(/^\d+ /, "");
}

/** Returns a value of SENT. Its first line is the mesh's own. */
export function writeSenderHeaders(headers: TaskHeaders): string {
  return `0\n${JSON.stringify(headers)}`;
}

export function readSenderHeaders(text: string): TaskHeaders {
  return text.includes("\n") ? (JSON.parse(text.slice(text.indexOf("\n"))) as TaskHeaders) : {};
}

export function writeWarnings(warnings: readonly string[]): string {
  return warnings.join("\n");
}

export function readWarnings(text: string): string[] {
  return text.split("\n").filter(Boolean);
}

/** @param byStep the JSON of each step's checkpoint */
export function writeCheckpoints(byStep: ReadonlyMap<string, string>): string {
  return JSON.stringify(Object.fromEntries(byStep));
}

export function readCheckpoints(text: string): Map<string, string> {
  return new Map(Object.entries(JSON.parse(text || "{}") as Record<string, string>));
}

/** The value of `note:fix`. */
export interface FixMark {
  /** "kind" or "parent"; empty without a mark. */
  readonly origin: string;
  /** Whether the handler's kind names its retries. */
  readonly isCounted: boolean;
}

export function readFixMark(text: string): FixMark {
  const [origin = "", counted] = text.split(" ");
  return { origin, isCounted: counted === "counted" };
}

export function writeFixMark({ origin, isCounted }: FixMark): string {
  return isCounted ? `${origin} counted` : origin;
}
