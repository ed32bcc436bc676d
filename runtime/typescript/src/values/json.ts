/** Reads JSON without rounding a number. */

import { InvalidValue } from "./errors.js";

const NUMBER = /^-?(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
const MAY_BE_INEXACT = /\d[\d.]{15}|\d[eE][+-]?\d{3}/;
const SHORTEST_INEXACT = "1e999".length;
const QUOTE = '"'.charCodeAt(0);
const BACKSLASH = "\\".charCodeAt(0);
const MINUS = "-".charCodeAt(0);
const ZERO = "0".charCodeAt(0);
const NUMBER_SIGNS = new Set(Buffer.from(".eE+-"));

/** A JSON number that is no integer literal and that a double cannot hold. It is written as it was read. */
export class ExactNumber {
  constructor(readonly text: string) {
    if (!NUMBER.test(text)) throw new InvalidValue(`'${text}' is no JSON number; write it like 0.25`);
  }

  toString(): string {
    return this.text;
  }

  valueOf(): never {
    throw new InvalidValue(`a double cannot hold ${this.text}; use its text, or round it with Number(it.text)`);
  }
}

/**
 * Reads JSON. An unsafe integer becomes a bigint, and any other number that a double would round an ExactNumber.
 *
 * @param keepsText whether every number that would be written differently, such as 10.50, is an ExactNumber, too
 */
export function parseJson(text: string, keepsText = false): unknown {
  const rounded: unknown = JSON.parse(text);
  // A reviver would slow down every value. So a second copy has each inexact number in quotes.
  const quoted = quoteNumbers(text, keepsText ? isWrittenAlike : isExact);
  return quoted.length === text.length ? rounded : restore(rounded, JSON.parse(quoted));
}

/** Returns valid JSON with quotes around each number that does not fit. Strings are skipped, since they are most of a large value. */
function quoteNumbers(text: string, fits: (token: string) => boolean): string {
  let quoted = "";
  let copied = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfString(text, at);
    else if (code === MINUS || isDigit(code)) {
      const start = at;
      while (isInNumber(text.charCodeAt(at + 1))) at++;
      const token = text.slice(start, at + 1);
      if (fits(token)) continue;
      quoted += `${text.slice(copied, start)}"${token}"`;
      copied = at + 1;
    }
  }
  return quoted + text.slice(copied);
}

/** Returns the index of the quote that closes a string. */
function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); ; end = text.indexOf('"', end + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(end - backslashes - 1) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return end;
  }
}

function isDigit(code: number): boolean {
  return code >= ZERO && code <= ZERO + 9;
}

function isInNumber(code: number): boolean {
  return isDigit(code) || NUMBER_SIGNS.has(code);
}

function isExact(token: string): boolean {
  return token.length < SHORTEST_INEXACT || !MAY_BE_INEXACT.test(token) || fitsDouble(token);
}

function isWrittenAlike(token: string): boolean {
  return fitsDouble(token) && token === numberText(Number(token));
}

export function numberText(value: number): string {
  if (Object.is(value, -0)) return "-0.0";
  return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value); // not read as a bigint
}

function isInteger(token: string): boolean {
  return /^-?\d+$/.test(token);
}

function fitsDouble(token: string): boolean {
  const value = Number(token);
  if (isInteger(token)) return Number.isSafeInteger(value);
  const digits = digitsOf(token);
  if (!Number.isFinite(value) || digits.length > 100) return false;
  return digits === digitsOf(String(value)) || digits === digitsOf(value.toPrecision(digits.length));
}

function digitsOf(token: string): string {
  return /[1-9](\d*[1-9])?/.exec(token.replace(/\.|[eE].*/g, ""))?.[0] ?? "";
}

function restore(rounded: unknown, quoted: unknown): unknown {
  if (typeof rounded === "number" && typeof quoted === "string") {
    return isInteger(quoted) && quoted !== "-0" ? BigInt(quoted) : new ExactNumber(quoted);
  }
  if (typeof rounded === "object" && rounded !== null) {
    const fields = rounded as Record<string, unknown>;
    for (const [key, it] of Object.entries(quoted as object)) fields[key] = restore(fields[key], it);
  }
  return rounded;
}
