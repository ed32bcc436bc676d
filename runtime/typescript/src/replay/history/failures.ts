/** Errors as entries of a history. The first run gets a copy too, so that it sees no more than a replay. */

import { types } from "node:util";
import { isObject } from "../../values/builtins.js";
import { sizeOf } from "../../values/data.js";
import { encode } from "../../values/encoding.js";
import { messageOf } from "../../values/errors.js";
import { parse } from "../../values/reading.js";
import { parseTagged } from "../../values/tags.js";
import { write } from "../../values/writer.js";
import { markRefusal, refusal } from "../../workflow/defects.js";
import { NotCompleted, OutcomeUnknown, PermanentFailure, StepStopped, WrongVersion } from "../../workflow/errors.js";
import { writeLastFailure } from "../host/entry-values.js";
import type { Host } from "../host/host.js";
import { RunMode } from "../host/run-mode.js";
import { ErrorClasses, type Listing, simpleNameOf } from "./error-classes.js";
import { freezeHeaders, isLookup, type StoredHeaders, thawHeaders } from "./http-headers.js";

const LANGUAGE = "typescript:";
const MAX_ERRORS = 20;
const MAX_NOTE_BYTES = 8 * 1024;
const MAX_STACK = 1000;
/** For the messages and fields of an error and all its causes. */
const MAX_BYTES = 64 * 1024;
/** Libraries often define these fields as not enumerable. */
const HIDDEN_FIELDS = ["code", "cause", "errors", "issues", "response"];
/** The kept fields of the response in an HTTP client's error. The rest has sockets, and the request's credentials. */
const OF_A_RESPONSE = ["status", "statusCode", "statusText", "data"];
const OF_A_WHOLE_RESPONSE = [...OF_A_RESPONSE, "statusMessage", "ok", "body", "text"];

/** The class that was thrown, by each copy that has another one. */
const thrownAs = new WeakMap<Error, string>();

/** The part of a task's failure that all languages read. */
interface Summary {
  readonly type: unknown;
  readonly fields: unknown;
}

/** A failure from another language has only `message`, `type` and `refusal` in this form. */
interface Stored {
  message: string;
  type?: string;
  name?: string;
  listed?: string;
  family?: string;
  /** The class that was thrown, if `type` names only its base. */
  thrownAs?: string;
  /** Whether the library has made this PermanentFailure. */
  refusal?: true;
  stack?: string;
  fields?: Record<string, unknown>;
  /** The fields `headers` and `response.headers`, where `fields` cannot hold them. */
  headers?: StoredHeaders;
  responseHeaders?: StoredHeaders;
  cause?: Stored;
  errors?: Stored[];
}

export interface Frozen {
  readonly entry: string;
  /** The parts that the copy lacks. */
  readonly losses: readonly string[];
  /** Whether a class has nothing but its place in the kind's list to be known by in the next build. */
  readonly hasNamelessClass: boolean;
}

/** The prototype of a copy of Zod's errors. As with the original, it is an Error, and Zod adds its methods to it. */
class ErrorWithIssues extends Error {}

function isError(it: unknown): it is Error {
  return it instanceof Error || types.isNativeError(it);
}

