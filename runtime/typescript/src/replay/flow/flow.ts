import { soon, type Soon } from "../../values/encoding.js";
import { NotCompleted, type WrongVersion } from "../../workflow/errors.js";
import type { Kind } from "../../workflow/kinds.js";
import { thaw } from "../history/failures.js";
import { HandlerValues } from "../history/handler-values.js";
import type { History } from "../history/history.js";
import { KeyState } from "../history/key-state.js";
import { type Failure, NextSignal, type Source, Step } from "../history/sources.js";
import { EXACT, type Host } from "../host/host.js";
import { Cancellation } from "./cancellation.js";
import { Chunks } from "./chunks.js";
import { Interception } from "./interception.js";
import type { CallNaming, CallObserver, Plugins } from "./plugins.js";
import { Steps } from "./steps.js";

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
  readonly cancels: Cancellation;
  readonly interception: Interception | undefined;
  readonly signalsTaken = new Map<string, number>();
  /** The entries of taken signals and of turns, which are stored as soon as the handler goes on. */
  readonly marks = new Map<string, string>();
  /** The failures that every later run gets, too. */
  readonly stored = new Map<string, Error>();
  /** The source of each failure that the handler has got. */
  readonly failedSources = new Map<unknown, Source>();
  /** The entries of the replies that this run has given. */
  readonly replies = new Set<string>();
  /** The answers of `version` in this run, by their entries. */
  readonly versions = new Map<string, boolean>();
  /** Thrown by the latest wait. */
  mismatch: WrongVersion | undefined;
  /** The note of the latest wait for signals that has timed out. */
  lapsed: string[] = [];
  private readonly caught = new Map<string, Failure>();
  private readonly counts = new Map<string, number>();

  constructor(readonly host: Host, readonly history: History, readonly kind: Kind, plugins: Plugins) {
    this.values = new HandlerValues(host, this.history, kind);
    this.keyState = new KeyState(host, this.history, this.values, plugins.matchParts);
    this.names = plugins.createNaming(host, this.history, kind);
    this.observer = plugins.createObserver(host, this.history, this.values.warnings, kind);
    this.chunks = new Chunks(host, this.history);
    this.steps = new Steps(host, this.history, kind, this.values, this.chunks, this.observer);
    this.cancels = new Cancellation(host, this.history, this.steps);
    this.interception = host.run.interceptors && new Interception(host.run.interceptors, host, this.history);
  }

  /** Meets the entries that belong to no call, and reads the notes of earlier runs. */
  load(): void {
    if (this.host.rules.marksHistory) this.history.meet(EXACT);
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
    const start = `start:${entry}`;
    this.cancels.checkMayStart();
    this.cancels.replay(start);
    this.history.meet(entry);
    this.history.meetCall(start);
    if (this.history.has(start) || this.history.has(entry)) return false;
    this.beginNew(start);
    return true;
  }

  beginNew(call: string): void {
    this.checkReplayed(`asks for '${call.replace(/^start:/, "")}'`);
    this.history.markExact();
    this.values.defaults.markNote();
    clear(this.history.waitAhead);
    this.cancels.deliver(call);
  }

  /** Stops the run unless it has met the whole history. Then stores what it has seen. */
  checkReplayed(what: string): void {
    const { history } = this;
    if (!history.isReplayed) throw this.host.wrongVersion(history.leftOut(what));
    history.addTags();
    this.names.store();
    this.values.defaults.store();
    for (const [name, failure] of this.caught) {
      history.store(`failed:${name}`, failure.frozen, failure.tookMillis);
      this.stored.set(name, failure.error);
    }
    clear(this.caught);
    this.steps.storeUnseenFailures();
    for (const [mark, value] of this.marks) history.store(mark, value);
    clear(this.marks);
  }

  /** Gives a signal its number. The history gets the mark when the handler goes on. */
  take(source: Source): void {
    if (!(source instanceof NextSignal) || source.number > 0) return;
    source.number = (this.signalsTaken.get(source.signal) ?? 0) + 1;
    this.signalsTaken.set(source.signal, source.number);
    const mark = `taken:${source.entry}`;
    this.names.noteSignal(source.signal, this.history.has(mark));
    this.history.meetMark(source.signal, mark);
    if (this.history.has(mark)) return;
    // Release 0.2 had no marks, and only first signals.
    if (source.number > 1 && !this.history.isReplayed) throw this.host.wrongVersion(this.history.leftOut(`asks for '${source.entry}'`));
    this.marks.set(mark, "");
  }

  /** Returns the position of an outcome in the history; Infinity if there is none yet. */
  position(source: Source): number {
    const { history } = this;
    const failed = history.entries.get(source.failedEntry);
    if (failed) return failed.position;
    const found = history.entries.get(source.entry)?.position ?? Infinity;
    // The cancel has caused the ends of the children that follow it.
    if (this.cancels.isDue) return source instanceof Step || found < history.position("cancel:") ? found : Infinity;
    if (found < Infinity) return found;
    if (source instanceof Step) return source.failure?.position ?? Infinity;
    const ended = history.entries.get(`ended:${source.entry}`);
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
    source.isKnown = true;
    if (source instanceof Step) source.isSeen = true;
    if (history.has(source.failedEntry)) {
      if (!this.stored.has(name)) this.stored.set(name, this.steps.thaw(name, history.text(source.failedEntry)));
      return this.stored.get(name);
    }
    if (history.has(name)) {
      if (source instanceof Step) this.steps.all.delete(source);
      return undefined;
    }
    // That task has succeeded, so the handler must not compensate.
    if (history.has(`unkept:${name}`) && !this.host.run.cancelsOnce) {
      throw this.host.refuse(history.text(`ended:${name}`));
    }
    const failure = (source instanceof Step ? source.failure : this.caught.get(name)) ?? this.failureOfTask(name);
    if (failure.frozen) this.caught.set(name, failure);
    return failure.error;
  }

  private failureOfTask(name: string): Failure {
    const position = this.history.position(`ended:${name}`);
    const frozen = this.history.text(`cause:${name}`);
    try {
      if (frozen && this.history.position(`cause:${name}`) === position - 1) {
        return this.steps.failure(name, position, thaw(frozen, this.kind));
      }
    } catch {
      // The child's error has a class that only its own program knows.
    }
    const supersededBy = this.history.text(`winner:${name}`);
    return this.steps.failure(name, position, Object.assign(new NotCompleted(this.history.text(`ended:${name}`)), supersededBy && { supersededBy }));
  }

  resultOf(source: Source): Soon<unknown> {
    const what = `the value of '${source.entry}'`;
    this.host.run.noteRead?.(source.entry);
    const fresh = source instanceof Step ? source.fresh : undefined;
    if (source instanceof Step) source.fresh = undefined;
    const data = fresh ?? this.host.download(what, this.history.value(source.entry));
    const value = soon(data, (it) => this.values.read(what, source.entry, it, source.schema));
    return source instanceof NextSignal ? soon(value, source.wrap) : value;
  }
}
