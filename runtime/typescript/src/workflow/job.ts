import type { RunningStep, TaskContext } from "./task.js";

/**
 * One try of a job, as its handler sees it.
 *
 * ```ts
 * const mail = kind.job<Mail, void>("mail", { retries: 3 });
 * worker.handle(mail, (letter, job) => send(letter, job.idempotencyKey, job.signal));
 * ```
 *
 * The whole handler is the work of one step. So it may await any promise, and has no steps or waits of its own.
 */
export interface Job
  extends Pick<TaskContext, "id" | "kind" | "token" | "key" | "tenant" | "traceparent" | "tags" | "headers" | "progress" | "warn">,
    Pick<RunningStep, "idempotencyKey" | "tryNumber" | "signal" | "checkpoint" | "emit"> {}

export type JobHandler<P = unknown, R = unknown> = (payload: P, job: Job) => R | PromiseLike<R>;
