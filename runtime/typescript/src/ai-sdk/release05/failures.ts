/** Translates between the SDK's errors and the failures of steps. The SDK's own errors hold the whole request, so no step throws them. */

import { OutcomeUnknown, PermanentFailure, RetryAfter, WrongVersion } from "../../index.js";
import { Copy } from "../copies.js";
import { BrokenStream, causesOf, CREDENTIAL, finalFailure, isOutcomeUnknown, OF_NETWORKS, PASSING_STATUSES, passingFailure, textOf } from "../errors.js";
import { APICallError, RetryError } from "../sdk.js";
import type { StoredChanges } from "./observer.js";

const WRONG_USE = /^AI_(LoadAPIKey|LoadSetting|InvalidArgument|InvalidPrompt|NoSuchModel|UnsupportedFunctionality)Error$/;
const OF_PROVIDERS = /^(AI_|Gateway)|^(Abort|Timeout)Error$/;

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

/** Returns the failure of a call of the model. An error of the program, as of a guardrail in a middleware, is final and keeps its class. */
export function modelFailure(thrown: unknown): Error {
  const isOfProvider = (it: Error & { code?: unknown }): boolean =>
    it instanceof BrokenStream || it instanceof RetryAfter || OF_PROVIDERS.test(it.name) || OF_NETWORKS.test(String(it.code)) || "statusCode" in it;
  if (!(thrown instanceof Error) || causesOf(thrown).some(isOfProvider)) return providerFailure(thrown);
  const message = thrown.message.replace(CREDENTIAL, "[key]");
  return message === thrown.message ? Object.assign(finalFailure(message, thrown, { cause: thrown }), { isCarrier: true }) : finalFailure(message, thrown);
}

/** Returns the failure that tells a step whether and when to call the provider again. */
export function providerFailure(thrown: unknown): Error {
  const error = Object(thrown) as ProviderError;
  const { name = "", url, statusCode } = error;
  // Providers quote the key that they refuse.
  const message = statusCode === 401 ? "the provider has refused the API key; check that key" : String(error.message ?? textOf(thrown)).replace(CREDENTIAL, "[key]");
  const isRefused = statusCode !== undefined && statusCode >= 400 && statusCode < 500 && !PASSING_STATUSES.includes(statusCode);
  const failure = isRefused || WRONG_USE.test(name) || thrown instanceof PermanentFailure ? finalFailure(message, thrown) : passingFailure(message, error);
  if (url === undefined && statusCode === undefined) return failure;
  const code = error.data?.error?.code;
  const request: FailedRequest = { url: String(url ?? "").replace(/\?.*|(?<=\/\/)[^/]*@/g, ""), statusCode, code: typeof code === "string" ? code : undefined };
  return Object.assign(failure, { request });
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

/** Returns the failure of a tool's step. A carrier keeps what the copy of an error would lose: its own text, a value that is no error, or the tool's changes. */
export function toolFailure(thrown: unknown, changes: StoredChanges | undefined): Error {
  if (!(thrown instanceof Error)) return Object.assign(new Error(textOf(thrown)), { carried: { value: new Copy(thrown).data, changes } });
  if (thrown instanceof WrongVersion || thrown instanceof RetryAfter) return thrown;
  if (causesOf(thrown).some(isOutcomeUnknown)) return Object.assign(new OutcomeUnknown(thrown.message), { stack: thrown.stack });
  if (!changes && textOf(thrown) === Error.prototype.toString.call(thrown)) return thrown;
  return Object.assign(new (thrown instanceof PermanentFailure ? PermanentFailure : Error)(textOf(thrown), { cause: thrown }), { carried: { changes } });
}

export function changesIn(failure: unknown): StoredChanges | undefined {
  return (failure as { carried?: { changes?: StoredChanges } }).carried?.changes;
}
