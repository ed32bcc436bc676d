/** The public names of workflows. The engine begins in replay/execution.ts. */

export type { Duration } from "../values/durations.js";
export { InvalidValue } from "../values/errors.js";
export { ExactNumber } from "../values/json.js";
export { bytes, type Schema } from "../values/schema.js";
export { Cancelled, MeshError, NoReply, NotCompleted, OutcomeUnknown, PermanentFailure, Rejected, RetryAfter, StepStopped, TimedOut, WrongVersion } from "./errors.js";
export type { TaskHeaders } from "./headers.js";
export type { Interceptor, OutgoingSignal, RunningTask, RunOutcome, StartChanges, StartingTask } from "./interceptors.js";
export type { Job, JobHandler } from "./job.js";
export { type Backoff, type ExactKind, type JobKind, kind, type Kind, type KindOptions, signal, type Signal } from "./kinds.js";
export type { Limit, TaskOptions } from "./options.js";
export type * from "./task.js";
