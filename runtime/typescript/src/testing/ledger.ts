/** The rules of a ledger, in memory. They follow the Java packages in dev.mesh.protocols.tasks. Those for the end of an exact task are in endings.ts. */

import { createHash } from "node:crypto";
import {
  ASIDE, CANCEL, CANCELLED, CAUSE, CHECKPOINTS, CHUNK, DECIDED, ENDED, type EntryKind, FAILED, FIX, isAnyOf, KEY_STATE, LAST_ATTEMPT, LAST_FAILURE, LATE,
  NEXT_KEY_STATE, partOf, REFUSED, REJECTED, REPLY, RETRIED, RETRY, SETTLED, START, STATE, STATE_COUNTS, STEP, TAG, TERMINATED, TIMER, TRY, UNCANCELLABLE,
  UNDO, UNKNOWN, UNTAG, UNWIND, WINNER, WORKING,
} from "../replay/host/entries.js";
import { readChildStart, readLastFailure, writeChildStart, writeFixMark } from "../replay/host/entry-values.js";
import type { End, StepRequest } from "../replay/host/run.js";
import { type Data, dataOf, textOf } from "../values/data.js";
import { millis } from "../values/durations.js";
import type { Kind } from "../workflow/kinds.js";
import { applyEntry, cancelExact, mayActUnseen, spares, whyNoRetry } from "./endings.js";
import { awaitedChildren, findDeadlock, idWithKey, keyHeldFor, stateCounts, WINNER_KIND, winnerFor } from "./keys.js";
import { storeAnswer } from "./mailbox.js";
import { passSignalsOn } from "./next-tasks.js";
import { type Ended, type Fields, MONTH_MILLIS, TaskRecord } from "./record.js";
import { check, checkName, NotModelled, Refusal } from "./refusals.js";
import { rollBack } from "./rollback.js";
import { whyFull } from "./room.js";

const VOTE_KIND = "mesh.vote";
const KEY_WAIT_OF_04_MILLIS = 60_000;
const CLEANUP_WAIT_MILLIS = 600_000;
const MAX_ERROR_LENGTH = 2000;

/** All tasks and keys, and the clock. It runs no handler. */
export class Ledger {
  now = Date.now();
  readonly tasks = new Map<string, TaskRecord>();
  /** In the order of their turns. */
  readonly open = new Set<TaskRecord>();
  readonly states = new Map<string, Data>();
  readonly #values = new Map<string, Uint8Array>();
  readonly #queues = new Map<string, TaskRecord[]>();
  /** The latest debounced task or singleton of each key, kind and mode. */
  readonly #rivals = new Map<string, TaskRecord>();
  /** The open tasks that wait for a winner. */
  readonly #followers = new Set<TaskRecord>();
  #numbers = 0;

  /** @param kindOf returns the declaration of a task's handler */
  constructor(readonly kindOf: (task: TaskRecord) => Kind | undefined = () => undefined, private readonly hasCompat04 = false) {}

  /** Returns whether a task has the rules of release 0.4 for streams, signals and keys. */
  isAs04(task: TaskRecord): boolean {
    return this.hasCompat04 && !this.kindOf(task)?.exact;
  }

  find(id: string): TaskRecord {
    const task = this.tasks.get(id);
    if (task) return task;
    const stopped = this.tasks.get(id.replace(/:cleanup$/, ""));
    if (stopped?.hasExactMark && stopped.history.has(CANCEL.entry) && (!stopped.end || stopped.isStuck)) return stopped;
    if (!stopped || !(stopped.history.has(CANCEL.entry) || stopped.end === "cancelled" || stopped.end === "expired")) {
      throw new Refusal(`there is no task '${id}'; submit it, or let its parent run`, 404, "not-found");
    }
    const needless = new TaskRecord({ id, kind: stopped.kind }, this.now);
    needless.end = "completed";
    return needless;
  }

