/** The kit's rules for keys that need no change of a task. They follow KeyStates and Deadlocks in dev.mesh.protocols.tasks.workflows. */

import { Buffer } from "node:buffer";
import { CANCEL, CANCELLED, CHILD, KEY_STATE, START, STATE_COUNTS } from "../replay/host/entries.js";
import { readChildStart } from "../replay/host/entry-values.js";
import { bytesOf, type Data, textOf } from "../values/data.js";
import type { TaskRecord } from "./record.js";

export const WINNER_KIND = "mesh.winner";

/** The parts of a ledger that these rules read. */
interface Tasks {
  readonly tasks: ReadonlyMap<string, TaskRecord>;
  queueOf(key: string): readonly TaskRecord[];
}

/** Returns whether the state that a task has sent is stored. That of a clean-up must match the effects. */
export function stateCounts({ history, hasInheritedKey, keyedResults, stopped }: TaskRecord, present: Data = ""): boolean {
  if (!history.has(CANCEL.entry)) return true;
  // The parent hears only of the cancel, and may compensate.
  if (history.get(STATE_COUNTS.entry)?.length && stopped?.parent) return false;
  const isWanted = history.has(CANCELLED.entry) ? history.has(STATE_COUNTS.entry) : hasInheritedKey || keyedResults.size > 0;
  return isWanted && Buffer.compare(bytesOf(history.get(KEY_STATE.entry) ?? ""), bytesOf(present)) === 0;
}

/** Returns the key of a task, or of the nearest ancestor that cannot end before it. */
export function keyHeldFor(task: TaskRecord | undefined): string | undefined {
  return task && !task.end ? (task.key ?? keyHeldFor(task.isAttached ? task.parent : undefined)) : undefined;
}

/** A detached child may well run after its parent, if a timer or a signal can end the wait. */
export function awaitedChildren({ tasks }: Tasks, parent: TaskRecord): TaskRecord[] {
  const awaited = parent.isWaiting() ? parent.awaited : [];
  const needsChild = parent.knownEvents === undefined && awaited.every((it) => CHILD.has(it));
  return awaited
    .flatMap((it) => (CHILD.has(it) && tasks.get(readChildStart(parent.text(START.of(it))).id)) || [])
    .filter((it) => needsChild || it.isAttached);
}

/** Returns the task that runs in the end in place of the one that a task of the winners' kind names. */
export function winnerFor({ tasks }: Tasks, follower: TaskRecord): TaskRecord | undefined {
  let task = tasks.get(String(JSON.parse(textOf(follower.payload) || "null")));
  while (task?.supersededBy) task = tasks.get(task.supersededBy);
  return task;
}

function headBefore(ledger: Tasks, task: TaskRecord): TaskRecord | undefined {
  const queue = task.key ? ledger.queueOf(task.key) : [];
  return queue.indexOf(task) > 0 ? queue[0] : undefined;
}

/** Returns the task that must fail to end a deadlock through this task, and why. */
export function findDeadlock(ledger: Tasks, start: TaskRecord): [victim: TaskRecord, why: string] | undefined {
  const seen = new Set<TaskRecord>();
  const cycleFrom = (task: TaskRecord | undefined): TaskRecord[] | undefined => {
    if (!task || task.end || seen.has(task)) return task === start && seen.size > 0 ? [] : undefined;
    seen.add(task);
    const head = headBefore(ledger, task);
    for (const next of head ? [head] : task.kind === WINNER_KIND ? [winnerFor(ledger, task)] : awaitedChildren(ledger, task)) {
      const queued = cycleFrom(next);
      if (queued) return head ? [task, ...queued] : queued;
    }
  };
  const cycle = cycleFrom(start) ?? [];
  // A compensation is detached, and worth more than the call that it undoes.
  const rank = (it: TaskRecord): string => `${Number(it.isAttached) + Number(!!it.parent)} ${it.key}~`;
  const victim = cycle.toSorted((a, b) => (rank(a) < rank(b) ? 1 : -1))[0];
  if (!victim) return undefined;
  const keys = cycle.map((it) => it.key).sort().join("', '");
  const why = cycle.length === 1
    ? "which one of its ancestors holds while it waits for this task, which is a deadlock; do not wait for this task, or leave the key out"
    : `and the tasks that hold '${keys}' wait for each other, which is a deadlock; call these keys from a task without a key`;
  return [victim, `it did not run: it needs the key '${victim.key}', ${why}`];
}

/** Returns the id that the mesh gives to a task: KEY~ID if the task has a key. */
export function idWithKey(key: string | undefined, id: string): string {
  return key === undefined || id.startsWith(`${key}~`) ? id : `${key}~${id}`;
}
