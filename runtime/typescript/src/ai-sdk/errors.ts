/** The rules for errors that hold in all kinds. */

import { Cancelled, MeshError, PermanentFailure, RetryAfter, WrongVersion } from "../index.js";
import { isRefusal, refusal } from "../workflow/defects.js";

export const OF_NETWORKS = /^(UND_ERR_|ERR_(HTTP2|SSL|STREAM)_|E(CONN|HOST|NET|AI_|PIPE|TIMEDOUT|NOTFOUND))/;
export const CREDENTIAL = /\bBearer\s+[^\s"]+|\bsk-[\w*-]{8,}/g;
export const PASSING_STATUSES = [408, 409, 429];
/** These refuse the key, the account or the name of the model, and so each request. */
const SET_UP_STATUSES = [401, 402, 403, 404];
const MAX_PAUSE_MILLIS = 30 * 86_400_000;

interface Answered {
  readonly responseHeaders?: Readonly<Record<string, string>>;
}

/** A stream that has an error or no end. */
export class BrokenStream extends Error {}

/** Returns the text that the SDK shows a model for a thrown value. */
export function textOf(thrown: unknown): string {
  if (thrown === undefined || thrown === null) return "unknown error";
  return typeof thrown === "string" || thrown instanceof Error ? thrown.toString() : JSON.stringify(thrown);
}

/** Returns whether an error is for the handler. A model would answer an unknown outcome with a second call. A wait and a lost lease throw nothing. */
export function isForHandler(error: unknown): boolean {
  return causesOf(error).some((it) => it instanceof Cancelled || it instanceof WrongVersion || isOutcomeUnknown(it) || it.name === "RunEnded");
}

/** Also takes the stored copy of a client's error, which is a MeshError with that name. */
export function isOutcomeUnknown(error: unknown): boolean {
  return error instanceof MeshError && error.name === "OutcomeUnknown";
}

/** Returns an error with its causes, because a tool may wrap what it catches. */
export function causesOf(error: unknown): Error[] {
  const chain: Error[] = [];
  for (let it = error; it instanceof Error && !chain.includes(it); it = it.cause) chain.push(it);
  return chain;
}

/** Returns the copy of a tool's error, for which the SDK shows the model the same text as for the original. */
export function toolError(failure: unknown): unknown {
  const { carried, cause, message } = failure as Error & { carried?: { value?: unknown } };
  if (!carried) return failure;
  return cause instanceof Error ? Object.defineProperty(cause, "toString", { value: () => message, configurable: true }) : carried.value;
}

/** Returns a failure after which a step does not try again. That failure is a refusal if a fix of the program or its set-up can help. */
export function finalFailure(message: string, thrown: unknown, options?: ErrorOptions): Error {
  const errors = thrown instanceof Error ? causesOf(thrown) : [Object(thrown) as Error];
  return errors.some(refusesThisRequest) ? new PermanentFailure(message, options) : refusal(message, options);
}

function refusesThisRequest(error: Error & { readonly statusCode?: number }): boolean {
  const { name, statusCode = 0 } = error;
  if (error instanceof PermanentFailure) return !isRefusal(error);
  return name === "AI_DownloadError" || (statusCode >= 400 && statusCode < 500 && ![...SET_UP_STATUSES, ...PASSING_STATUSES].includes(statusCode));
}

/** Returns a failure after which a step tries again, as late as the provider asks. */
export function passingFailure(message: string, error: Answered & { readonly cause?: Answered }): Error {
  const headers = error.responseHeaders ?? error.cause?.responseHeaders ?? {};
  const after = headers["retry-after"];
  const pauses = [Number(headers["retry-after-ms"]), 1000 * Number(after), Date.parse(after ?? "") - Date.now()];
  const pauseMillis = pauses.find((it) => it >= 0);
  return pauseMillis === undefined ? new Error(message) : new RetryAfter(message, Math.min(pauseMillis, MAX_PAUSE_MILLIS));
}
