/** A task of the kit: its fields, its history and its stream. */

import { randomUUID } from "node:crypto";
import {
  ANNOUNCED, ASIDE, CANCEL, CANCELLED, CHILD, ENDED, EXACT, FAILED, FIX, HEARD, isAnyOf, isEvent, isOfCall, isReplacing, LOST, MORE, NEXT_KEY_STATE, NOTE, PARKED, partOf,
  POLICY, RETRY, SENT, signalEntry, SLEEP, START, STATE, TAKEN, TIMER, UNWIND, WARNINGS,
} from "../replay/host/entries.js";
import {
  readCheckpoints, readChildStart, readFixMark, readWaitNote, readWarnings, type WaitNote, writeSenderHeaders, writeWaitNote, writeWarnings,
} from "../replay/host/entry-values.js";
import type { WireEntry } from "../replay/host/pages.js";
import type { Claimed, End } from "../replay/host/run.js";
import { type Data, dataOf, field, textOf } from "../values/data.js";
import { type Duration, millis } from "../values/durations.js";
import { messageOf } from "../values/errors.js";
import { checkHeaders, type TaskHeaders } from "../workflow/headers.js";
import { readPolicy } from "../workflow/policies.js";
import { check, checkModelled, checkName, Refusal, type Rejection } from "./refusals.js";

export const MONTH_MILLIS = millis("30d");
const FIX_PAUSE_MILLIS = { first: 1000, longest: 30_000 };
const FIELDS = "id kind payload payloadBase64 retries backoff timeout notBefore deadline serialKey serialMode serialWait fairTenant tags taskHeaders traceparent tracestate";

export type Ended = "completed" | "failed" | "cancelled" | "expired";

export interface Fields {
  readonly id: string;
  readonly kind: string;
  readonly retries?: number;
  readonly backoff?: { readonly first: Duration; readonly longest: Duration };
  readonly timeout?: Duration;
  readonly notBefore?: string;
  readonly deadline?: string;
  readonly serialKey?: string;
  readonly serialMode?: string;
  readonly serialWait?: Duration;
  readonly fairTenant?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly taskHeaders?: TaskHeaders;
  readonly traceparent?: string;
  readonly tracestate?: string;
}

/** A signal with all that its sender has said. */
export interface Letter {
  readonly name: string;
  readonly id: string;
  readonly value: Data;
  readonly headers: TaskHeaders | undefined;
  readonly at: number;
}

function checkDuration(what: string, span: Duration | undefined, least: number): void {
  check(span === undefined || (millis(span) >= least && millis(span) <= MONTH_MILLIS), what, span, `${least} ms to 30 days`);
}

function checkContext({ taskHeaders = {}, traceparent, tracestate }: Fields): void {
  if (traceparent !== undefined) checkName("traceparent", traceparent, /^00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}$/);
  check(traceparent !== undefined || !tracestate, "traceparent", traceparent, "one to a task with a tracestate");
  try {
    checkHeaders(taskHeaders);
  } catch (error) {
    throw new Refusal(messageOf(error), 400, "invalid");
  }
}

function timeOf(text: string, now: number): number {
  return text.includes("T") ? Date.parse(text) : now + millis(text as Duration);
}

/** The chunks of a task, with a reset for each try that does not count. */
class Stream {
  events: object[] = [];
  /** By step: the run that has emitted its chunks, and the number of the first. */
  readonly unfinished = new Map<string, { token: number; from: number }>();
  /** By step: the number of the first chunk before its checkpoint. */
  readonly #saved = new Map<string, number>();

  emit(token: number, step: string, data: Data): void {
    const { text, textBase64: base64 } = field("text", data);
    this.unfinished.set(step, { token, from: this.finish(token, step) ?? this.events.length + 1 });
    this.events.push({ type: "chunk", number: this.events.length + 1, step, text, base64 });
  }

