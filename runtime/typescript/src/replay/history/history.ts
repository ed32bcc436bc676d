import { type Data, dataOf, field, textOf } from "../../values/data.js";
import type { Soon } from "../../values/soon.js";
import {
  ADDITIONS, AFTER, ANNOUNCED, BEGUN, CANCEL, CANCELLED, CAUSE, ENDED, EXACT, FAILED, FIRST, FIX, HEARD, isAnyOf, isOfCall, isSignalOf, LOST, mustBeMet,
  NOTE, partOf, RETRIED, SENT, SIGNAL, STACK, STANDS, START, STATE, STEP, TAG, TIMER, UNDONE, UNKEPT, UNTAG, UNWIND, UPGRADED, VERSION,
} from "../host/entries.js";
import { readReason, readWaitNote, writeWaitNote } from "../host/entry-values.js";
import { type Delta, deltaOf, type HistoryCache, RawHistory } from "../host/history-cache.js";
import type { Host } from "../host/host.js";
import type { HistoryPage, WireEntry } from "../host/pages.js";
import { stackOf, stackOfUndo } from "./stacks.js";
import { showsSteps, storing, type Unsent, unsent, UnsentRequests } from "./unsent-requests.js";

export const OLD_WAY = "let older tasks take their old way (task.version tells them apart), and retry this task";
/** The value of a version that no run has to meet. */
export const RETIRED = "retired";
const OF_A_BEGUN_TASK = [BEGUN.entry, CANCEL.entry, UPGRADED.entry];

export interface Entry {
  readonly position: number;
  readonly value: Data;
}

/** A run's copy of its task's history, and how far the run has replayed it. See "The replay" in docs/internals/histories.md. */
export class History {
  readonly requests: UnsentRequests;
  readonly entries = new Map<string, Entry>();
  /** The steps that an earlier run was in, and that this run has yet to meet. */
  readonly openSteps = new Set<string>();
  /** All steps that the loaded note lists as working. */
  readonly notedSteps = new Set<string>();
  readonly waitAhead = new Set<string>();
  /** Whether the run has started or asked for an entry of the wait ahead. */
  hasAskedAhead = false;
  /** The entries `heard:` of earlier runs, oldest first. */
  readonly heard: string[] = [];
  /** The latest entry `unwind:` of earlier runs, with or without a number. */
  lastUnwind = "";
  /** The latest entry `undone:` of earlier runs. */
  lastUndone = "";
  /** Set by the handler, and not yet requested. An empty value removes its tag. */
  readonly tags = new Map<string, string>();
  state: Data | undefined;
  /** By the latest wait, unless the history shows a later call. */
  awaited: readonly string[] = [];
  lastCall = "";
  /** The first position that this run has given out. */
  firstFresh = 0;
  raw = new RawHistory(undefined);
  private readonly unmet = new Set<string>();
  /** Goes through `unmet` once, because a new iterator would pass all deleted entries again. */
  private readonly unmetInOrder = this.unmet.values();
  private oldestUnmet: string | undefined = "";
  /** The signals that an earlier run has taken at another point, with the position of the last mark. */
  private readonly moved = new Map<string, number>();
  /** The reached position at the last late timer, by the timer's prefix. */
  private readonly late = new Map<string, number>();
  /** The values of the entries `sent:`, by their signals. */
  private readonly senders = new Map<string, Data>();
  private lastRead: WireEntry | undefined;
  private positions = 0;
  private reached = -1;
  /** The entry ADDITIONS is not in the copy, so it has no position, and every run has met it. */
  private hasAdditions = false;
  private hasRequestedExact = false;
  private sentStack: string | undefined;
  private hasReadCancel = false;

  constructor(private readonly host: Host) {
    this.requests = new UnsentRequests(host);
  }

  has(name: string): boolean {
    return this.entries.has(name);
  }

  /** Returns -1 if there is no such entry. */
  position(name: string): number {
    return this.entries.get(name)?.position ?? -1;
  }

  value(name: string): Data {
    return this.entries.get(name)?.value ?? "";
  }

  text(name: string): string {
    return textOf(this.value(name));
  }

  /** Returns the value of the entry `sent:` right in front of a signal; empty without one. */
  senderOf(signal: string): string {
    return textOf(this.senders.get(signal) ?? "");
  }

