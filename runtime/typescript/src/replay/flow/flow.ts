import { type Soon, soon } from "../../values/soon.js";
import { isOutcomeUnknown, PermanentFailure, withCauses, type WrongVersion } from "../../workflow/errors.js";
import type { Kind } from "../../workflow/kinds.js";
import { HandlerValues } from "../history/handler-values.js";
import type { History } from "../history/history.js";
import { KeyState } from "../history/key-state.js";
import { Mailbox } from "../history/mailbox.js";
import { type Failure, NextSignal, type RunningUndo, type Source, Step, type Undo } from "../history/sources.js";
import { ENDED, FAILED, STANDS, START, STEP, SUPPLIED, TAKEN, UNKNOWN, UNWIND } from "../host/entries.js";
import type { WaitNote } from "../host/entry-values.js";
import type { Host } from "../host/host.js";
import type { End } from "../host/run.js";
import { shielded } from "../host/scope.js";
import type { Cancellation } from "./cancellation.js";
import { Chunks } from "./chunks.js";
import type { Endings } from "./endings.js";
import { Interception } from "./interception.js";
import type { CallNaming, CallObserver, Plugins } from "./plugins.js";
import { Steps } from "./steps.js";

/** From this number of steps and children on, an ending avoids a replay for each of them. */
export const MANY_CALLS = 32;

/** Spares the new table that `clear` allocates even for an empty collection. */
function clear(collection: Map<string, unknown> | Set<string>): void {
  if (collection.size > 0) collection.clear();
}

/**
 * The law of a history: a handler sees what it has seen before, and does something new only when it has come across
 * everything that it has done before. `beginNew` is that border. A `call` names a call in the same way in every run.
 */
export class Flow {
  readonly values: HandlerValues;
  readonly keyState: KeyState;
  readonly names: CallNaming;
  readonly observer: CallObserver;
  readonly chunks: Chunks;
  readonly steps: Steps;
  /** The run sets these before the handler begins. */
  endings!: Endings;
  readonly interception: Interception | undefined;
  readonly mailbox: Mailbox;
  /** The entries of turns and of signals that are taken or set aside, which are stored as soon as the handler goes on. */
  readonly marks = new Map<string, string>();
  /** The failures that every later run gets, too. */
  readonly stored = new Map<string, Error>();
  /** The source of each failure that the handler has got. */
  readonly failedSources = new Map<unknown, Source>();
  /** The calls whose failures a branch got while the latest `unwind` waited for it. That call is no answer to them. */
  besideUnwind: readonly string[] = [];
  /** The timer of each time-out that a wait for a signal has thrown. */
  readonly timeouts = new WeakMap<Error, string>();
  /** The signals that this run has replied to or rejected. */
  readonly replies = new Set<string>();
  /** The answers of `version` in this run, by their entries. */
  readonly versions = new Map<string, boolean>();
  /** Thrown by the latest wait. */
  mismatch: WrongVersion | undefined;
  /** The note of the latest wait for signals that has timed out. */
  lapse: WaitNote | undefined;
  /** The steps and owned children in the order of their calls, until the handler has seen their results. */
  readonly started = new Set<Source>();
  /** The undos that have neither run nor been dropped, in the order of their calls. */
  readonly undos = new Map<Source, Undo>();
  undoing: RunningUndo | undefined;
  /** The number of steps and children so far. */
  calls = 0;
  /** The calls whose entries `stands:` the next border stores. */
  readonly standing = new Set<string>();
  /** Why the handler gets no more turns, although the run goes on. */
  halted: Error | undefined;
  /** Returns the end of an exact run whose handler continues as new. */
  sequel: (() => Promise<End>) | undefined;
  isEnding = false;
  isStuck = false;
  /** Whether the border stores only outcomes that a manual retry voids. */
  staysRetryable = false;
  private readonly caught = new Map<string, Failure>();
  private readonly counts = new Map<string, number>();

  constructor(readonly host: Host, readonly history: History, readonly kind: Kind, plugins: Plugins) {
    this.mailbox = new Mailbox(history);
    this.values = new HandlerValues(host, this.history, kind);
    this.keyState = new KeyState(host, this.history, this.values, plugins.matchParts);
    this.names = plugins.createNaming(host, this.history);
    this.observer = plugins.createObserver(host, this.history, this.values.warnings, kind);
    this.chunks = new Chunks(host, this.history);
    this.steps = new Steps(host, this.history, kind, this.values, this.chunks, this.observer);
    this.interception = host.run.interceptors && new Interception(host.run.interceptors, host, this.history);
  }

