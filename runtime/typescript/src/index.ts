/** Begin with `kind.workflow` or `kind.job`, `Client` and `Worker`. A handler gets a `Task` or a `Job`. */

export type { Abortable } from "./client/arguments.js";
export { Client, type KeyFilter, type StartOptions, type TaskFilter } from "./client/client.js";
export type { ClientOptions } from "./client/connect.js";
export type { SignalOptions, TaskHandle } from "./client/handle.js";
export type { Lock, LockOptions } from "./client/lock.js";
export type { Change, Entry, Memory, ReadOptions, Transaction, WriteOptions } from "./client/memory.js";
export type { Pass, PassOptions, SignalPassOptions } from "./client/passes.js";
export type { Repair, RepairPlan } from "./client/repairs.js";
export type { ScheduleOptions, Schedules } from "./client/schedules.js";
export { type StreamEvent, withdraws } from "./client/streams.js";
export type * from "./client/views.js";
export type { LogFields } from "./http/api.js";
export { refuseInTask } from "./replay/host/scope.js";
export { Worker, type WorkerOptions } from "./worker/worker.js";
export * from "./workflow/index.js";
