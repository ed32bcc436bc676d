import { type Duration, millis } from "../values/durations.js";
import { messageOf } from "../values/errors.js";

/** A request that was refused with an HTTP status, or that no peer has answered (status 0). */
export class MeshError extends Error {
  override name = "MeshError";

  /** @param code the kind of a refusal, like "no-room" */
  constructor(message: string, readonly status = 0, readonly code = "", options?: ErrorOptions) {
    super(message, options);
  }

  /** Whether the same request may succeed later. It may have taken effect, too. */
  get isPassing(): boolean {
    return ([0, 408, 429].includes(this.status) || this.status >= 500) && this.code !== "no-room";
  }
}

/**
 * Leaves open whether something has taken effect: a write whose answer is lost, or a step with `atMostOnce` that times out or loses its run.
 * Look for the effect before you try again.
 */
export class OutcomeUnknown extends MeshError {
  override name = "OutcomeUnknown";
}

/** A task, a child or a predecessor has ended without a result. */
export class NotCompleted extends Error {
  override name = "NotCompleted";
  /** The stack and the causes of the handler's last error, if a client has waited for the task. */
  declare readonly taskStack?: string;
  /** The id of the task that runs in place of a debounced or a singleton task. See `TaskContext.winner`. */
  declare readonly supersededBy?: string;
  /** The simple name of the error's class, if a task of an exact kind has failed. */
  declare readonly errorType?: string;
  /** The fields of that error, as plain JSON. */
  declare readonly errorFields?: Readonly<Record<string, unknown>>;
}

/** A request will never get a reply. `status` is that of its task, if that has ended. */
export class NoReply extends Error {
  override name = "NoReply";

  constructor(message: string, readonly status?: string) {
    super(message);
  }
}

/** A handler has refused a request. With `isSetAside`, the value has not fitted its schema. */
export class Rejected extends MeshError {
  override name = "Rejected";

  constructor(message: string, readonly reason: string, readonly isSetAside = false) {
    super(message, 422, "rejected");
  }
}

/** A failure that no retry can help, neither of the step nor of the task. */
export class PermanentFailure extends Error {
  override name = "PermanentFailure";
}

/** A failure of a step that says when to try again, as the header Retry-After does. It uses one of the step's retries. */
export class RetryAfter extends Error {
  override name = "RetryAfter";
  /** The pause before the next try, in place of the back-off. At most 365 days. */
  readonly afterMillis: number;

  constructor(message: string, after: Duration, options?: ErrorOptions) {
    super(message, options);
    this.afterMillis = millis(after);
    if (this.afterMillis > millis("365d")) throw new RangeError(`a retry is asked for after ${this.afterMillis} ms; choose at most 365 days`);
  }
}

/** This code cannot run the task. Other workers get the task, and no retry is used. */
export class WrongVersion extends Error {
  override name = "WrongVersion";
}

/** The task was cancelled, or has expired. Only calls inside `uncancellable` run after this error. */
export class Cancelled extends Error {
  override name = "Cancelled";
}

/** The handler has cancelled this step, and the step has ended without a result. No retry runs it again. */
export class StepStopped extends Error {
  override name = "StepStopped";
}

/** A wait or the try of a step has taken too long. */
export class TimedOut extends Error {
  override name = "TimedOut";
}

/** Also knows the copy of one that a step has thrown, which is a MeshError with that name. */
export function isOutcomeUnknown(error: unknown): boolean {
  return error instanceof OutcomeUnknown || (error instanceof MeshError && error.name === "OutcomeUnknown");
}

export function describe(error: unknown): string {
  if (!(error instanceof Error)) return messageOf(error);
  return `${error.name === "Error" ? error.constructor.name : error.name}: ${messageOf(error)}`;
}

/** Returns an error with its causes, and with the members of an AggregateError. */
export function withCauses(error: unknown): unknown[] {
  const found = new Set([error]);
  for (const it of found) {
    if (found.size > 1000) break;
    if (it instanceof Error && it.cause !== undefined) found.add(it.cause);
    if (it instanceof AggregateError && Array.isArray(it.errors)) for (const member of it.errors) found.add(member);
  }
  return [...found];
}