/** Returns the method and the URL of a request, without the user and the query, which may be credentials. */
function targetOf(request: unknown): object | undefined {
  if (!isObject(request)) return undefined;
  const texts = ["method", "baseURL", "url"].map((it) => [it, request[it]]).filter((it): it is [string, string] => typeof it[1] === "string");
  return Object.fromEntries(texts.map(([key, text]) => [key, text.replace(/[?#].*/s, "").replace(/\/\/[^/]*@/, "//")]));
}

/** Writes one error with its causes, and collects what the copy lacks. */
class Writer {
  readonly losses = new Set<string>();
  hasNamelessClass = false;
  private errors = 0;
  private room = MAX_BYTES;

  constructor(private readonly classes: ErrorClasses, private readonly isAtLevel3: boolean, private readonly mode: RunMode, private readonly keepsRequests: boolean) {}

  write(thrown: unknown): Stored {
    const whole = messageOf(thrown);
    const message = this.fits("the end of its message", () => whole) ? whole : whole.slice(0, 500);
    const source = isObject(thrown) ? thrown : {};
    const { className, type, isOwnClass } = this.classes.classOf(thrown);
    if (!isOwnClass) this.losses.add(isError(thrown) ? `the class ${thrown.constructor.name}` : "its type, which is no Error");
    const stored: Stored = { message, type: LANGUAGE + className };
    if (typeof source["name"] === "string") stored.name = source["name"].slice(0, 100);
    if (typeof source["stack"] === "string") stored.stack = source["stack"].slice(0, MAX_STACK);
    const { cause, errors } = source;
    if (isError(cause) && this.admits(1)) stored.cause = this.write(cause);
    if (Array.isArray(errors) && errors.every(isError) && this.admits(errors.length)) {
      stored.errors = errors.map((it) => this.write(it));
    }
    const keys = [...new Set([...Object.keys(source), ...HIDDEN_FIELDS])].filter((it) => it === "type" || !Object.hasOwn(stored, it));
    stored.fields = this.fields(source, keys.filter((it) => !this.hasLookup(source, it)), "");
    if (!("headers" in stored.fields)) Object.assign(stored, this.headers("headers", source));
    if (!("response" in stored.fields) && isObject(source["response"])) {
      Object.assign(stored, this.headers("responseHeaders", source["response"]));
      stored.fields["response"] = this.fields(source["response"], this.mode.keepsResponses ? OF_A_WHOLE_RESPONSE : OF_A_RESPONSE, "response.");
      this.losses.delete("the field 'response'");
      this.losses.add("the rest of the field 'response' besides its status and data");
    }
    for (const key of this.keepsRequests && source["isAxiosError"] === true ? ["config", "request"] : []) {
      if (!(key in stored.fields) && this.fits(`the field '${key}'`, () => targetOf(source[key]))) stored.fields[key] = targetOf(source[key]);
    }
    const original = this.mode.namesErrors && isError(thrown) && (thrownAs.get(thrown) ?? simpleNameOf(thrown));
    if (original && original !== className) stored.thrownAs = original;
    const listed = this.classes.placeOf(type, stored.name);
    this.hasNamelessClass ||= listed !== undefined;
    return this.isAtLevel3 ? { ...stored, listed, family: this.classes.familyToStore(type) } : stored;
  }

  /** Returns whether a field of a copy has headers that need their own stored form. The failure of a child is copied more than once. */
  private hasLookup(source: Record<string, unknown>, key: string): boolean {
    if (!this.mode.keepsResponses) return false;
    return key === "response" ? isObject(source[key]) && isLookup(source[key]["headers"]) : key === "headers" && isLookup(source[key]);
  }

  private fields(source: Record<string, unknown>, keys: string[], prefix: string): Record<string, unknown> {
    const kept = keys.filter((it) => this.fits(`the field '${prefix}${it}'`, () => ({ [it]: source[it] })));
    return Object.fromEntries(kept.map((it) => [it, source[it]]));
  }

  private headers(key: "headers" | "responseHeaders", source: Record<string, unknown>): Partial<Stored> {
    const headers = this.mode.keepsResponses && freezeHeaders(source["headers"]);
    return headers && this.fits("its headers", () => headers) ? { [key]: headers } : {};
  }

  private admits(count: number): boolean {
    return (this.errors += count) < MAX_ERRORS;
  }

  private fits(part: string, read: () => unknown): boolean {
    try {
      const rules = { isStrict: true, keepsTypes: this.isAtLevel3, maxBytes: this.room, warn: () => undefined };
      this.room -= sizeOf(encode(part, read(), undefined, rules));
      return true;
    } catch {
      this.losses.add(part);
      return false;
    }
  }
}

export function freeze(thrown: unknown, kind: Listing, isAtLevel3 = false, mode = RunMode.TYPED, { isAtLevel5 = false, isRefusal = false } = {}): Frozen {
  try {
    const isExactAtLevel5 = isAtLevel5 && mode.keepsResponses;
    const writer = new Writer(new ErrorClasses(kind, mode.guesses, isExactAtLevel5), isAtLevel3, mode, isExactAtLevel5);
    const entry = write("the error", { ...writer.write(thrown), ...(isRefusal && isAtLevel5 && { refusal: true }) }, isAtLevel3).text;
    return { entry, losses: [...writer.losses], hasNamelessClass: writer.hasNamelessClass };
  } catch {
    return { ...freeze(messageOf(thrown), kind), losses: ["everything but its message"] };
  }
}

/** Returns the value of `note:failure`, if it fits. An exact run leaves parts out until it does. */
export function failureNote(token: number, thrown: unknown, kind: Listing, { isAtLevel3, isAtLevel5, mode }: Host): string | undefined {
  const { entry } = freeze(thrown, kind, isAtLevel3, mode, { isAtLevel5 });
  const forms = mode.namesErrors ? formsWithSummary(parseTagged(entry) as Stored) : [entry];
  return forms.map((it) => writeLastFailure(token, it)).find((it) => sizeOf(it) <= MAX_NOTE_BYTES);
}

/** Returns the forms of a failure with its summary, the fullest first. The failure of a child keeps the summary that it has come with. */
function formsWithSummary(stored: Stored): string[] {
  const { errorType, errorFields } = stored.fields ?? {};
  const isOfChild = typeof errorType === "string" && isObject(errorFields);
  const type = isOfChild ? errorType : (stored.thrownAs ?? stored.type?.slice(LANGUAGE.length));
  const fields = parseTagged(write("the error", isOfChild ? errorFields : (stored.fields ?? {}), false).text);
  const bare = { message: stored.message.slice(0, 500), type: `${LANGUAGE}NotCompleted`, name: "NotCompleted" };
  const summaries: Summary[] = [{ type, fields }, { type, fields: {} }];
  return [stored, bare].flatMap((it) => summaries.map((error) => write("the error", { ...it, error }, true).text));
}

/** Returns the class and the fields in the failure of a child in any language, if it has them. */
export function summaryIn(entry: string): { errorType: string; errorFields: unknown } | undefined {
  const stored = parse(entry);
  const { type, fields = {} } = isObject(stored) && isObject(stored["error"]) ? stored["error"] : {};
  return typeof type === "string" ? { errorType: type, errorFields: fields } : undefined;
}

/** Returns the failure that stands for a step with `atMostOnce` until its outcome is stored, or with another reason for good. */
export function unknownOutcome(step: string, why = "has started, but its run was lost"): string {
  return freezeUnknown(`step '${step}' ${why}, so it may or may not have had its effect`);
}

/** Returns a failure whose copy is an OutcomeUnknown. With `freeze`, that copy is a MeshError of this name. */
export function freezeUnknown(message: string): string {
  return JSON.stringify({ message, type: `${LANGUAGE}OutcomeUnknown`, name: "OutcomeUnknown", fields: { status: 0, code: "" } } satisfies Stored);
}

/** Creates a stored failure again. Throws if its class is unknown. */
export function thaw(entry: string, kind: Listing, mode = RunMode.TYPED): Error {
  return build(parseTagged(entry) as Stored, new ErrorClasses(kind, mode.guesses));
}

function build(stored: Stored, classes: ErrorClasses): Error {
  if (!stored.type?.startsWith(LANGUAGE)) return buildForeign(stored);
  const className = stored.type.slice(LANGUAGE.length);
  const type = classes.find({ className, name: stored.name, listed: stored.listed, family: stored.family });
  const bare = Reflect.construct(Error, [stored.message], type) as Error;
  // No constructor is called, except where `instanceof` needs it: Zod's takes the issues.
  const issues = stored.fields?.["issues"];
  const error = issues && !(bare instanceof type) ? (Reflect.construct(type, [issues], ErrorWithIssues) as Error) : bare;
  const define = (key: string, value: unknown, enumerable = false): void => {
    if (value !== undefined) Reflect.defineProperty(error, key, { value, enumerable, writable: true, configurable: true });
  };
  if (stored.refusal) markRefusal(error);
  if (stored.thrownAs) thrownAs.set(error, stored.thrownAs);
  define("message", stored.message);
  define("name", stored.name);
  define("stack", stored.stack ?? `${className}: ${stored.message}`);
  define("cause", stored.cause && build(stored.cause, classes));
  define("errors", stored.errors?.map((it) => build(it, classes)));
  for (const [key, value] of Object.entries(stored.fields ?? {})) define(key, value, true);
  define("headers", stored.headers && thawHeaders(stored.headers), true);
  if (stored.responseHeaders) define("response", { ...(stored.fields?.["response"] as object), headers: thawHeaders(stored.responseHeaders) }, true);
  return error;
}

/** Another language keeps fields in its own way, so only a class without any can stand in. */
function buildForeign({ type = "Error", message, refusal: isRefusal }: Stored): Error {
  const name = type.replace(/.*[:.$]/, "");
  if (name === "PermanentFailure") return isRefusal ? refusal(message) : new PermanentFailure(message);
  if (name === "OutcomeUnknown") return new OutcomeUnknown(message);
  if (name === "StepStopped") return new StepStopped(message);
  if (name === "NotCompleted") return new NotCompleted(message);
  throw new WrongVersion(`another language has stored this ${name}; give the task to a worker of that language`);
}
