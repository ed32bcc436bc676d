/** The kit's rules for exact tasks, which stay open until their work is undone. See "Endings" in docs/internals/histories.md. */

import type { Repair, RepairPlan } from "../client/repairs.js";
import {
  ANNOUNCED, CANCEL, CHILD, FAILED, NEXT_KEY_STATE, partOf, RETRY, SEND, STANDS, START, STEP, STOP, SUPPLIED, TERMINATED, UNDONE, UNKNOWN, UNSEEN, UNWIND,
} from "../replay/host/entries.js";
import { readAnnouncement } from "../replay/host/entry-values.js";
import { type Data, dataOf } from "../values/data.js";
import { redeliver } from "./mailbox.js";
import type { TaskRecord } from "./record.js";
import { check, NotModelled, Refusal } from "./refusals.js";

/** The parts of a ledger that these rules use. */
interface Tasks {
  readonly now: number;
  readonly states: Map<string, Data>;
  reopen(task: TaskRecord): void;
  stopChild(child: TaskRecord): void;
  endStopped(task: TaskRecord, status: "cancelled"): void;
}

/** Stores `cancel:`, unless the ending has begun. A stuck task goes on only after its own cancel. */
export function cancelExact(ledger: Tasks, task: TaskRecord, status: "cancelled" | "expired", isOwn: boolean): void {
  if (task.isClosed || task.history.has(UNWIND.entry)) return;
  if (task.end && isOwn) ledger.reopen(task);
  if (task.history.has(CANCEL.entry)) return;
  task.append(CANCEL.entry, task.id);
  [task.stopsAs, task.awaited, task.notBefore, task.hasUnseenCancel] = [status, [], ledger.now, task.token > 0];
  cancelChildren(ledger, task);
}

export function cancelChildren(ledger: Tasks, parent: TaskRecord): void {
  for (const child of parent.children) if (child.isAttached) ledger.stopChild(child);
}

/** Does what a new entry asks for besides being stored. Returns the value for the history. */
export function applyEntry(ledger: Tasks, task: TaskRecord, name: string, value: Data): Data {
  if (name === NEXT_KEY_STATE.entry && task.key) ledger.states.set(task.key, value);
  if (task.history.has(name)) return value;
  if (UNWIND.has(name)) cancelChildren(ledger, task);
  const child = (STOP.wraps(name, CHILD) || SEND.wraps(name, CHILD)) && task.children.findLast((it) => it.entry === CHILD.of(partOf(name, 2)));
  if (!child) return value;
  if (STOP.has(name)) ledger.stopChild(child);
  else if (!child.isClosed) child.addSignal({ name: partOf(name, 3), id: name, value, headers: task.fields.taskHeaders, at: ledger.now });
  else task.warn(`the signal '${partOf(name, 3)}' has not reached task '${child.id}', which has ended`);
  return "";
}

export function checkRetry(task: TaskRecord): void {
  const { id, parent, entry } = task;
  if (task.isUnwound) throw new Refusal(`task '${id}' has undone its work, so it cannot go on; submit a new task`);
  if (task.isStuck || !task.isAttached || !parent?.hasExactMark) return;
  if (parent.history.has(FAILED.of(entry)) || parent.history.has(UNWIND.entry) || parent.history.has(CANCEL.entry) || parent.isClosed) {
    throw new Refusal(`task '${parent.id}' has gone on from the failure of its child '${id}'; submit a new task`);
  }
}

export function repair(ledger: Tasks, task: TaskRecord, asked: Repair & { readonly preview?: boolean }): RepairPlan {
  const plan = { task: task.id, again: [], cancels: [], unlisted: 0, stopsRun: task.token > 0, check: "", done: true };
  if (asked.preview) throw new NotModelled("the plan of a repair");
  if (asked.action === "redeliver") {
    redeliver(task, asked.entry);
    return plan;
  }
  if (asked.action !== "terminate" && asked.action !== "supply") throw new NotModelled(`the repair '${asked.action}'`);
  if (task.end && !task.isStuck) throw new Refusal(`task '${task.id}' has ended as ${task.shownEnd}; name an open or a stuck task`);
  if (asked.action === "terminate") return { ...plan, skips: terminate(ledger, task, "") };
  supply(ledger, task, asked);
  return plan;
}

/** Returns the calls whose undos never run. */
function terminate(ledger: Tasks, task: TaskRecord, prefix: string): string[] {
  const announced = [...task.history.keys()].filter((it) => ANNOUNCED.has(it) && readAnnouncement(task.text(it)).hasUndo);
  const skipped = announced.map((it) => ANNOUNCED.subject(it)).filter((it) => ![UNDONE, STANDS].some((kind) => task.history.has(kind.of(it))) && (!CHILD.has(it) || task.history.has(it)));
  task.append(TERMINATED.entry, skipped.join(" "));
  ledger.endStopped(task, "cancelled");
  const below = task.children.filter((it) => it.isAttached && (!it.end || it.isStuck)).flatMap((it) => terminate(ledger, it, `${it.id}/`));
  return [...skipped.map((it) => prefix + it), ...below];
}

function supply(ledger: Tasks, task: TaskRecord, asked: Repair): void {
  const { history } = task;
  if (task.token) throw new Refusal(`task '${task.id}' runs now; supply the outcome when it waits or is stuck`);
  const { entry: given = "", failure } = asked;
  const entry = history.has(UNKNOWN.of(CHILD.of(given))) ? CHILD.of(given) : given;
  const traces = [ANNOUNCED.of(entry), UNSEEN.numbered(entry, 1), START.of(RETRY.numbered(entry, 1))];
  const hasBegun = !STEP.has(entry) ? history.has(UNKNOWN.of(entry)) : traces.some((it) => history.has(it)) || task.note.awaited.includes(entry);
  if (!hasBegun || history.has(entry) || history.has(SUPPLIED.of(entry))) {
    throw new Refusal(`task '${task.id}' lacks no outcome of '${given}'; name a begun step without a result, or a terminated child`);
  }
  check(("result" in asked || "resultBase64" in asked) !== Boolean(failure), "the failure", failure, "either a result or the message of a failure");
  if (!failure) task.append(entry, dataOf(asked, "result"));
  task.append(SUPPLIED.of(entry), failure);
  task.awaited = [];
  if (task.end) ledger.reopen(task);
}
