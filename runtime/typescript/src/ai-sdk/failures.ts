/** Translates between the SDK's errors and the failures of steps. The SDK's own errors hold the whole request, so no step throws them. */

import { MeshError, OutcomeUnknown, PermanentFailure, RetryAfter, WrongVersion } from "../index.js";
import { APICallError } from "./sdk.js";

const PASSING_STATUSES = [408, 409, 429];
const WRONG_USE = /^AI_(LoadAPIKey|LoadSetting|InvalidArgument|InvalidPrompt|NoSuchModel|UnsupportedFunctionality)Error$/;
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
export function sdkError(failure: unknown): unknown {
  const { request, message } = failure as Error & { request?: FailedRequest };
  if (!request) return failure;
  const { url, statusCode, code } = request;
  const data = code === undefined ? undefined : { error: { code } };
  return new APICallError({ message, url, statusCode, data, requestBodyValues: undefined, isRetryable: false, cause: failure });
}

/** Returns the text that the SDK shows a model for a thrown value. */
export function textOf(thrown: unknown): string {
  if (thrown === undefined || thrown === null) return "unknown error";
  return typeof thrown === "string" || thrown instanceof Error ? thrown.toString() : JSON.stringify(thrown);
}

/** Returns the failure of a tool's step, with the text for the model and without the error's other fields. */
export function toolFailure(thrown: unknown): Error {
  if (thrown instanceof WrongVersion || thrown instanceof RetryAfter) return thrown;
  const { name, message, stack } = thrown instanceof Error ? thrown : new Error(textOf(thrown));
  if (causesOf(thrown).some(isOutcomeUnknown)) return Object.assign(new OutcomeUnknown(message), { stack });
  const failure = Object.assign(thrown instanceof PermanentFailure ? new PermanentFailure(message) : new Error(message), { name, stack });
  return failure.toString() === textOf(thrown) ? failure : Object.assign(failure, { textForModel: textOf(thrown) });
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

/** Returns the value that makes the SDK show the model the same text as for the tool's own error. */
export function toolError(failure: unknown): unknown {
  return (failure as { textForModel?: string }).textForModel ?? failure;
}
