/** What the tests of undos, listeners and wide waits share. */

import { test } from "node:test";
import { kind, PermanentFailure, type RunningStep, type SagaContext } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Ledger } from "./ledger.js";

export const [order, part] = [kind("order", { exact: true, retries: 0 }), kind("part", { exact: true, retries: 0 })];

export function decline(): never {
  throw new PermanentFailure("declined");
}

/** Returns the option of an undo that logs its name. */
export function undone(task: SagaContext, log: unknown[], name: string) {
  return { undo: () => task.step(`undo-${name}`, () => void log.push(name)) };
}

export function book(task: SagaContext, log: unknown[], name: string, work: (step: RunningStep) => unknown = () => name) {
  return task.step(name, work, undone(task, log, name));
}

/** Declares a test that runs both ways, with a silent console. */
export function testInKit(name: string, body: (kit: WorkflowKit, log: unknown[]) => unknown): void {
  void test(name, (t) => {
    t.mock.method(console, "warn", () => undefined);
    return WorkflowKit.bothWays((kit) => body(kit, []));
  });
}

export function ledgerAt(level: number): Ledger {
  return Object.assign(new Ledger(), { level, seed: "seed" });
}
