/** The kit's bounds on the entries of a handler. */

import { CANCEL, HEARD, isAnyOf, isCounted, REJECTED, REPLY, signalEntry, STEP, TAKEN, UNWIND } from "../replay/host/entries.js";
import { type Data, sizeOf } from "../values/data.js";
import type { TaskRecord } from "./record.js";
import { Refusal } from "./refusals.js";

const MAX_ENTRIES = 25_000;
const MAX_HISTORY_BYTES = 4 << 20;
const REFERENCE_BYTES = 90;
/** A name is that of a request if one of its first signals has an answer. */
const FIRST_SIGNALS = Array.from({ length: 100 }, (_, index) => index + 1);

/** Returns the error of a task whose history is full. The marks of signals fail no exact task. */
export function whyFull(task: TaskRecord, countsMarks = !task.hasExactMark): string | undefined {
  const own = [...task.history].filter(([name]) => isCounted(name) && (countsMarks || !isAnyOf(name, TAKEN, HEARD, REPLY, REJECTED)));
  const bytes = own.reduce((sum, [name, value]) => sum + name.length + leastSizeOf(name, value), 0);
  if (own.length <= MAX_ENTRIES && bytes <= MAX_HISTORY_BYTES) return undefined;
  return `its history is full, with ${own.length} entries and ${bytes} bytes; continue as new in time`;
}

/** Refuses a request to an exact task whose history is full with its marks, unless that task is ending. */
export function checkRoom(task: TaskRecord, name: string): void {
  const { history } = task;
  if (!task.hasExactMark || history.has(CANCEL.entry) || history.has(UNWIND.entry)) return;
  const isAsked = FIRST_SIGNALS.some((number) => [REPLY, REJECTED].some((it) => history.has(it.of(signalEntry(name, number)))));
  if (isAsked && whyFull(task, true)) {
    throw new Refusal(`task '${task.id}' has no room for the request '${name}'; read its published state, or let it continue as new`, 400, "invalid");
  }
}

/** The mesh replaces the result of a step with a reference when the history has no room for it. */
function leastSizeOf(entry: string, value: Data): number {
  return STEP.has(entry) ? Math.min(sizeOf(value), REFERENCE_BYTES) : sizeOf(value);
}