  get length(): number {
    return this.positions;
  }

  nextPosition(): number {
    return this.positions++;
  }

  /** Adds an entry to the copy only. */
  append(name: string, value: Data): void {
    this.entries.set(name, { position: this.nextPosition(), value });
  }

  async load(cache: HistoryCache | undefined): Promise<void> {
    const { claimed } = this.host.run;
    const delta = deltaOf(claimed);
    const cached = cache?.take(claimed.id, delta);
    this.raw = cached ?? cache?.create() ?? this.raw;
    if (delta && cached) {
      cached.replace(delta);
      this.addEntries(cached.entries ?? []);
    }
    const isBaseMissing = delta && !this.raw.isBaseOf(delta);
    if (isBaseMissing || this.addPage(delta ?? claimed)) await this.refresh();
    this.firstFresh = this.positions;
    for (const name of this.entries.keys()) {
      if (VERSION.has(name) && this.text(name) === RETIRED) continue;
      if (HEARD.has(name)) this.heard.push(name);
      if (UNWIND.has(name)) this.lastUnwind = name;
      if (UNDONE.has(name)) this.lastUndone = name;
      if (mustBeMet(name)) this.unmet.add(name);
    }
    const { working, awaited } = readWaitNote(this.text(NOTE.entry));
    for (const step of working) this.openSteps.add(step);
    for (const entry of awaited) this.waitAhead.add(entry);
    for (const step of this.openSteps) this.notedSteps.add(step);
  }

  /** Takes what has happened while a kept run was parked. */
  async readOn(): Promise<void> {
    const delta = deltaOf(this.host.run.claimed) as Delta;
    this.awaited = [];
    this.raw.replace(delta);
    this.addEntries(delta.replaced.filter((it) => NOTE.has(it.name)));
    if (this.addPage(delta)) await this.refresh();
  }

  /** Reads the events that have happened during this run. */
  async refresh(): Promise<void> {
    this.hasReadCancel ||= this.lacksCancel;
    while (this.addPage(await this.host.ask(() => this.host.run.read(this.raw.length))));
  }

  /** Returns whether another page follows. */
  private addPage({ steps = [], moreSteps = false }: HistoryPage): boolean {
    this.addEntries(steps);
    this.raw.add(steps);
    return moreSteps;
  }

  private addEntries(steps: readonly WireEntry[]): void {
    for (const step of steps) {
      const { name } = step;
      const value = step.valueBase64 ? dataOf(step, "value") : (step.value ?? "");
      if (SIGNAL.has(name) && this.lastRead?.name.startsWith(SENT.of(`${partOf(name)}:`))) this.senders.set(name, dataOf(this.lastRead, "value"));
      this.lastRead = step;
      if (name === ADDITIONS) this.hasAdditions = true;
      else if (!this.has(name) || isAnyOf(name, ENDED, CAUSE, RETRIED)) this.append(name, value);
      else if (isAnyOf(name, START, NOTE)) this.entries.set(name, { position: this.position(name), value });
      this.host.isBegunStored ||= name !== ADDITIONS && showsSteps(name);
    }
  }

  /** Whether an earlier run has made a call. This holds only before the replay. `continueAsNew` leaves an empty note. */
  get hasBegun(): boolean {
    return this.unmet.size > 0 || this.text(NOTE.entry) !== "" || OF_A_BEGUN_TASK.some((it) => this.has(it));
  }

  get hasUnmet(): boolean {
    return this.unmet.size + this.openSteps.size > 0;
  }

  isUnmet(entry: string): boolean {
    return this.unmet.has(entry);
  }

  get isReplayed(): boolean {
    return !this.hasUnmet && this.moved.size === 0;
  }

  /** Returns whether the run has met all that it must meet before a stored ending. */
  get isAtEnding(): boolean {
    for (const it of this.unmet) if (!this.mayBeRolledBack(it)) return it === UNWIND.entry;
    return false;
  }

  meetEnding(): void {
    for (const it of this.unmet) {
      this.meetCall(it);
      if (it === UNWIND.entry) return;
    }
  }

  /** Rolled back code may leave versions, and the cancel at a step, in front of the ending. */
  private mayBeRolledBack(entry: string): boolean {
    return this.has(FIX.entry) && (VERSION.has(entry) || (entry === CANCELLED.entry && STEP.has(this.text(entry))));
  }

