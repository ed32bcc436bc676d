/** The kit's rules for exact tasks, which stay open until their work is undone. See "Endings" in docs/internals/histories.md. */

import type { Repair, RepairPlan } from "../client/repairs.js";
import {
  ANNOUNCED, CANCEL, CHILD, FAILED, isAnyOf, NEXT_KEY_STATE, NOTE, partOf, RETRY, SEND, STANDS, START, STEP, STOP, SUPPLIED, TERMINATED, UNDONE, UNKNOWN, UNSEEN, UNWIND,
} from "../replay/host/entries.js";
import { readAnnouncement } from "../replay/host/entry-values.js";
import { type Data, dataOf } from "../values/data.js";
import { redeliver } from "./mailbox.js";
import type { TaskRecord } from "./record.js";
import { check, NotModelled, Refusal } from "./refusals.js";

const MAX_NAMED_CHILDREN = 10;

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
  const spared = STANDS.has(name) && task.children.find((it) => it.isSpared && STANDS.of(it.entry) === name);
  if (spared) {
    task.store(name, value);
    ledger.stopChild(spared);
  }
  const child = (STOP.wraps(name, CHILD) || SEND.wraps(name, CHILD)) && task.children.findLast((it) => it.entry === CHILD.of(partOf(name, 2)));
  if (!child) return value;
  if (STOP.has(name)) ledger.stopChild(child);
  else if (!child.isClosed) child.addSignal({ name: partOf(name, 3), id: name, value, headers: task.fields.taskHeaders, at: ledger.now });
  else task.warn(`the signal '${partOf(name, 3)}' has not reached task '${child.id}', which has ended`);
  return "";
}

/** Returns whether a child goes on although its parent cancels it. A job cannot undo itself. */
export function spares({ attempt, entry, parent }: TaskRecord): boolean {
  return attempt > 0 && !parent?.history.has(STANDS.of(entry)) && readAnnouncement(parent?.text(ANNOUNCED.of(entry)) ?? "").isJob === true;
}

/** Returns whether a child with an undo works, although its history shows nothing of that. */
export function mayActUnseen({ entry, hasBegun, parent, token }: TaskRecord): boolean {
  return token > 0 && !hasBegun && readAnnouncement(parent?.text(ANNOUNCED.of(entry)) ?? "").hasUndo;
}

/** Returns the reason why a failed task cannot go on, if there is one. */
export function whyNoRetry(task: TaskRecord): string | undefined {
  const { id, parent, entry } = task;
  if (task.isUnwound) return `task '${id}' has undone its work, so it cannot go on; submit a new task`;
  if (task.isStuck || !task.isAttached || !parent?.hasExactMark) return undefined;
  const hasGoneOn = parent.history.has(FAILED.of(entry)) || parent.history.has(UNWIND.entry) || parent.history.has(CANCEL.entry) || parent.isClosed;
  return hasGoneOn ? `task '${parent.id}' has gone on from the failure of its child '${id}'; submit a new task` : undefined;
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
  if (asked.action === "terminate") return { ...plan, ...terminate(ledger, task) };
  supply(ledger, task, asked);
  return plan;
}

function terminate(ledger: Tasks, root: TaskRecord): Pick<RepairPlan, "skips" | "warnings"> {
  const [skips, survivors]: [string[], TaskRecord[]] = [[], []];
  const end = (task: TaskRecord): void => {
    const announced = [...task.history.keys()].filter((it) => ANNOUNCED.has(it) && readAnnouncement(task.text(it)).hasUndo);
    const open = announced.map((it) => ANNOUNCED.subject(it)).filter((it) => !task.history.has(UNDONE.of(it)) && !task.history.has(STANDS.of(it)));
    const skipped = open.filter((it) => !CHILD.has(it) || task.history.has(it));
    skips.push(...skipped.map((it) => (task === root ? it : `${task.id}/${it}`)));
    survivors.push(...survivorsOf(task, open, skipped));
    task.append(TERMINATED.entry, skipped.join(" "));
    ledger.endStopped(task, "cancelled");
    for (const it of task.children) if (it.isAttached && (!it.end || it.isStuck)) end(it);
  };
  end(root);
  const warnings = survivors.slice(0, MAX_NAMED_CHILDREN).map(({ id }) =>
    `the termination does not stop the child '${id}', which may do or undo work that is listed as not undone; look at its outcome before you undo that work by hand`);
  for (const it of warnings) root.warn(it);
  return { skips, ...(warnings.length > 0 && { warnings }) };
}

/** Returns the children that outlive a termination, and that have an open undo or belong to the running one. */
function survivorsOf({ children, history }: TaskRecord, open: readonly string[], skipped: readonly string[]): TaskRecord[] {
  const names = [...history.keys()];
  const unwound = new Set(names.slice(0, names.findLastIndex((it) => UNWIND.has(it)) + 1));
  const ofUndo = skipped.some((it) => unwound.has(ANNOUNCED.of(it))) ? names.slice(names.findLastIndex((it) => isAnyOf(it, UNWIND, UNDONE))) : [];
  return children.filter((it) => !it.isAttached && (ofUndo.includes(START.of(it.entry)) || (open.includes(it.entry) && (!it.end || it.isStuck))));
}

function supply(ledger: Tasks, task: TaskRecord, asked: Repair): void {
  const { history } = task;
  if (task.token) throw new Refusal(`task '${task.id}' runs now; supply the outcome when it waits or is stuck`);
  const { entry: given = "", failure } = asked;
  const entry = history.has(UNKNOWN.of(CHILD.of(given))) ? CHILD.of(given) : given;
  const traces = [ANNOUNCED.of(entry), UNSEEN.numbered(entry, 1), START.of(RETRY.numbered(entry, 1))];
  const hasBegun = !STEP.has(entry) ? history.has(UNKNOWN.of(entry)) : traces.some((it) => history.has(it)) || task.note.awaited.includes(entry);
  const isBare = given === "" && task.text(NOTE.entry) === ""; // acts as a retry, on which a test of release 0.6 may rely
  if (!(hasBegun || isBare) || history.has(entry) || history.has(SUPPLIED.of(entry))) {
    throw new Refusal(`task '${task.id}' lacks no outcome of '${given}'; name a begun step without a result, or a terminated child`);
  }
  check(("result" in asked || "resultBase64" in asked) !== Boolean(failure), "the failure", failure, "either a result or the message of a failure");
  if (!failure && !isBare) task.append(entry, dataOf(asked, "result"));
  task.append(SUPPLIED.of(entry), failure);
  task.awaited = [];
  if (task.end) ledger.reopen(task);
}