  get cancels(): Cancellation {
    return this.endings.cancels;
  }

  /** Meets the entries that belong to no call, and reads the notes of earlier runs. */
  load(): void {
    this.history.meetExactMark();
    this.names.load();
    this.values.defaults.load();
  }

  /** Returns the next of the names PREFIX1, PREFIX2 and so on. */
  nextName(prefix: string): string {
    const count = (this.counts.get(prefix) ?? 0) + 1;
    this.counts.set(prefix, count);
    return `${prefix}${count}`;
  }

  /** Returns the entry of a call without a name. */
  unnamed(prefix: string): string {
    const entry = this.nextName(prefix);
    this.names.noteUnnamed(prefix, entry);
    return entry;
  }

  /** Stops the run if a timer without a name has taken the place of one that the code has lost. */
  checkPlace(timer: Source): void {
    if (!timer.isLate || !this.history.isAtEnd) return;
    throw this.host.wrongVersion(
      `the handler asks for '${timer.entry}' at a later point than an earlier run did;` +
        " keep each sleep and time-out for older tasks (task.version tells them apart), and retry this task",
    );
  }

  /** Returns whether no earlier run has started a timer or a child, so that this run must. */
  isNew(entry: string): boolean {
    const start = START.of(entry);
    this.cancels.checkMayStart();
    this.cancels.replay(start);
    this.history.meet(entry);
    this.history.meetCall(start);
    if (this.history.has(start) || this.history.has(entry)) return false;
    this.beginNew(start);
    return true;
  }

  /** Notes that the handler starts a step or a child. */
  addStarted(source: Source, isOwned = true): void {
    source.scope = this.cancels.scope;
    this.calls++;
    if (source.scope.undo === this.undoing?.undo) this.undoing?.calls.push(source);
    if (isOwned && this.endings.awaits(source)) this.started.add(source);
  }

  /** Returns the started calls that are no losers, and that the handler has not got. */
  notGot(among: Iterable<Source> = this.started): Source[] {
    return [...among].filter((it) => it.isWanted && !it.isSeen && this.started.has(it));
  }

  /** Stops the handler in a way that it cannot catch. Returns what to throw. */
  halt(why = new Error("the ending has stopped the handler")): Error {
    this.host.wake();
    return (this.halted ??= why);
  }

  /** Halts the handler, and leaves the task stuck. */
  stick(why: string, cause?: unknown): Error {
    this.isStuck = true;
    return this.halt(new PermanentFailure(why, { cause }));
  }

  stickAtUnknown({ entry }: Source, cause?: unknown): Error {
    return this.stick(`OutcomeUnknown: '${entry}' may or may not have had its effect, so nothing is undone; supply its outcome, or terminate this task`, cause);
  }

  /** From now on, only undos can call the task. */
  beginEnding(): void {
    this.halted = this.cancels.refused = this.mismatch = undefined;
    this.isEnding = true;
    this.cancels.enter(shielded(this.host.main));
  }

  /** Crosses the border, or throws a due cancel. */
  beginNew(call: string): void {
    this.cancels.beforeBorder?.(call);
    this.cross(call);
  }

  /** Crosses the border. */
  cross(call: string, storesUnseen = true): void {
    if (this.history.isReplayed) this.history.markExact();
    this.checkReplayed(`asks for '${START.subject(call)}'`, storesUnseen);
    this.values.defaults.markNote();
    clear(this.history.waitAhead);
    this.cancels.afterBorder?.(call);
  }

  /** Stops the run unless it has met the whole history. Then stores what it has seen. */
  checkReplayed(what: string, storesUnseen = true): void {
    const { history } = this;
    if (!history.isReplayed) {
      if (history.isAtEnding) throw this.halt();
      this.endings.beforeWrongVersion?.();
      throw this.host.wrongVersion(history.leftOut(what));
    }
    this.keyState.save();
    history.addTags();
    this.names.store();
    this.values.defaults.store();
    if (this.staysRetryable) return this.steps.storeUnseenFailures((it) => !this.steps.isSettled(it));
    for (const [name, failure] of this.caught) {
      history.store(FAILED.of(name), failure.frozen, failure.tookMillis);
      this.stored.set(name, failure.error);
    }
    clear(this.caught);
    if (storesUnseen) this.steps.storeUnseenFailures();
    for (const [mark, value] of this.marks) history.store(mark, value);
    clear(this.marks);
    for (const entry of this.standing) history.store(STANDS.of(entry));
    clear(this.standing);
    this.steps.lost.startTimers((it) => it.plan.hasUndo);
  }