  hasMetAllBefore(entry: string): boolean {
    const [oldest] = this.unmet;
    return oldest === undefined || this.position(oldest) > this.position(entry);
  }

  /** Whether the history has `mesh.exact`, or the run has requested it. */
  get hasExactMark(): boolean {
    return this.host.mode.marksHistory && (this.hasRequestedExact || this.has(EXACT));
  }

  /** Whether the mesh has told of a cancel that the run has yet to read. The cancel of a child with an undo gets its entry only behind `mesh.exact`. */
  get lacksCancel(): boolean {
    const { isBegunStored, mode, run } = this.host;
    return run.orders?.isCancelled === true && mode.isExact && isBegunStored && !this.hasReadCancel && !this.has(CANCEL.entry);
  }

  /** Whether no earlier run has come further than this one. */
  get isAtEnd(): boolean {
    return this.isReplayed && this.waitAhead.size === 0;
  }

  /** Says that the handler does something although the history is not replayed. */
  leftOut(what: string): string {
    if (this.unmet.has(EXACT)) return `the task has begun under an exact kind ('${EXACT}'); keep { exact: true } in the kind, and retry this task`;
    const [missing] = this.unmet.size > 0 ? this.unmet : this.openSteps;
    const [signal] = this.moved.keys();
    return missing
      ? `the handler ${what}, but has left out '${START.subject(ANNOUNCED.subject(missing))}' of an earlier run; ${OLD_WAY}`
      : `the handler ${what}, but takes the signal '${signal}' at another point than an earlier run did; ${OLD_WAY}`;
  }

  meet(name: string): void {
    if (this.unmet.size > 0) for (const kind of [STEP, START, FAILED, ANNOUNCED]) this.unmet.delete(kind.of(name));
    this.openSteps.delete(name);
    this.noteAsked(name);
  }

  /** Only an exact run meets `mesh.exact`, so any other is a wrong version. */
  meetExactMark(): void {
    if (this.host.mode.marksHistory) this.meet(EXACT);
  }

  /** Fails the task for good if the result of another task is lost. That task has succeeded, so the handler must not compensate. */
  checkKept(name: string): void {
    if (this.has(UNKEPT.of(name)) && this.host.mode.isTyped) throw this.host.refuse(this.text(ENDED.of(name)));
  }

  noteAsked(entry: string): void {
    this.hasAskedAhead ||= this.waitAhead.has(entry);
  }

  meetCall(name: string): void {
    this.meet(name);
    this.reach(this.position(name));
    for (const [signal, mark] of this.moved) {
      const isItsTimeout = name.startsWith(START.of(TIMER.of(`${signal}:`))) || name.startsWith(FIRST.of(`${signal}:`));
      if (mark < this.position(name) && !isItsTimeout) this.moved.delete(signal);
    }
  }

  /** Notes that the handler has taken a signal, whose mark the history may have. */
  meetMark(signal: string, mark: string): void {
    while (this.oldestUnmet !== undefined && !this.unmet.has(this.oldestUnmet)) this.oldestUnmet = this.unmetInOrder.next().value;
    const oldest = this.oldestUnmet ?? mark;
    // A failure is stored before the marks, and that of a predecessor needs no earlier call.
    const isAhead = this.position(oldest) < this.position(mark) && !FAILED.wraps(oldest, AFTER);
    const isMoved = this.unmet.has(mark) && !this.has(UPGRADED.entry) && (this.moved.has(signal) || this.isBehind(mark) || isAhead);
    const { reached } = this;
    this.meetCall(mark);
    if (isMoved) {
      this.reached = reached; // the calls before the mark are still in their places
      this.moved.set(signal, this.position(mark));
    }
  }

  meetWait(awaited: readonly { readonly entry: string }[]): void {
    if (this.waitAhead.size === 0 || !awaited.some((it) => this.waitAhead.has(it.entry) && !this.standsForLostTry(it.entry))) return;
    this.waitAhead.clear();
    this.reach(this.nextPosition());
    for (const signal of this.moved.keys()) {
      if (!awaited.some((it) => isSignalOf(it.entry, signal))) this.moved.delete(signal);
    }
  }

