/** Translates between the SDK's errors and the failures of steps. The SDK's own errors hold the whole request, so no step throws them. */

import { Cancelled, MeshError, OutcomeUnknown, PermanentFailure, RetryAfter, WrongVersion } from "../../index.js";
import { Copy } from "../copies.js";
import type { StoredChanges } from "./observer.js";
import { APICallError, RetryError } from "../sdk.js";

const PASSING_STATUSES = [408, 409, 429];
const WRONG_USE = /^AI_(LoadAPIKey|LoadSetting|InvalidArgument|InvalidPrompt|NoSuchModel|UnsupportedFunctionality)Error$/;
const OF_PROVIDERS = /^(AI_|Gateway)|^(Abort|Timeout)Error$/;
const OF_NETWORKS = /^(UND_ERR_|ERR_(HTTP2|SSL|STREAM)_|E(CONN|HOST|NET|AI_|PIPE|TIMEDOUT|NOTFOUND))/;
const CREDENTIAL = /\bBearer\s+[^\s"]+|\bsk-[\w*-]{8,}/g;
const MAX_PAUSE_MILLIS = 30 * 86_400_000;

/** The fields of the errors that providers throw or put into their streams. */
interface ProviderError {
  readonly name?: string;
  readonly message?: string;
  readonly url?: string;
  readonly statusCode?: number;
  readonly responseHeaders?: Readonly<Record<string, string>>;
  readonly data?: { readonly error?: { readonly code?: unknown } };
  readonly cause?: ProviderError;
}

/** The stored rest of a failed request. */
interface FailedRequest {
  readonly url: string;
  readonly statusCode?: number;
  readonly code?: string;
}

/** A stream that has an error or no end. */
export class BrokenStream extends Error {}

/** Returns the failure of a call of the model. An error of the program, as of a guardrail in a middleware, is final and keeps its class. */
export function modelFailure(thrown: unknown): Error {
  const isOfProvider = (it: Error & { code?: unknown }): boolean =>
    it instanceof BrokenStream || it instanceof RetryAfter || OF_PROVIDERS.test(it.name) || OF_NETWORKS.test(String(it.code)) || "statusCode" in it;
  if (!(thrown instanceof Error) || causesOf(thrown).some(isOfProvider)) return providerFailure(thrown);
  const message = thrown.message.replace(CREDENTIAL, "[key]");
  return message === thrown.message ? Object.assign(new PermanentFailure(message, { cause: thrown }), { isCarrier: true }) : new PermanentFailure(message);
}

/** Returns the failure that tells a step whether and when to call the provider again. */
export function providerFailure(thrown: unknown): Error {
  const error = Object(thrown) as ProviderError;
  const { name = "", url, statusCode } = error;
  // Providers quote the key that they refuse.
  const message = statusCode === 401 ? "the provider has refused the API key; check that key" : String(error.message ?? textOf(thrown)).replace(CREDENTIAL, "[key]");
  const isRefused = statusCode !== undefined && statusCode >= 400 && statusCode < 500 && !PASSING_STATUSES.includes(statusCode);
  const failure = isRefused || WRONG_USE.test(name) || thrown instanceof PermanentFailure ? new PermanentFailure(message) : passingFailure(message, error);
  if (url === undefined && statusCode === undefined) return failure;
  const code = error.data?.error?.code;
  const request: FailedRequest = { url: String(url ?? "").replace(/\?.*|(?<=\/\/)[^/]*@/g, ""), statusCode, code: typeof code === "string" ? code : undefined };
  return Object.assign(failure, { request });
}

function passingFailure(message: string, error: ProviderError): Error {
  const headers = error.responseHeaders ?? error.cause?.responseHeaders ?? {};
  const after = headers["retry-after"];
  const pauses = [Number(headers["retry-after-ms"]), 1000 * Number(after), Date.parse(after ?? "") - Date.now()];
  const pauseMillis = pauses.find((it) => it >= 0);
  return pauseMillis === undefined ? new Error(message) : new RetryAfter(message, Math.min(pauseMillis, MAX_PAUSE_MILLIS));
}

/** Returns the error that an agent's code expects of a failed request. Its cause tells the library which step has failed. */
export function sdkError(failure: unknown, retries: number): unknown {
  const { request, message, isCarrier, cause } = failure as Error & { request?: FailedRequest; isCarrier?: true };
  if (isCarrier && cause instanceof Error) {
    (failure as Error).cause = cause.cause;
    return Object.defineProperty(cause, "cause", { value: failure, writable: true, configurable: true });
  }
  if (!request) return failure;
  const { url, statusCode, code } = request;
  const data = code === undefined ? undefined : { error: { code } };
  const isRetryable = !(failure instanceof PermanentFailure);
  const last = new APICallError({ message, url, statusCode, data, requestBodyValues: undefined, isRetryable, cause: failure });
  if (!isRetryable || retries === 0) return last;
  return Object.assign(new RetryError({ message: `Failed after ${retries + 1} attempts. Last error: ${message}`, reason: "maxRetriesExceeded", errors: [last] }), { cause: last });
}

/** Returns the text that the SDK shows a model for a thrown value. */
export function textOf(thrown: unknown): string {
  if (thrown === undefined || thrown === null) return "unknown error";
  return typeof thrown === "string" || thrown instanceof Error ? thrown.toString() : JSON.stringify(thrown);
}

/** Returns the failure of a tool's step. A carrier keeps what the copy of an error would lose: its own text, a value that is no error, or the tool's changes. */
export function toolFailure(thrown: unknown, changes: StoredChanges | undefined): Error {
  if (!(thrown instanceof Error)) return Object.assign(new Error(textOf(thrown)), { carried: { value: new Copy(thrown).data, changes } });
  if (thrown instanceof WrongVersion || thrown instanceof RetryAfter) return thrown;
  if (causesOf(thrown).some(isOutcomeUnknown)) return Object.assign(new OutcomeUnknown(thrown.message), { stack: thrown.stack });
  if (!changes && textOf(thrown) === Error.prototype.toString.call(thrown)) return thrown;
  return Object.assign(new (thrown instanceof PermanentFailure ? PermanentFailure : Error)(textOf(thrown), { cause: thrown }), { carried: { changes } });
}

/** Returns whether an error is for the handler. A model would answer an unknown outcome with a second call. A wait and a lost lease throw nothing. */
export function isForHandler(error: unknown): boolean {
  return causesOf(error).some((it) => it instanceof Cancelled || it instanceof WrongVersion || isOutcomeUnknown(it) || it.name === "RunEnded");
}

/** Also takes the stored copy of a client's error, which is a MeshError with that name. */
function isOutcomeUnknown(error: unknown): boolean {
  return error instanceof MeshError && error.name === "OutcomeUnknown";
}

/** Returns an error with its causes, because a tool may wrap what it catches. */
function causesOf(error: unknown): Error[] {
  const chain: Error[] = [];
  for (let it = error; it instanceof Error && !chain.includes(it); it = it.cause) chain.push(it);
  return chain;
}

export function changesIn(failure: unknown): StoredChanges | undefined {
  return (failure as { carried?: { changes?: StoredChanges } }).carried?.changes;
}

/** Returns the copy of a tool's error, for which the SDK shows the model the same text as for the original. */
export function toolError(failure: unknown): unknown {
  const { carried, cause, message } = failure as Error & { carried?: { value?: unknown } };
  if (!carried) return failure;
  return cause instanceof Error ? Object.defineProperty(cause, "toString", { value: () => message, configurable: true }) : carried.value;
}
