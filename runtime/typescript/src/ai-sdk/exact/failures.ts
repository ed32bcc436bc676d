/**
 * Carries the error of a request through its step.
 *
 * The step fails with a carrier, whose class says whether and when to try again. Its cause is the error, without the request and without keys.
 */

import { PermanentFailure, RetryAfter, WrongVersion } from "../../index.js";
import { BrokenStream, causesOf, CREDENTIAL, finalFailure, OF_NETWORKS, PASSING_STATUSES, passingFailure, textOf } from "../errors.js";
import { AISDKError, exported, RetryError } from "../sdk.js";

/** The documented fields of the SDK's errors that have no part of the request. */
const FIELDS = ["statusCode", "statusText", "isRetryable", "type", "code", "responseBody", "data", "generationId", "modelId", "modelType", "functionality", "argument"];
const HEADERS = /^retry-after|ratelimit|request-id$/;

interface ProviderError extends Error {
  readonly url?: string;
  readonly statusCode?: number;
  readonly isRetryable?: boolean;
  readonly code?: unknown;
  readonly responseHeaders?: Readonly<Record<string, string>>;
  readonly data?: { readonly error?: { readonly code?: unknown } };
}

type ErrorClass = new (fields: object) => Error;

export function requestFailure(thrown: unknown): Error {
  if (thrown instanceof WrongVersion) return thrown;
  const error = thrown instanceof Error ? thrown : streamError(thrown);
  const cause = storable(error);
  return Object.assign(carrierOf(error, cause.message), { cause, isCarrier: true });
}

/** Returns the error that the SDK throws without the mesh. Its cause tells the library which step has failed. */
export function requestError(failure: unknown, retries: number): unknown {
  if (!(failure instanceof Error && "isCarrier" in failure && failure.cause instanceof Error)) return failure;
  const copy: ProviderError = failure.cause;
  const { name, message } = copy;
  // Only a constructor makes an error that passes `isInstance`. That of RetryError needs a list.
  const type = classOf(copy);
  const error = type ? Object.assign(new type({ errors: [], ...copy, name, message }), copy, { name, message }) : copy;
  failure.cause = copy.cause;
  error.cause = failure;
  if (!copy.isRetryable || retries === 0 || name === "AI_StreamProviderError") return error;
  return Object.assign(new RetryError({ message: `Failed after ${retries + 1} attempts. Last error: ${message}`, reason: "maxRetriesExceeded", errors: [error] }), { cause: error });
}

/** Returns the SDK's class for a copy. `ai` does not export those of the gateway, so a copy has them only from the `errors` of its kind. */
function classOf(copy: Error): ErrorClass | undefined {
  if (isOfGateway(copy) && copy.constructor !== Error) return copy.constructor as ErrorClass;
  return copy.name.startsWith("AI_") ? ((exported as Record<string, unknown>)[copy.name.slice("AI_".length)] as ErrorClass | undefined) : undefined;
}

/** Returns an error for the plain value that a provider has put into its stream. */
function streamError(value: unknown): Error {
  const outer = Object(value) as { error?: unknown };
  const fields = Object(outer.error ?? outer) as Partial<ProviderError>;
  const cause = fields.statusCode === undefined ? new BrokenStream() : undefined;
  return Object.assign(new AISDKError({ name: "AI_StreamProviderError", message: fields.message ?? textOf(value), cause }), fieldsOf(fields));
}

function carrierOf(error: Error, message: string): Error {
  if (error instanceof RetryAfter) return new RetryAfter(message, error.afterMillis);
  if (!(error instanceof PermanentFailure) && causesOf(error).some(isPassing)) return passingFailure(message, error as object);
  return finalFailure(message, error);
}

function isPassing(error: ProviderError): boolean {
  const { statusCode = 0, isRetryable = statusCode >= 500 || PASSING_STATUSES.includes(statusCode) } = error;
  return isRetryable || error.name === "TimeoutError" || OF_NETWORKS.test(String(error.code)) || error instanceof BrokenStream;
}

function isOfGateway(error: Error): boolean {
  return error.name.startsWith("Gateway") && "isRetryable" in error;
}

/** Returns the error, or a copy of its class if it has a request or a key. */
function storable(error: Error): Error {
  const ofSdk: ProviderError | undefined = causesOf(error).find((it) => isOfGateway(it) || AISDKError.isInstance(it));
  // Providers quote the key that they refuse.
  const message = ofSdk?.statusCode === 401 ? "the provider has refused the API key; check that key" : withoutKeys(error.message);
  if (!ofSdk && message === error.message) return error;
  const fields = ofSdk === error ? responseOf(ofSdk) : { ...error, cause: ofSdk && storable(ofSdk) };
  return Object.setPrototypeOf(Object.assign(new Error(message), fields, { name: error.name, message }), Object.getPrototypeOf(error) as object) as Error;
}

function responseOf(error: ProviderError): object {
  const { url, responseHeaders, statusCode, data } = error;
  return withoutKeys({
    ...fieldsOf(error),
    ...(statusCode === 401 && { responseBody: undefined, data: { error: { code: data?.error?.code } } }),
    url: url?.replace(/\?.*|(?<=\/\/)[^/]*@/g, ""),
    responseHeaders: responseHeaders && Object.fromEntries(Object.entries(responseHeaders).filter(([name]) => HEADERS.test(name))),
  });
}

function fieldsOf(error: object): object {
  return Object.fromEntries(FIELDS.map((it) => [it, (error as Record<string, unknown>)[it]]));
}

function withoutKeys<T>(value: T): T {
  return JSON.parse(JSON.stringify(value), (_, it: unknown) => (typeof it === "string" ? it.replace(CREDENTIAL, "[key]") : it)) as T;
}
