/** Accepts submitted tasks, also under the ids of ended ones. */

import { isDeepStrictEqual } from "node:util";
import type { Ledger } from "./ledger.js";
import { replace } from "./next-tasks.js";
import type { Fields, TaskRecord } from "./record.js";
import { check, checkName, Refusal } from "./refusals.js";

const NOT_COMPARED = { notBefore: "", deadline: "", taskHeaders: "", traceparent: "", tracestate: "" };

const differ = (one: Fields, other: Fields): boolean => !isDeepStrictEqual({ ...one, ...NOT_COMPARED }, { ...other, ...NOT_COMPARED });

export function submit(ledger: Ledger, task: TaskRecord): void {
  const known = ledger.tasks.get(task.id) ?? ledger.accept(task);
  if (differ(known.fields, task.fields)) throw new Refusal(`task '${task.id}' exists with other content; choose another id`);
}

export function startAgain(ledger: Ledger, task: TaskRecord, request: string): void {
  checkName("the request id", request);
  check(task.fields.serialMode === undefined, "keyMode", task.fields.serialMode, "none to a task with 'again'");
  const old = ledger.tasks.get(task.id);
  const asked = old?.startRequests.get(request);
  if (asked && differ(asked, task.fields)) {
    throw new Refusal(`the request '${request}' has asked for another task '${task.id}' before; choose another request id`);
  }
  if (asked) return;
  if (old?.end) takeId(ledger, old, task);
  else submit(ledger, task);
  ledger.find(task.id).startRequests.set(request, task.fields);
}

function takeId(ledger: Ledger, old: TaskRecord, fresh: TaskRecord): void {
  const why = obstacle(ledger, old, fresh.kind);
  if (why) throw new Refusal(`task '${old.id}' ${why}`);
  const earlier = replace(ledger, old, fresh);
  [earlier.stream.events, fresh.stream.events] = [old.stream.events, []];
  if (earlier.end === "failed") earlier.end = "cancelled"; // nothing may retry it
}

function obstacle(ledger: Ledger, old: TaskRecord, kind: string): string | undefined {
  if (old.kind !== kind) return `is of the kind '${old.kind}', not '${kind}'; choose another id`;
  if (old.isStuck) return "is stuck; retry or terminate it first";
  if (old.key && ledger.queueOf(old.key).includes(old)) return "blocks its key; retry or skip it first";
  if (old.cleanup?.awaitsOperator) return "has a failed clean-up; retry that first";
  if (old.awaitsOperator && old.parent && !old.parent.isClosed) return `is a failed child of task '${old.parent.id}', which may still need it; choose another id`;
  return undefined;
}