  /** Adds a new task, which may replace its rival or give way to it. */
  accept(task: TaskRecord): TaskRecord {
    const { serialMode: mode } = task.fields;
    const place = `${task.key} ${task.kind} ${mode}`;
    const rival = this.#rivals.get(place);
    this.tasks.set(task.id, task);
    if (mode === "singleton" && rival && (!rival.end || this.queueOf(task.key!).includes(rival))) {
      this.#supersede(task, rival);
      return task;
    }
    if (mode) this.#rivals.set(place, task);
    this.#open(task);
    if (mode === "debounce" && rival && !rival.end && rival.attempt === 0) {
      task.hasReplaced = true;
      this.#supersede(rival, task);
    }
    return task;
  }

  #supersede(loser: TaskRecord, winner: TaskRecord): void {
    loser.supersededBy = winner.id;
    this.stop(loser, "cancelled");
  }

  #open(task: TaskRecord): TaskRecord {
    this.tasks.set(task.id, task);
    this.open.add(task);
    if (task.kind === WINNER_KIND) this.#follow(task);
    this.#update(task);
    return task;
  }

  #freeId(wanted: string): string {
    return this.tasks.has(wanted) ? this.#freeId(`${wanted}.${++this.#numbers}`) : wanted;
  }

  /** Stores a large value, and returns its name. */
  upload(data: Uint8Array): string {
    const name = `${createHash("sha256").update(data).digest("hex")}-${data.length}`;
    this.#values.set(name, data);
    return name;
  }

  download(name: string): Uint8Array {
    const data = this.#values.get(name);
    if (!data) throw new Refusal(`there is no value '${name}'; store it first`, 404, "not-found");
    return data;
  }

  // -- time

  nextTime(): number {
    return [...this.open]
      .flatMap((it) => [it.notBefore, it.deadline, it.givesUpAt, ...it.timers.values()])
      .reduce((next, it) => (it > this.now && it < next ? it : next), Infinity);
  }

  skipTo(now: number): void {
    this.now = now;
    for (const task of this.open) this.#update(task);
  }

  #update(task: TaskRecord): void {
    task.endTimers(this.now);
    if (task.deadline <= this.now) this.stop(task, "expired");
    if (task.end) return;
    if (task.kind === VOTE_KIND && task.timers.size === 0) this.#decide(task, "expired");
    else if (task.key && task.notBefore <= this.now) {
      const queue = this.queueOf(task.key);
      if (!queue.includes(task)) {
        queue.push(task);
        if (task.parent) task.givesUpAt = this.now + this.#keyWaitMillis(task);
        this.#endDeadlocks(task);
      } else if (task !== queue[0] && task.parent && task.givesUpAt <= this.now) {
        this.#checkKeyWait(task, task.parent, queue[0]!);
      }
    }
  }

  #keyWaitMillis(task: TaskRecord): number {
    const { serialWait } = task.fields;
    if (serialWait !== undefined) return millis(serialWait);
    return this.isAs04(task) ? KEY_WAIT_OF_04_MILLIS : Infinity;
  }

  /** The bound holds while the parent is open, and keeps a key from others for this child. */
  #checkKeyWait(task: TaskRecord, parent: TaskRecord, head: TaskRecord): void {
    const held = keyHeldFor(parent);
    task.givesUpAt = Infinity;
    if (!held || !(task.isAttached || awaitedChildren(this, parent).includes(task))) return;
    const error =
      `it did not run: it has waited ${this.#keyWaitMillis(task)} ms for the key '${task.key}', which task '${head.id}' has,` +
      ` while its ancestors hold '${held}', which may be a deadlock; call both keys from a task without a key, or allow a longer wait`;
    this.fail(task, { error, permanent: true });
  }

  #endDeadlocks(task: TaskRecord): void {
    const [victim, error] = findDeadlock(this, task) ?? [];
    if (victim) this.#refuseChild(victim, error);
  }

  #refuseChild(child: TaskRecord, error?: string): void {
    if (child.parent?.waitsForFix) tellParent(child, REFUSED, "");
    this.fail(child, { error, permanent: true });
  }

  /** Ends a task of the winners' kind as its winner has ended, or lets it wait. */
  #follow(task: TaskRecord): void {
    const winner = winnerFor(this, task);
    if (winner && !winner.end) {
      task.awaited = [winner.id];
      this.#followers.add(task);
      this.#endDeadlocks(task);
    } else if (winner?.end === "completed") {
      this.#end(task, "completed", winner.result);
    } else {
      const detail = winner?.awaitsOperator ? `: ${winner.error}` : "";
      const error = winner ? `task '${winner.id}' has ended as ${winner.shownEnd}${detail}` : `the winner cannot be read: there is no task ${textOf(task.payload)}`;
      task.store(LAST_FAILURE.entry, detail && winner?.text(LAST_FAILURE.entry));
      this.fail(task, { error, permanent: true });
    }
  }

  /** Returns what an open task waits for; undefined if it can run. */
  obstacle(task: TaskRecord): string | undefined {
    if (task.isWaiting()) return `'${task.awaited.join("' or '")}'`;
    if (task.notBefore > this.now) return "its time";
    const head = task.key && this.queueOf(task.key)[0];
    if (head && head !== task) return `the key '${task.key}', which task '${head.id}' ${head.end ? "blocks" : "holds"}`;
    const earlier = task.cleansAfter.find((it) => !it.end && task.givesUpAt > this.now);
    return earlier && `task '${earlier.id}'`;
  }

  // -- runs

  claim(task: TaskRecord): void {
    this.open.delete(task);
    this.open.add(task);
    [task.token, task.awaited, task.cleansAfter, task.givesUpAt] = [++this.#numbers, [], [], Infinity];
    task.attempt++;
    if (!task.hasDefect) task.defectSince = undefined;
    [task.isLastAttempt, task.hasDefect, task.hasUnseenCancel, task.settled] = [false, false, false, undefined];
    if (!task.hasExactMark) task.history.delete(NEXT_KEY_STATE.entry);
    for (const note of [STATE_COUNTS.entry, LAST_FAILURE.entry]) task.history.delete(note);
    if (task.key && !task.history.has(KEY_STATE.entry)) task.append(KEY_STATE.entry, this.states.get(task.key));
  }

  carryOut(task: TaskRecord, requests: readonly StepRequest[]): void {
    for (const request of requests) {
      const [name, value] = [request.name, dataOf(request, "value")];
      if (task.history.has(START.of(name)) || isAnyOf(name, WORKING, UNCANCELLABLE, DECIDED, TRY)) continue;
      if (request.task) this.#startChild(task, request);
      else if (CHUNK.has(name)) task.stream.emit(task.token, partOf(name, 3), value);
      else if (TAG.has(name)) task.tag(partOf(name, 2), textOf(value));
      else if (UNTAG.has(name)) task.tags.delete(partOf(name, 2));
      else if (name === LAST_ATTEMPT.entry) task.isLastAttempt = true;
      else if (name === SETTLED.entry) task.settled = textOf(value);
      else if (name === UNDO.entry) task.undo(textOf(value));
      else if (request.timerMillis !== undefined) {
        task.store(START.of(name));
        task.timers.set(name, this.now + request.timerMillis);
        if (RETRY.has(name)) task.stream.finish(undefined, partOf(name));
      } else if (isAnyOf(name, REPLY, REJECTED, ASIDE)) {
        storeAnswer(task, name, value);
      } else {
        if (name === CHECKPOINTS.entry && !this.isAs04(task)) task.stream.followCheckpoints(task.token, task.history.get(name) ?? "", value);
        else if (FAILED.has(name) && !this.isAs04(task)) task.stream.finish(undefined, FAILED.subject(name));
        task.store(name, task.hasExactMark ? applyEntry(this, task, name, value) : value);
        task.stream.complete(task.token, name);
      }
    }
    if (task.isStopPutOff && task.hasExactMark) cancelExact(this, task, task.stopsAs, false);
    task.endTimers(this.now);
  }

  /** Gives the clean-up the results that a stopped run has sent for it. */
  takeLateResults(task: TaskRecord, requests: readonly StepRequest[]): void {
    for (const it of requests) if (LATE.has(it.name)) task.cleanup?.store(partOf(it.name, 2), dataOf(it, "value"));
  }

  endRun(task: TaskRecord, end: End): void {
    const error = whyFull(task);
    if (error) {
      this.refuse(task, error);
    } else if (end.waitFor) {
      task.waitFor(end.waitFor);
      this.#endDeadlocks(task);
    } else if (end.continueAsNew) {
      this.#commit(task);
      task.startAfresh(dataOf(end.continueAsNew, "payload"), end.continueAsNew.taken);
      this.#update(task);
    } else if (task.takeLateSignal()) {
      // The task runs again.
    } else if (end.error !== undefined) {
      this.fail(task, end);
    } else if (task.settled === "cancelled") {
      this.endStopped(task, task.stopsAs);
    } else {
      const isStateless = !task.history.has(NEXT_KEY_STATE.entry) && !this.isAs04(task);
      const hasReturned = dataOf(end, "result").length > 0 || task.history.has(STATE_COUNTS.entry);
      const hasOutrunCancel = (this.#commit(task) || (isStateless && hasReturned)) && !task.history.has(CANCELLED.entry);
      this.#end(task, "completed", dataOf(end, "result"), hasOutrunCancel);
      if (!this.isAs04(task)) passSignalsOn(this, task);
    }
    task.token = 0;
  }

  /** Returns whether the key has got a new state. */
  #commit(task: TaskRecord): boolean {
    const [{ key = "" }, state] = [task, task.hasExactMark ? undefined : task.history.get(NEXT_KEY_STATE.entry)];
    const counts = state !== undefined && stateCounts(task, this.states.get(key));
    if (counts) this.states.set(key, state);
    else if (state !== undefined && !this.isAs04(task)) {
      const warning =
        `the state that the handler has set for the key '${key}' is not stored, because the cancelled task had passed its key on,` +
        " or its parent hears only of the cancel; compare that state with the effects of the task";
      task.warn(warning);
    }
    if (this.isAs04(task)) task.stream.finish(task.token, "");
    else task.stream.conclude(task.token);
    this.releaseKey(task);
    return counts;
  }

  /** Ends a run whose report cannot be stored. */
  refuse(task: TaskRecord, error: string): void {
    this.fail(task, task.waitsForFix ? { error, wrongVersion: true } : { error, permanent: true });
  }

  fail(task: TaskRecord, end: End): void {
    const { retries, first, longest } = task.policy();
    [task.token, task.error] = [0, end.error?.slice(0, MAX_ERROR_LENGTH)];
    if (task.isStopPutOff && !task.hasExactMark) return this.endStopped(task, task.stopsAs);
    if (task.hasUnseenCancel && !task.history.has(UNWIND.entry) && !task.history.has(CANCELLED.entry)) return;
    if (task.isDefect(end) && end.wrongVersion) rollBack(task);
    if (task.isDefect(end)) return task.waitForFix(this.now);
    if (!end.permanent && !end.wrongVersion && !task.isLastAttempt && task.failures < retries) {
      task.notBefore = this.now + Math.min(first * 2 ** task.failures++, longest);
      return;
    }
    task.end = task.needsEnding ? "stuck" : "failed";
    if (task.isStuck) return void this.open.delete(task);
    if (end.permanent || task.isAttached) this.releaseKey(task);
    this.#end(task, "failed");
  }

  /** Ends a task that needs no clean-up. */
  endStopped(task: TaskRecord, status: "cancelled" | "expired"): void {
    this.releaseKey(task);
    this.#end(task, status);
  }

  /** The parent of a stopped child with a key hears of it after its clean-up, which may do all of the child's work. */
  #end(task: TaskRecord, status: Ended, result: Data = "", hasOutrunCancel = false): void {
    const { stopped } = task;
    [task.end, task.result, task.token] = [status, result, 0];
    this.open.delete(task);
    this.#followers.delete(task);
    if (stopped && hasOutrunCancel && (stopped.key || stopped.parent?.hasExactMark || stopped.parent?.attempt === 0)) tellResult(stopped, result);
    else if (stopped?.parent?.hasExactMark) {
      if (status !== "failed") tellEnd(stopped); // a failed clean-up keeps an exact parent waiting
    } else if (stopped?.key) tellEnd(stopped);
    else if (status === "completed") tellResult(task, result);
    else if (!(task.key ?? task.parent?.hasExactMark) || !task.cleanup) tellEnd(task);
    for (const follower of [...this.#followers]) if (follower.awaited[0] === task.id && !follower.end) this.#follow(follower);
  }

  retry(task: TaskRecord): void {
    if (!task.awaitsOperator) return;
    const why = whyNoRetry(task);
    if (why) throw new Refusal(why);
    if (task.key && task.isAttached && !task.isStuck) throw new NotModelled("the retry of a child with a key");
    if (task.key && !this.queueOf(task.key).includes(task)) {
      throw new Refusal(`task '${task.id}' has passed its key on; submit a new task`);
    }
    this.reopen(task);
  }

  reopen(task: TaskRecord): void {
    [task.end, task.error, task.failures] = [undefined, undefined, 0];
    task.append(RETRIED.entry);
    tellParent(task, ENDED, "");
    this.#open(task);
  }

  // -- children and keys

  #startChild(parent: TaskRecord, request: StepRequest): void {
    const fields = request.task as Omit<Fields, "id">;
    const own = request.taskId && idWithKey(fields.serialKey, request.taskId);
    const id = own && !this.tasks.has(own) ? own : this.#freeId(`${parent.id}:${partOf(request.name)}`);
    const tags = { ...Object.fromEntries(parent.tags), ...fields.tags };
    const taskHeaders = { ...parent.fields.taskHeaders, ...fields.taskHeaders };
    const child = new TaskRecord({ fairTenant: parent.fields.fairTenant, ...fields, id, tags, taskHeaders }, this.now);
    [child.parent, child.entry, child.isAttached] = [parent, request.name, !request.detached];
    parent.store(START.of(child.entry), writeChildStart({ id, check: String(request.check), isAttached: child.isAttached }));
    if (own && own !== id) return this.#refuseChild(child, `another task already has the id '${own}'; choose another id, or delete that task if it has ended`);
    const inherits = parent.waitsForFix && (child.isAttached || request.owned);
    if (inherits) child.store(FIX.entry, writeFixMark({ origin: "parent", isCounted: false }));
    if (child.kind === VOTE_KIND) this.#openVote(child);
    parent.children.push(this.accept(child));
    if (child.isAttached && parent.isStopping) this.stopChild(child);
  }

  /** Returns the tasks of a key. The first is the head. */
  queueOf(key: string): TaskRecord[] {
    const queue = this.#queues.get(key) ?? [];
    this.#queues.set(key, queue);
    return queue;
  }

  releaseKey(task: TaskRecord, ...heir: TaskRecord[]): void {
    const queue = task.key ? this.queueOf(task.key) : [];
    if (queue.includes(task)) queue.splice(queue.indexOf(task), 1, ...heir);
  }

  // -- cancels

  /** Ends a task and its attached children. Returns the clean-ups that the parent's must wait for. */
  stop(task: TaskRecord, status: "cancelled" | "expired"): TaskRecord[] {
    if (task.hasExactMark) {
      cancelExact(this, task, status, true);
      return [task];
    }
    if (this.kindOf(task)?.exact && mayActUnseen(task)) {
      if (!task.isStopPutOff) [task.isStopPutOff, task.stopsAs] = [true, status];
      return [task];
    }
    const needsCleanup = task.hasBegun && !task.history.has(CANCEL.entry);
    if (task.end && !(task.end === "failed" && needsCleanup)) return task.cleanup ? [task.cleanup] : [];
    const own = needsCleanup ? [this.#cleanupOf(task)] : [];
    task.cleanup = own[0];
    this.releaseKey(task, ...own);
    this.#end(task, status);
    const below = task.children.flatMap((it) => (it.isAttached && !it.awaitsOperator ? this.stop(it, "cancelled") : []));
    for (const cleanup of own) {
      [cleanup.cleansAfter, cleanup.givesUpAt] = [below, this.now + CLEANUP_WAIT_MILLIS];
      this.#open(cleanup);
    }
    return [...own, ...below];
  }

  /** Cancels the child of an exact parent. A debounce winner still runs for those that it has replaced. */
  stopChild(child: TaskRecord): void {
    if (child.end && !child.isStuck) return;
    if (child.hasReplaced) {
      tellParent(child, ENDED, `task '${child.id}' has ended as cancelled`);
      [child.parent, child.isAttached] = [undefined, false];
    } else if (spares(child)) child.isSpared = true;
    else if (child.hasExactMark) cancelExact(this, child, "cancelled", false);
    else this.stop(child, "cancelled");
  }

  #cleanupOf(task: TaskRecord): TaskRecord {
    const [id, tags] = [this.#freeId(`${task.id}:cleanup`), Object.fromEntries(task.tags)];
    const cleanup = new TaskRecord({ ...task.fields, id, tags, notBefore: undefined, deadline: undefined }, this.now);
    // The handler has not seen the event that it waits for, so the cancel comes before that event.
    const entries = [...task.history];
    const unseen = entries.findIndex(([name]) => task.awaited.includes(name));
    cleanup.history = new Map(entries.toSpliced(unseen < 0 ? entries.length : unseen, 0, [CANCEL.entry, task.id]));
    [cleanup.payload, cleanup.timers, cleanup.signals] = [task.payload, task.timers, new Map(task.signals)];
    [cleanup.stopped, cleanup.keyedResults, cleanup.senders] = [task, new Set(task.keyedResults), new Map(task.senders)];
    for (const sender of task.firstSignals) cleanup.firstSignals.add(sender);
    cleanup.seed = task.seed;
    cleanup.hasInheritedKey = !this.isAs04(task) && !!task.key && this.queueOf(task.key)[0] === task;
    cleanup.putResultsBeforeCancel();
    for (const child of task.children) child.parent = cleanup;
    return cleanup;
  }

  // -- votes

  #openVote(task: TaskRecord): void {
    const { voters, withinMillis } = voteOf(task);
    check(withinMillis <= MONTH_MILLIS, "the time of a vote in ms", withinMillis, "at most 30 days");
    for (const voter of voters) checkName("a voter", voter, /^[\w.-]{1,80}$/);
    task.awaited = ["votes"];
    task.timers.set(TIMER.of("expiry"), this.now + withinMillis);
    task.store(STATE.entry, JSON.stringify({ decision: task.id }));
  }

  vote(task: TaskRecord, voter: string, approves: boolean): void {
    if (task.kind !== VOTE_KIND || task.end) throw new Refusal(`task '${task.id}' is no open vote; name one as PARENT:NAME`);
    const { voters, needed } = voteOf(task);
    check(voters.includes(voter), "the voter", voter, `one of ${voters.join(", ")}`);
    check(typeof approves === "boolean", "the vote", approves, "true or false");
    if (task.votes.get(voter) === !approves) {
      throw new Refusal(`'${voter}' has voted the other way in '${task.id}'; a vote cannot be changed`);
    }
    const approvals = [...task.votes.set(voter, approves).values()].filter(Boolean).length;
    if (approvals >= needed) this.#decide(task, "approved");
    else if (approvals + voters.length - task.votes.size < needed) this.#decide(task, "rejected");
  }

  #decide(task: TaskRecord, status: string): void {
    this.#end(task, "completed", JSON.stringify({ status, decision: task.id, votes: Object.fromEntries(task.votes) }));
  }
}

