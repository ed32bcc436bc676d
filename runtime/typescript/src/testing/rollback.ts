/** The kit's rule for a task that waits for a fix after a wrong version. See docs/internals/histories.md. */

import {
  ANNOUNCED, CANCELLED, FAILED, isAnyOf, isByHandler, mustBeMet, NOTE, partOf, RETRY, START, STEP, STOP, SUPPLIED, UNSEEN, VERSION,
} from "../replay/host/entries.js";
import { readWaitNote } from "../replay/host/entry-values.js";
import type { TaskRecord } from "./record.js";

/** Removes the traces of steps that have only failed, the versions in front of them, and a cancel at them. */
export function rollBack(task: TaskRecord): void {
  const { history } = task;
  if (!task.hasExactMark) return;
  const { working, awaited } = readWaitNote(task.text(NOTE.entry));
  const traces = [...history.keys()].filter((it) => isAnyOf(START.subject(it), RETRY, UNSEEN));
  const stepOf = (trace: string) => partOf(START.subject(trace));
  const isLive = new Map<string, boolean>();
  for (const it of traces) {
    if (UNSEEN.has(it)) isLive.set(stepOf(it), task.text(it) !== "");
    else if (!history.has(START.subject(it))) isLive.set(stepOf(it), true);
  }
  const hasOnlyFailed = (step: string) =>
    !isLive.get(step) && !working.includes(step) && ![STEP, FAILED, ANNOUNCED, STOP, SUPPLIED].some((it) => history.has(it.of(step)));

  for (const it of traces) if (hasOnlyFailed(stepOf(it))) history.delete(it);
  const steps = awaited.filter((it) => STEP.has(it));
  if (working.length > 0 || (awaited.length > 0 && !(steps.length > 0 && steps.every(hasOnlyFailed)))) return;
  history.set(NOTE.entry, "");
  const acts = [...history.keys()].filter((it) => isByHandler(it) && mustBeMet(it));
  const isCancelAtFailedStep = (entry: string) => entry === CANCELLED.entry && STEP.has(task.text(entry)) && hasOnlyFailed(task.text(entry));
  while (VERSION.has(acts.at(-1) ?? "") || isCancelAtFailedStep(acts.at(-1) ?? "")) history.delete(acts.pop()!);
}
