/** Starts a task with signals, under an id that an ended task has. */

import { ASIDE } from "../replay/host/entries.js";
import { TaskRecord } from "./record.js";

/** The parts of a ledger that these rules use. */
interface Tasks {
  readonly now: number;
  readonly tasks: Map<string, TaskRecord>;
  isAs04(task: TaskRecord): boolean;
  accept(task: TaskRecord): TaskRecord;
}

/** Adds a task in the place of an ended one, which hands its signals' ids, its replies and its stream on. Returns that one under its new id. */
export function replace(ledger: Tasks, ended: TaskRecord, fresh: TaskRecord): TaskRecord {
  const earlier = `${ended.id.slice(0, 200)}:earlier.${ledger.tasks.size}`;
  for (const suffix of ["", ":cleanup"]) {
    const old = ledger.tasks.get(ended.id + suffix);
    if (!old?.end) continue;
    const kept = new TaskRecord({ ...old.fields, id: earlier + suffix }, ledger.now);
    ledger.tasks.delete(old.id);
    ledger.tasks.set(kept.id, Object.assign(kept, { ...old, id: kept.id, fields: kept.fields, stream: kept.stream }));
  }
  const last = ended.cleanup ?? ended;
  const unused = unusedSignals(last);
  fresh.signals = new Map([...last.signals].filter(([sender]) => ledger.isAs04(ended) || !unused.has(sender)));
  [fresh.replies, fresh.stream.events] = [ended.replies, ended.stream.events];
  fresh.startRequests = ended.startRequests;
  ledger.accept(fresh);
  return ledger.tasks.get(earlier)!;
}

/** Returns the entries of the signals without an effect, by sender. A task that takes none of its first ones uses up the oldest. */
export function unusedSignals(task: TaskRecord): Map<string, string> {
  const isUsed = (entry: string) => task.hasTaken(entry) || task.history.has(ASIDE.of(entry));
  const first = [...task.senders].filter(([, sender]) => task.firstSignals.has(sender)).map(([entry]) => entry);
  const spent = first.some(isUsed) ? undefined : first[0];
  return new Map([...task.senders].filter(([entry]) => !isUsed(entry) && entry !== spent).map(([entry, sender]) => [sender, entry]));
}

/** Starts the next task with the signals of signalOrStart that a completed task has left. */
export function passSignalsOn(ledger: Tasks, task: TaskRecord): void {
  const left = [...unusedSignals(task)].filter(([sender]) => task.starting.has(sender));
  if (!task.nextFields || left.length === 0) return;
  const fields = task.hasExactMark ? { ...task.nextFields, taskHeaders: task.signals.get(left[0]![0])?.headers } : task.nextFields;
  const wanted = new TaskRecord(fields, ledger.now);
  const fresh = wanted.deadline > ledger.now ? wanted : new TaskRecord({ ...fields, deadline: undefined }, ledger.now);
  replace(ledger, task, fresh);
  for (const [sender, entry] of left) {
    task.senders.delete(entry);
    fresh.addSignal(task.signals.get(sender)!);
    fresh.markStarting(sender, task.nextFields, true);
  }
}
