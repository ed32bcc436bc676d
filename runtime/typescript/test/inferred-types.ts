/** Only compiled, never run: an inferred `task` is an ExactContext only if the type of its kind says that it is exact. */

import { z } from "zod";
import { type ExactContext, type ExactHandler, kind, type SagaContext, type Worker } from "../src/index.js";
import type { WorkflowKit } from "../src/testing/index.js";

export function register(worker: Worker, kit: WorkflowKit, isExact: boolean): void {
  const plain = kind<string, unknown>("plain", { retries: 1 });
  worker.handle(plain, (name, task) => [task.step("a", () => name)].push(task.signal<string>("b")));
  worker.handle("named", (_, task) => [task.step("a", () => {})].push(task.sleep("1s")));
  kit.worker.handle(kind("either", { exact: isExact }), async (_, task) => {
    let next = task.step("a", () => "");
    if (await next) next = task.signal<string>("b");
    return next;
  });
  /* eslint-disable @typescript-eslint/no-unsafe-argument -- `any` must not count as exact */
  worker.handle(JSON.parse(""), (_, task) => [task.step("a", () => "")].push(task.signal<string>("b")));
  worker.handle(kind("untyped", JSON.parse("")), (_, task) => [task.step("a", () => "")].push(task.signal<string>("b")));
  /* eslint-enable @typescript-eslint/no-unsafe-argument */

  worker.handle(kind<string, unknown>("exact", { exact: true }), (name, task) => task.untag(name));
  kit.worker.handle(kind("exact", { exact: true }), (_, task) => task.unwind());
  worker.handle(plain, (name, task: ExactContext) => task.cancelTask("a", name));
}

/** A test's own ExactContext needs no `dropUndos`. */
export function callWithOwnTask(worker: Worker, handler: ExactHandler, own: Omit<SagaContext, "dropUndos">): unknown {
  worker.handle(kind("exact", { exact: true }), handler);
  worker.handle(kind("exact", { exact: true }), (_, task) => task.dropUndos());
  return handler(1, own);
}

/** The presets take their types from their schemas. */
export function registerPresets(worker: Worker): void {
  worker.handle(kind.workflow("order", { payload: z.string() }), (name, task) => task.untag(name));
  worker.handle(kind.job("mail", { payload: z.string(), result: z.number() }), (to, job) => to.length + job.tryNumber);
}