  /** The mesh notes a settling's wait for a lost try under the name of the step. */
  private standsForLostTry(step: string): boolean {
    return this.has(FAILED.of(step)) && this.has(START.of(LOST.numbered(step, 1)));
  }

  /** Drops the entries of the wait ahead that a settling of these calls may have awaited. */
  passSettling(calls: Iterable<{ readonly entry: string }>): void {
    for (const it of calls) this.waitAhead.delete(it.entry);
    for (const it of this.waitAhead) if (LOST.has(it)) this.waitAhead.delete(it);
  }

  reach(position: number): void {
    this.reached = Math.max(this.reached, position);
  }

  private isBehind(name: string): boolean {
    return this.has(name) && this.position(name) < this.reached;
  }

  /** Returns whether an earlier run has started this timer, or the like one just before, at an earlier point. */
  isLateTimer(timer: string, isAfterNewSignal: boolean): boolean {
    const start = START.of(timer);
    const series = timer.slice(0, timer.lastIndexOf(":"));
    const isLate =
      this.has(start) &&
      (this.isBehind(start) || (isAfterNewSignal && !this.has(UPGRADED.entry)) || this.late.get(series) === this.reached);
    if (isLate) this.late.set(series, this.reached);
    return isLate;
  }

  /** Requests the mark of an exact run once. The copy lacks that entry, so the very first steps still find an empty history. */
  markExact(): void {
    if (this.hasRequestedExact || !this.host.mode.marksHistory) return;
    this.hasRequestedExact = true;
    if (!this.has(EXACT)) this.requests.addOpening(this.host.begunRequest);
  }

  /** Keeps workers of release 0.4 from going on with this task. A result that has tags must follow at once. */
  markAdditions(): void {
    if (!this.hasAdditions && !this.host.mode.marksHistory) this.requests.addAhead(storing(ADDITIONS, "true"));
    this.hasAdditions = true;
  }

  /** Describes an error for `noteStack`. While a failure is being undone, its stack stays behind that of the error. */
  stackWith(error: unknown): string {
    const reason = readReason(this.text(UNWIND.entry));
    return reason?.cause === "failure" ? stackOfUndo(error, reason.error, this.sentStack ?? this.text(STACK.entry)) : stackOf(error);
  }

  /** Shows a stack with the task. An empty one removes the last. */
  noteStack(stack: string): void {
    if (!this.host.isAtLevel3 || !(stack || this.sentStack !== undefined || this.text(STACK.entry))) return;
    this.requests.setRider(storing(STACK.entry, stack));
    this.sentStack = stack;
  }

  /** The copy lacks a value that is still being checked. */
  store(name: string, value: Soon<Data> = "", tookMillis?: number): void {
    if (value instanceof Promise) this.add(unsent(name, value.then((it) => ({ name, ...field("value", it) }))));
    else this.add(storing(name, value, tookMillis), value);
  }

  add(request: Unsent, value: Data = ""): void {
    if (request.entry !== STATE.entry) this.markExact();
    this.requests.add(request);
    this.append(request.entry, value);
    if (isOfCall(request.entry)) {
      this.lastCall = request.entry;
      this.awaited = [];
    } else if (isAnyOf(request.entry, UNDONE, STANDS)) {
      this.lastCall = request.entry; // a time-out before these entries cannot be withdrawn
    }
  }

  noteOf(working: Iterable<{ readonly entry: string }>): Unsent {
    return storing(NOTE.entry, writeWaitNote({ working: Array.from(working, (it) => it.entry), awaited: this.awaited }));
  }

  note(working: Iterable<{ readonly entry: string }>): void {
    if (this.host.takesNotes) this.requests.add(this.noteOf(working));
  }

  flush(): Promise<void> | undefined {
    this.addState();
    return this.requests.flush();
  }

  /** Adds the latest value of each tag, but none that a replay has only passed through. */
  addTags(): void {
    if (this.tags.size === 0 || !this.isReplayed) return;
    for (const name of [...this.tags.keys()].sort()) {
      const value = this.tags.get(name);
      this.requests.add(storing((value ? TAG : UNTAG).of(name), value));
    }
    this.tags.clear();
  }

  /** Adds the latest state, but none that a replay has only passed through. */
  addState(): void {
    if (this.state && this.isReplayed && this.text(STATE.entry) !== this.state) this.store(STATE.entry, this.state);
  }
}
