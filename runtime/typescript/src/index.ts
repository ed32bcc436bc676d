/**
 * Begin with `kind.workflow` or `kind.job`, `Client` and `Worker`. A handler gets a `SagaContext` or a `Job`.
 *
 * ```ts
 * import { Client, kind, Worker } from "mesh-coordinator";
 *
 * const order = kind.workflow<number, string>("order");
 * const charge = async (cents: number, key: string) => `paid ${cents} cents`; // stands for a bank, which drops a repeated key
 *
 * const client = new Client();
 * const worker = new Worker(client).handle(order, (cents, task) => task.step("charge", (step) => charge(cents, step.idempotencyKey)));
 *
 * worker.start(); // a service awaits worker.run()
 * console.log(await client.run(order, 1200)); // paid 1200 cents
 * await worker.stop();
 * ```
 */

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
