/** Starts a task with signals, under an id that an ended task has. */

import type { Ledger } from "./ledger.js";
import { partOf, TaskRecord } from "./record.js";

/** Adds a task in the place of an ended one, which hands its signals' ids, its replies and its stream on. */
export function replace(ledger: Ledger, ended: TaskRecord, fresh: TaskRecord): void {
  const earlier = `${ended.id.slice(0, 200)}:earlier.${ledger.tasks.size}`;
  for (const suffix of ["", ":cleanup"]) {
    const old = ledger.tasks.get(ended.id + suffix);
    if (!old?.end) continue;
    const kept = new TaskRecord({ ...old.fields, id: earlier + suffix }, ledger.now);
    ledger.tasks.delete(old.id);
    ledger.tasks.set(kept.id, Object.assign(kept, { ...old, id: kept.id, fields: kept.fields, stream: kept.stream }));
  }
  [fresh.signals, fresh.replies, fresh.stream.events] = [(ended.cleanup ?? ended).signals, ended.replies, ended.stream.events];
  ledger.accept(fresh);
}

/** Starts the next task with the signals of signalOrStart that a completed task has left. */
export function passSignalsOn(ledger: Ledger, task: TaskRecord): void {
  const starting = [...task.senders].filter(([, sender]) => task.starting.has(sender));
  const isTaken = (entry: string) => task.history.has(`taken:${entry}`);
  // A chain of tasks ends with the first one that takes none of its first signals.
  const hasAdvanced = starting.some(([entry, sender]) => task.firstSignals.has(sender) && isTaken(entry));
  const left = starting.filter(([entry, sender]) => !isTaken(entry) && (hasAdvanced || !task.firstSignals.has(sender)));
  if (!task.nextFields || left.length === 0) return;
  const fresh = new TaskRecord(task.nextFields, ledger.now);
  replace(ledger, task, fresh);
  for (const [entry, sender] of left) {
    fresh.addSignal(partOf(entry), task.history.get(entry)!, sender);
    fresh.markStarting(sender, task.nextFields, true);
  }
}