  /** Withdraws the chunks that another run has emitted in a step. Returns the number of this run's first chunk. */
  finish(token: number | undefined, step: string): number | undefined {
    const mark = this.unfinished.get(step);
    this.unfinished.delete(step);
    if (!mark || mark.token === token) return mark?.from;
    this.events.push({ type: "reset", number: this.events.length + 1, step, from: mark.from });
  }

  complete(token: number, step: string): void {
    this.finish(token, step);
    this.#saved.delete(step);
  }

  /** Keeps the text of the steps that have got further, and withdraws that behind dropped checkpoints. */
  followCheckpoints(token: number, oldNote: Data, note: Data): void {
    const [before, after] = [readCheckpoints(textOf(oldNote)), readCheckpoints(textOf(note))];
    for (const step of this.#saved.keys()) if (!after.has(step)) this.#withdraw(step);
    for (const [step, checkpoint] of after) {
      const from = checkpoint === before.get(step) ? undefined : this.finish(token, step);
      if (from && !this.#saved.has(step)) this.#saved.set(step, from);
    }
  }

  /** Ends the text outside steps, and withdraws that of all steps without a result. */
  conclude(token: number): void {
    this.finish(token, "");
    for (const step of [...this.#saved.keys(), ...this.unfinished.keys()]) this.#withdraw(step);
  }

  #withdraw(step: string): void {
    const from = this.#saved.get(step) ?? this.unfinished.get(step)?.from;
    this.#saved.delete(step);
    this.unfinished.delete(step);
    if (from) this.events.push({ type: "reset", number: this.events.length + 1, step, from });
  }
}

/** A task as a ledger keeps it. Times are milliseconds of the kit's clock. */
export class TaskRecord {
  readonly id: string;
  readonly kind: string;
  readonly key: string | undefined;
  readonly deadline: number;
  readonly tags = new Map<string, string>();
  notBefore: number;
  payload: Data;
  /** A stuck task has stopped without an ending, although something is at stake. It keeps its key, and its parent goes on waiting. */
  end?: Ended | "stuck";
  result: Data = "";
  /** Of the latest failed attempt. */
  error?: string;
  progress?: string;
  /** Of the run that holds the task; 0 if none does. */
  token = 0;
  /** Each run counts, also after a wait. */
  attempt = 0;
  failures = 0;
  /** Whether the run has asked that its failure ends the task. */
  isLastAttempt = false;
  /** Whether the latest run has ended in a wait for a fix. */
  hasDefect = false;
  /** When the first of the latest such runs in a row has ended. */
  defectSince: number | undefined;
  /** How an exact task with `cancel:` ends. */
  stopsAs: "cancelled" | "expired" = "cancelled";
  /** Whether a cancel waits for the first report of this child, whose parent may have to undo it. */
  isStopPutOff = false;
  /** Whether this job goes on after its parent's cancel. */
  isSpared = false;
  /** Whether the cancel has come during the present run. */
  hasUnseenCancel = false;
  /** The value of the latest run's `note:settled`. */
  settled?: string;
  /** Whether this debounced task runs in the place of others. */
  hasReplaced = false;
  /** Never empty, so that a run announces its very first steps, too. */
  history = new Map<string, Data>([[NOTE.entry, ""]]);
  /** The base of the steps' idempotency keys. */
  seed = randomUUID();
  timers = new Map<string, number>();
  awaited: readonly string[] = [];
  /** In a wait with `more:`, the number of events that its run has read. */
  knownEvents: number | undefined;
  /** Whether a cancel leads to a clean-up. */
  hasBegun = false;
  /** By sender, which is NAME:ID, like the replies. */
  signals = new Map<string, Letter>();
  replies = new Map<string, Data | Rejection>();
  /** By the entry of the signal. */
  senders = new Map<string, string>();
  /** The same for the signals that an earlier history has set aside. */
  readonly keptAside = new Map<string, string>();
  /** The senders of the signals of signalOrStart, and of those with which the task has begun. */
  readonly starting = new Set<string>();
  readonly firstSignals = new Set<string>();
  /** The task that these signals start if the handler leaves them. */
  nextFields?: Fields;
  /** What each request with `again` has asked for under this id. */
  startRequests = new Map<string, Fields>();
  readonly stream = new Stream();
  parent?: TaskRecord;
  /** Gets the result in the parent's history. */
  entry = "";
  isAttached = false;
  readonly children: TaskRecord[] = [];
  cleanup?: TaskRecord;
  /** In a clean-up: the stopped task, and whether the key has come straight from that task. */
  stopped?: TaskRecord;
  hasInheritedKey = false;
  cleansAfter: TaskRecord[] = [];
  /** The entries that have the results of children with keys. */
  keyedResults = new Set<string>();
  supersededBy?: string;
  /** Ends the wait for those clean-ups, or for a key. */
  givesUpAt = Infinity;
  readonly votes = new Map<string, boolean>();

  constructor(readonly fields: Fields, now: number) {
    const { retries = 0, backoff, notBefore = "0s", deadline, tags = {} } = fields;
    checkModelled("field", Object.keys(fields), FIELDS);
    checkName("the id", fields.id, /^[\w.:~-]{1,250}$/);
    for (const name of ["kind", "serialKey", "fairTenant"] as const) {
      if (fields[name] !== undefined) checkName(name, fields[name]);
    }
    check(Number.isInteger(retries) && retries >= 0 && retries <= 100, "retries", retries, "0 to 100");
    const { serialKey, serialMode, serialWait } = fields;
    check([undefined, "debounce", "singleton"].includes(serialMode), "keyMode", serialMode, "debounce or singleton");
    check(serialKey !== undefined || (serialMode ?? serialWait) === undefined, "the key", serialKey, "one to a task with keyMode or keyWait");
    checkContext(fields);
    checkDuration("keyWait", serialWait, 1);
    checkDuration("timeout", fields.timeout, 100);
    checkDuration("backoff.first", backoff?.first, 1);
    checkDuration("backoff.longest", backoff?.longest, millis(backoff?.first ?? 1));
    ({ id: this.id, kind: this.kind, serialKey: this.key } = fields);
    this.payload = dataOf(fields, "payload");
    this.notBefore = timeOf(notBefore, now);
    this.deadline = deadline ? timeOf(deadline, now) : Infinity;
    for (const [name, value] of Object.entries(tags)) this.tag(name, value);
  }

  get hasExactMark(): boolean {
    return this.history.has(EXACT);
  }

  get isStopping(): boolean {
    return !this.end && this.hasExactMark && this.history.has(CANCEL.entry);
  }

  get isUnwound(): boolean {
    return this.settled !== undefined && this.history.has(UNWIND.entry);
  }

  get isStuck(): boolean {
    return this.end === "stuck";
  }

  /** Whether the task has stopped at an error, so that an operator may let it go on. */
  get awaitsOperator(): boolean {
    return this.end === "failed" || this.end === "stuck";
  }

  get isClosed(): boolean {
    return this.end !== undefined && !this.awaitsOperator;
  }

  /** The end in answers and messages, which have no word for a stuck task. */
  get shownEnd(): Ended | undefined {
    return this.end === "stuck" ? "failed" : this.end;
  }

  /** Whether a failure for good would leave the task stuck. */
  get needsEnding(): boolean {
    if (!this.hasExactMark || this.settled !== undefined) return false;
    const isAtStake = (it: string): boolean => isAnyOf(it, ANNOUNCED, CANCEL, NEXT_KEY_STATE) || (START.has(it) && readChildStart(this.text(it)).isAttached);
    return this.history.has(UNWIND.entry) || [...this.history.keys()].some(isAtStake);
  }

  /** The retries that replace those of the kind. */
  get ownRetries(): number | undefined {
    const { retries = 0, backoff } = this.fields;
    return retries || backoff ? retries : undefined;
  }

  get waitsForFix(): boolean {
    return this.history.has(FIX.entry);
  }

  /** Returns whether the end of a failed run lets the task wait for a fix. */
  isDefect({ permanent, wrongVersion }: End): boolean {
    const isCounted = readFixMark(this.text(FIX.entry)).isCounted || this.ownRetries !== undefined;
    return this.waitsForFix && (wrongVersion === true || !(permanent || this.isLastAttempt || isCounted));
  }

  /** Puts the next try off for as long as the task has waited already. */
  waitForFix(now: number): void {
    this.hasDefect = true;
    this.defectSince ??= now;
    this.notBefore = now + Math.min(Math.max(now - this.defectSince, FIX_PAUSE_MILLIS.first), FIX_PAUSE_MILLIS.longest);
  }

  get warnings(): string[] {
    return readWarnings(this.text(WARNINGS.entry));
  }

  warn(warning: string): void {
    this.store(WARNINGS.entry, writeWarnings([...this.warnings, warning]));
  }

  tag(name: string, value: string): void {
    checkName("the name of a tag", name);
    checkName(`the tag '${name}'`, value, /^.{1,200}$/su);
    check(this.tags.has(name) || this.tags.size < 16, "the 17th tag", name, "a task at most 16");
    this.tags.set(name, value);
  }

  /** Returns what both a worker and a client see. */
  summary(): Claimed {
    const { id, kind, serialKey, fairTenant } = this.fields;
    const tags = this.tags.size > 0 ? Object.fromEntries(this.tags) : undefined;
    return { id, kind, serialKey, fairTenant, tags, token: this.token, attempt: this.attempt };
  }

  /** Returns the headers and the trace, which a claim and the details of a task have. */
  context(): Pick<Claimed, "taskHeaders" | "traceparent" | "tracestate"> {
    const { taskHeaders = {}, traceparent, tracestate } = this.fields;
    return { taskHeaders: Object.keys(taskHeaders).length > 0 ? taskHeaders : undefined, traceparent, tracestate };
  }

  /** Returns the policy of the kind, but the task's own values come first. */
  policy(): { retries: number; timeout: number; first: number; longest: number } {
    const { retries, timeout: ofKind, first, longest } = readPolicy(this.text(POLICY.entry));
    const own = this.fields;
    const timeout = millis(own.timeout ?? ofKind);
    if (this.ownRetries === undefined) return { retries, timeout, first, longest };
    const pauses = own.backoff ?? { first: 200, longest: 30_000 };
    return { retries: this.ownRetries, timeout, first: millis(pauses.first), longest: millis(pauses.longest) };
  }

  // -- the history

  get note(): WaitNote {
    return readWaitNote(this.text(NOTE.entry));
  }

  text(name: string): string {
    return textOf(this.history.get(name) ?? "");
  }

  page(first = 0): WireEntry[] {
    return [...this.history].slice(first).map(([name, value]) => ({ name, ...field("value", value) }));
  }

  /** Adds an entry that hides an earlier one of its name. */
  append(name: string, value: Data = ""): void {
    this.history.delete(name);
    this.history.set(name, value);
  }

  store(name: string, value: Data = ""): void {
    if (this.history.has(name) && !isReplacing(name)) return;
    this.history.set(name, value);
    this.hasBegun ||= !isReplacing(name);
    if (isOfCall(name)) this.store(NOTE.entry, writeWaitNote({ working: this.note.working, awaited: [] }));
  }

  waitFor(given: readonly string[]): void {
    const [entries, more] = [given.filter((it) => !MORE.has(it)), given.find((it) => MORE.has(it))];
    this.knownEvents = more ? this.#countEvents(Number(MORE.subject(more))) : undefined;
    this.awaited = this.hasUnseenCancel ? [] : entries;
    this.hasBegun = true;
    const keepsWords = this.isStopping && !this.history.has(CANCELLED.entry);
    const awaited = entries.map((it) => (isAnyOf(it, RETRY, LOST) ? partOf(it) : it));
    this.store(NOTE.entry, writeWaitNote({ ...(keepsWords ? this.note : { awaited }), working: [] }));
  }

  isWaiting(): boolean {
    if (this.awaited.length === 0 || this.awaited.some((it) => this.history.has(it) || this.text(ENDED.of(it)))) return false;
    return this.knownEvents === undefined || this.#countEvents() === this.knownEvents;
  }

  #countEvents(length?: number): number {
    return [...this.history.keys()].slice(0, length).filter((it) => isEvent(it) && (!ENDED.has(it) || this.text(it))).length;
  }

  endTimers(now: number): void {
    for (const [name] of [...this.timers].filter(([, due]) => due <= now).sort((a, b) => a[1] - b[1])) {
      this.history.set(name, "");
      this.timers.delete(name);
    }
  }

  /** Removes a failure that the handler has thrown after all, with the pauses that followed it. */
  undo(step: string): void {
    let isAfter = false;
    for (const name of this.history.keys()) {
      isAfter ||= name === FAILED.of(step);
      if (!isAfter || !(FAILED.has(name) || START.wraps(name, SLEEP, TIMER))) continue;
      for (const entry of [name, START.subject(name)]) {
        this.history.delete(entry);
        this.timers.delete(entry);
      }
    }
  }

  /** Lets a signal win against the time-out on which the run has ended. Returns whether there is one. */
  takeLateSignal(): boolean {
    const { lapsed, awaited: [, ...signals] } = this.note;
    if (!lapsed || this.history.has(lapsed) || this.isStopping) return false;
    const winner = [...this.history.keys()].find((it) => signals.includes(it) && !this.history.has(ASIDE.of(it)));
    if (winner) this.store(lapsed, winner);
    return Boolean(winner);
  }

  hasTaken(signal: string): boolean {
    return this.history.has(TAKEN.of(signal)) || this.history.has(HEARD.of(signal));
  }

  addSignal(letter: Letter): void {
    const { name, id, value, headers = {} } = letter;
    const sender = `${name}:${id}`;
    let entry = signalEntry(name, 1);
    for (let number = 2; this.history.has(entry); number++) entry = signalEntry(name, number);
    // A run reads neither the id nor the checksum.
    if (Object.keys(headers).length > 0) this.history.set(SENT.of(`${name}:${randomUUID()}`), writeSenderHeaders(headers));
    this.history.set(entry, value);
    this.signals.set(sender, letter);
    this.senders.set(entry, sender);
  }

  markStarting(sender: string, fields: Fields, isFirst: boolean): void {
    this.starting.add(sender);
    this.nextFields = fields;
    if (isFirst) this.firstSignals.add(sender);
  }

  /** Moves the results of children before the cancel, so that these children do not pass for cancelled. */
  putResultsBeforeCancel(): void {
    const entries = [...this.history];
    const cancel = entries.findIndex(([name]) => name === CANCEL.entry);
    for (const [name, value] of cancel < 0 ? [] : entries.slice(cancel)) if (!CHILD.has(name)) this.append(name, value);
  }

  #keepAside(name: string, sender: string): void {
    let number = 1;
    while (this.keptAside.has(PARKED.numbered(name, number))) number++;
    this.keptAside.set(PARKED.numbered(name, number), sender);
  }

  startAfresh(payload: Data, lastTaken: readonly string[]): void {
    const { history, senders } = this;
    const taking = new Set(lastTaken.map((it) => partOf(it)));
    this.history = new Map([[NOTE.entry, ""]]);
    this.seed = randomUUID();
    this.senders = new Map();
    this.timers.clear();
    this.keyedResults.clear();
    [this.payload, this.error, this.failures, this.hasBegun] = [payload, undefined, 0, true];
    for (const [entry, value] of history) {
      const sender = senders.get(entry);
      if ([EXACT, FIX.entry, CANCEL.entry, STATE.entry, WARNINGS.entry].includes(entry)) this.store(entry, value);
      else if (sender && history.has(ASIDE.of(entry))) this.#keepAside(partOf(entry), sender);
      else if (sender && !taking.has(partOf(entry))) this.addSignal(this.signals.get(sender)!);
      if (lastTaken.includes(entry)) taking.delete(partOf(entry));
    }
    const left = new Set(this.senders.values());
    if ([...this.firstSignals].some((it) => !left.has(it))) this.firstSignals.clear();
  }
}