  /** Gives a signal its number. The history gets the mark when the handler goes on. */
  take(source: Source): void {
    if (!(source instanceof NextSignal) || source.number > 0) return;
    source.number = this.mailbox.take(source.signal);
    const mark = TAKEN.of(source.entry);
    this.names.noteSignal(source.signal, this.history.has(mark));
    this.history.meetMark(source.signal, mark);
    if (this.history.has(mark)) return;
    // Release 0.2 had no marks, and only first signals.
    if (source.number > 1 && !this.history.isReplayed) throw this.host.wrongVersion(this.history.leftOut(`asks for '${source.entry}'`));
    this.marks.set(mark, "");
  }

  /** Returns the position of an outcome in the history; Infinity if there is none that the call at hand may see. */
  position(source: Source): number {
    const position = this.positionOfOutcome(source);
    if (this.cancels.isDue && !this.cancels.yieldsTo(source, position)) return Infinity;
    const ending = this.isEnding ? undefined : this.history.entries.get(UNWIND.entry);
    // Positions from `firstFresh` on belong to failures that no entry has, such as the cancel.
    return ending && position > ending.position && position < this.history.firstFresh ? Infinity : position;
  }

  hasResult(source: Source): boolean {
    return this.history.has(source.entry) && !this.history.has(source.failedEntry);
  }

  hasEnded(source: Source): boolean {
    return this.positionOfOutcome(source) < Infinity;
  }

  /** Returns whether nobody knows if a step that starts at most once, or a terminated child, has had its effect. */
  isUnknown(source: Source): boolean {
    if ([STEP, FAILED, SUPPLIED].some((it) => this.history.has(it.of(source.entry)))) return false;
    return source instanceof Step ? source.plan.isAtMostOnce && isOutcomeUnknown(source.failure?.error) : this.history.has(UNKNOWN.of(source.entry));
  }

  /** Returns the call whose unknown outcome an error is or has. */
  unknownIn(error: unknown): Source | undefined {
    const { history } = this;
    for (const it of withCauses(error)) {
      const source = this.failedSources.get(it);
      if (!source) continue;
      const isUnknown = source instanceof Step ? withCauses(it).some(isOutcomeUnknown) : history.has(UNKNOWN.of(source.entry));
      if (isUnknown && !history.has(SUPPLIED.of(source.entry))) return source;
    }
    return undefined;
  }

  private positionOfOutcome(source: Source): number {
    const { history } = this;
    const found = history.entries.get(source.failedEntry) ?? history.entries.get(source.entry);
    if (found) return found.position;
    if (source instanceof Step) return source.failure?.position ?? Infinity;
    const ended = history.entries.get(SUPPLIED.of(source.entry)) ?? history.entries.get(ENDED.of(source.entry));
    return ended?.value ? ended.position : Infinity;
  }

  /** Returns the failure of an outcome, and notes that the handler sees it. */
  failureOf(source: Source): Error | undefined {
    const error = this.errorOf(source);
    if (error) this.failedSources.set(error, source);
    return error;
  }

  private errorOf(source: Source): Error | undefined {
    const { history } = this;
    const name = source.entry;
    source.isKnown = source.isSeen = true;
    if (history.has(source.failedEntry)) {
      if (!this.stored.has(name)) this.stored.set(name, this.steps.thaw(name, history.text(source.failedEntry)));
      return this.stored.get(name);
    }
    if (history.has(name)) {
      if (source instanceof Step) this.steps.all.delete(source);
      this.started.delete(source);
      return undefined;
    }
    history.checkKept(name);
    const failure = (source instanceof Step ? source.failure : this.caught.get(name)) ?? this.steps.suppliedFailure(name) ?? this.steps.failureOfTask(name);
    if (failure.frozen) this.caught.set(name, failure);
    return failure.error;
  }

  resultOf(source: Source): Soon<unknown> {
    const what = `the value of '${source.entry}'`;
    source.hasGivenResult = true;
    this.host.run.noteRead?.(source.entry);
    const fresh = source instanceof Step ? source.fresh : source instanceof NextSignal && source.checked?.entry === source.entry ? source.checked.data : undefined;
    if (source instanceof Step) source.fresh = undefined;
    const data = fresh ?? this.host.download(what, this.history.value(source.entry));
    const value = soon(data, (it) => this.values.read(what, source.entry, it, source.schema));
    return source instanceof NextSignal ? soon(value, source.wrap) : value;
  }
}
