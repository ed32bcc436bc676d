/** Durations, as users give them and as peers read them. */

import { inspect } from "node:util";
import { InvalidValue } from "./errors.js";

const UNITS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const PART = /(\d+(?:\.\d+)?)(ms|s|m|h|d)/g;
const TEXT = new RegExp(`^-?(?:${PART.source})+$`);
/** Peers of 0.3 and 0.4 read nine digits for each part. */
const MAX_PART = 999_999_999;

/** Milliseconds, or a text like "30s". */
export type Duration = number | `${number}${keyof typeof UNITS}`;

/** Returns whole milliseconds. A time that is over already counts as 0. */
export function millis(span: Duration): number {
  const count = typeof span === "string" && TEXT.test(span) ? sumOfParts(span) : span;
  if (typeof count !== "number" || !(count <= 365_000 * UNITS.d)) {
    throw new InvalidValue(`${inspect(span)} is no duration of at most 1,000 years; give milliseconds, or a text like "30s"`);
  }
  return Math.max(0, Math.round(count));
}

function sumOfParts(text: string): number {
  let sum = 0;
  // matchAll would copy the expression, and each replay of a call comes here.
  for (let part = PART.exec(text); part; part = PART.exec(text)) sum += Number(part[1]) * UNITS[part[2] as keyof typeof UNITS];
  return text.startsWith("-") ? -sum : sum;
}

/** Writes a duration in a form that peers of every release read. */
export function durationText(span: Duration): string {
  const count = millis(span);
  return count <= MAX_PART ? `${count}ms` : `${Math.floor(count / UNITS.d)}d${count % UNITS.d}ms`;
}

/** Writes a time, or a duration from now. */
export function timeText(time: Date | Duration | undefined): string | undefined {
  return time === undefined ? undefined : time instanceof Date ? time.toISOString() : durationText(time);
}