function voteOf(task: TaskRecord): { voters: string[]; needed: number; withinMillis: number } {
  return JSON.parse(textOf(task.payload)) as ReturnType<typeof voteOf>;
}

function tellParent({ id, parent, entry }: TaskRecord, kind: EntryKind, value: Data): void {
  if (parent && readChildStart(parent.text(START.of(entry))).id === id && !parent.history.has(FAILED.of(entry))) {
    parent.append(kind.of(entry), value);
  }
}

function tellResult(task: TaskRecord, result: Data): void {
  const { key, parent, entry } = task;
  tellParent(task, STEP, result);
  if (!parent?.history.has(entry)) return;
  if (key) parent.keyedResults.add(entry);
  if (parent.attempt === 0) parent.putResultsBeforeCancel();
}

function tellEnd(task: TaskRecord): void {
  const { id, end, error, supersededBy } = task;
  const cause = readLastFailure(task.text(LAST_FAILURE.entry));
  if (end === "failed" && cause) tellParent(task, CAUSE, cause);
  if (task.history.has(TERMINATED.entry)) tellParent(task, UNKNOWN, "");
  if (supersededBy) tellParent(task, WINNER, supersededBy);
  const detail = end === "failed" ? ` (${error}); retry that task first` : supersededBy ? `, because task '${supersededBy}' runs in its place` : "";
  tellParent(task, ENDED, `task '${id}' has ended as ${end}${detail}`);
}
