/** The kit's rules for the answers to signals, and for the signals that stay unread. */

import { ASIDE, kindOfEntry, partOf, REPLY } from "../replay/host/entries.js";
import { type Data, textOf } from "../values/data.js";
import type { TaskRecord } from "./record.js";
import { NotModelled, Refusal, Rejection } from "./refusals.js";

const MAX_LISTED = 20;

/** Stores `reply:X`, `rejected:X` or `aside:X`, and keeps the answer for the sender of X. */
export function storeAnswer(task: TaskRecord, name: string, value: Data): void {
  const kind = kindOfEntry(name)!;
  const sender = task.senders.get(kind.subject(name));
  task.store(name, kind === ASIDE ? value : "");
  if (sender) task.replies.set(sender, kind === REPLY ? value : new Rejection(task.id, partOf(name, 2), textOf(value), kind === ASIDE));
}

/** Returns the senders of the unread signals by their entries, oldest first. */
function unreadIn(task: TaskRecord): Map<string, string> {
  return new Map([...task.keptAside, ...[...task.senders].filter(([entry]) => !task.hasTaken(entry))]);
}

/** Returns the fields that unread signals add to the view of a task. */
export function unreadView(task: TaskRecord): object {
  const unread = [...unreadIn(task)].map(([entry, sender]) => {
    const [{ name, id, at }, reply] = [task.signals.get(sender)!, task.replies.get(sender)];
    return { name, entry, id, time: new Date(at).toISOString(), reason: reply instanceof Rejection ? reply.reason : undefined };
  });
  if (unread.length === 0) return {};
  const warnings = [...task.warnings, `the task has completed with ${unread.length} unread signals; see its field 'unread'`];
  return { unread: unread.slice(0, MAX_LISTED), unreadCount: unread.length, ...(task.hasExactMark && task.end === "completed" && { warnings }) };
}

/** Queues a signal that was set aside again. Any other unread signal only wakes its task. */
export function redeliver(task: TaskRecord, entry = ""): void {
  if (task.end && task.id.includes(":earlier.")) throw new NotModelled("the delivery of an earlier task's signal");
  const sender = unreadIn(task).get(entry);
  if (!sender || task.isClosed) {
    throw new Refusal(`task '${task.id}' has ended, or has no unread signal '${entry}'; name an entry of 'unread'`);
  }
  if (task.token) throw new Refusal(`task '${task.id}' cannot deliver '${entry}' again while it is running; try again when it waits`);
  if (task.replies.delete(sender)) {
    task.keptAside.delete(entry);
    task.senders.delete(entry);
    task.addSignal(task.signals.get(sender)!);
  }
  task.awaited = [];
}
