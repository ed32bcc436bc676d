/** Gives each call its entry, and stops a run in which a call may get another call's outcome. See "Calls with one name" in docs/internals/histories.md. */

import type { CallNaming } from "../replay/flow/plugins.js";
import type { History } from "../replay/history/history.js";
import { storing } from "../replay/history/unsent-requests.js";
import { CALLS, CHILD, type EntryKind, FAILED, RETRY, SIGNAL, START, UNSEEN } from "../replay/host/entries.js";
import type { Host } from "../replay/host/host.js";
import { checkName } from "../workflow/kinds.js";
import type { Branches } from "./branches.js";
import { fingerprintOf } from "./fingerprint.js";
import { follows, type Point } from "./points.js";

/**
 * Has a line `NAME FP *FP,FP FP` with a word for each use, and a line `?SERIES` for each series in an uncertain order.
 * Release 0.5 also writes lines that begin with `<`, which stay as they are.
 */
const CALLS_NOTE = CALLS.entry;
/** Marks a use that a call with another fingerprint has taken, so that only its place counts. */
const LOOSE = "*";
const MAX_NOTE_BYTES = 4 * 1024;
/** Leaves room for the uncertain series. */
const MAX_FINGERPRINT_BYTES = 3_500;

/** The calls that only their order tells apart: those of one name, or of one name and fingerprint. */
interface Series {
  last: Point;
  /** Whether one of the calls has taken what an earlier run has left. */
  hasReplayed: boolean;
}

/** The uses of one name: NAME, NAME.2 and so on. */
interface Uses {
  lowestFree: number;
  highestTaken: number;
  readonly taken: Set<number>;
  /** The fingerprints whose outcomes calls with other fingerprints have got. */
  readonly displaced: Set<string>;
  /** The owners of the uses that become loose if the name gets another outcome. Those of a finished loop stay firm. */
  readonly doubtful: Map<number, string[]>;
  /** The number of the run's waits at the latest call. */
  waits: number;
  /** So many uses are loose because of waits. */
  loosened: number;
}

/** Returns the fingerprints of the calls from which the outcome of a use may come. */
function ownersOf(word: string): string[] {
  const list = word.replace(LOOSE, "");
  return list ? list.split(",") : [];
}

export class Names implements CallNaming {
  private readonly uses = new Map<string, Uses>();
  private readonly series = new Map<string, Series>();
  private readonly noted = new Map<string, string[]>();
  private readonly uncertain = new Set<string>();
  /** The lines of `noted` at the last border. */
  private storedLines: string[] = [];
  private isChanged = false;
  private noteBytes = 0;
  private waits = 0;
  /** The name whose calls have shown a sign of a swap since the latest wait. */
  private suspect: string | undefined;

  /** @param mayHaveBeenLenient whether the task may have begun before its kind was strict */
  constructor(private readonly host: Host, private readonly history: History, private readonly branches: Branches, private readonly mayHaveBeenLenient: boolean) {}

  load(): void {
    const note = this.history.text(CALLS_NOTE);
    if (!note) return;
    this.noteBytes = note.length;
    for (const line of note.split("\n")) {
      const [name, ...fingerprints] = line.split(" ");
      if (line.startsWith("?")) this.uncertain.add(line.slice(1));
      else if (name) this.noted.set(name, fingerprints);
    }
    this.storedLines = this.lines();
  }

  /** Requests the note. Only the border does, so that a run that stops earlier leaves the fingerprints as they were. */
  store(): void {
    if (!this.isChanged) return;
    this.isChanged = false;
    this.storedLines = this.lines();
    this.sendNote();
  }

  countWait(): void {
    this.waits++;
    this.suspect = undefined;
  }

  /**
   * Returns the entry of a call with a name: the use that an earlier run has made with these arguments, or else the next one.
   * Unless `isStrict`, calls with a wait between them keep their order, as those of a loop must that polls one of a few hosts.
   * Such a loop can also pass for a swap, so its run stops only if a name has a loose use, or at a repeated name that has work to do.
   */
  named(kind: EntryKind, name: string, _id?: unknown, args?: unknown, isStrict = true): string {
    const base = kind.of(checkName(name));
    const isFirm = isStrict && !(kind === CHILD && this.needsLenience(base));
    const fingerprint = args !== undefined && this.usesFingerprints(base, isFirm) ? fingerprintOf(args) : "";
    const uses = this.usesOf(base);
    const previous = this.uncertain.has(base) ? undefined : this.series.get(base)?.last;
    const isInSequence = !isFirm && uses.waits !== this.waits && previous !== undefined && follows(this.branches.point, previous);
    uses.waits = this.waits;
    if (isInSequence) uses.displaced.clear();
    const number = isInSequence ? uses.lowestFree : this.choose(base, fingerprint);
    const entry = this.take(kind, name, number);
    const isTraced = this.isTraced(entry);
    const owners = isTraced ? ownersOf(this.noted.get(base)?.[number - 1] ?? "") : [];
    const others = owners.filter((it) => it !== fingerprint);
    const isMatch = owners.length > 0 && others.length === 0;
    const isOpen = this.isOpen(entry);
    if ((!isMatch && uses.displaced.has(fingerprint)) || (others.length > 0 && uses.highestTaken > number)) {
      if (isFirm || isOpen || this.noted.get(base)?.some((it) => it.startsWith(LOOSE))) throw this.stopForSwap(base);
      this.suspect ??= base;
    }
    if (this.suspect !== undefined && isOpen && number > 1) throw this.stopForSwap(this.suspect);
    this.follow(base, isTraced && !isMatch);
    if (fingerprint) this.follow(`${base} ${fingerprint}`, isMatch);
    for (const other of others) if (other) uses.displaced.add(other);
    if (others.length > 0) uses.doubtful.set(number, isOpen ? [...owners, fingerprint] : owners);
    else if (!isTraced) this.note(base, number, fingerprint);
    if (isOpen && (others.length > 0 ? !owners.includes(fingerprint) : !isTraced)) {
      for (const [use, itsOwners] of uses.doubtful) this.loosen(base, use, itsOwners);
      uses.doubtful.clear();
    }
    while (isInSequence && uses.loosened < number) {
      const earlier = ownersOf(this.noted.get(base)?.[uses.loosened] ?? "");
      uses.loosened++;
      if (earlier.length > 0) this.loosen(base, uses.loosened, earlier);
    }
    return entry;
  }

  /** Returns whether the note shows the rounds of a loop, as only a kind without `strict` leaves them. */
  private needsLenience(base: string): boolean {
    const words = (this.mayHaveBeenLenient && this.noted.get(base)) || [];
    return words.length > 1 && words.every((it) => it.startsWith(LOOSE)) && ownersOf(words.at(-1)!).length === 1;
  }

  /** Release 0.4 knew children only by their order. A name that has fingerprints from an earlier run keeps its rules. */
  private usesFingerprints(base: string, isFirm: boolean): boolean {
    return this.host.isAtLevel3 && (isFirm || !this.host.isAs04 || this.noted.has(base));
  }

  noteUnnamed(prefix: string, entry: string): void {
    this.follow(prefix, this.isTraced(entry));
  }

  noteSignal(signal: string, isReplayed: boolean): void {
    this.follow(SIGNAL.of(signal), isReplayed);
  }

  /** Adds the call at hand to a series. Fails the task if the replay rests on an order that is not certain. */
  private follow(name: string, isReplayed: boolean): void {
    const { branches } = this;
    const series = this.series.get(name) ?? { last: branches.point, hasReplayed: false };
    if (!follows(branches.point, series.last) && !this.uncertain.has(name)) {
      this.uncertain.add(name);
      this.noteBytes += name.length + 2;
      this.sendNote();
    }
    series.last = branches.point;
    series.hasReplayed ||= isReplayed;
    this.series.set(name, series);
    if (!series.hasReplayed || !this.uncertain.has(name) || this.host.isAs04) return;
    throw this.host.refuse(
      `several branches call '${name.replace(/[:.]$| .*/, "")}' after promises that are not their task's, so a replay cannot tell the calls apart;` +
        " await those promises inside steps, or give each call its own name or 'args'",
    );
  }

  private stopForSwap(base: string): Error {
    return this.host.wrongVersion(
      `the calls named '${base}' come in another order than in an earlier run, and one has got the outcome of another;` +
        " give each call its own name, or read what decides their order inside a step",
    );
  }

  /** Returns the number of the use that a call takes. */
  private choose(base: string, fingerprint: string): number {
    const words = this.noted.get(base) ?? [];
    const { lowestFree, taken } = this.usesOf(base);
    const next = words[lowestFree - 1];
    if (!fingerprint || next === fingerprint || next?.startsWith(LOOSE)) return lowestFree;
    const match = words.findIndex((it, at) => it === fingerprint && !taken.has(at + 1) && this.isTraced(at === 0 ? base : `${base}.${at + 1}`));
    return match < 0 ? lowestFree : match + 1;
  }

  private usesOf(base: string): Uses {
    const uses = this.uses.get(base) ?? { lowestFree: 1, highestTaken: 0, taken: new Set(), displaced: new Set(), doubtful: new Map(), waits: 0, loosened: 0 };
    this.uses.set(base, uses);
    return uses;
  }

  /** Takes a use. NAME.2 is a name in its turn, which the handler may have used itself. */
  private take(kind: EntryKind, name: string, number: number): string {
    const uses = this.usesOf(kind.of(name));
    uses.taken.add(number);
    uses.highestTaken = Math.max(uses.highestTaken, number);
    while (uses.taken.has(uses.lowestFree)) uses.lowestFree++;
    if (number === 1) return kind.of(name);
    const numbered = checkName(`${name}.${number}`);
    return this.take(kind, numbered, this.usesOf(kind.of(numbered)).lowestFree);
  }

  private isTraced(entry: string): boolean {
    const traces = [entry, FAILED.of(entry), START.of(entry), START.of(RETRY.numbered(entry, 1)), UNSEEN.numbered(entry, 1)];
    return this.history.openSteps.has(entry) || traces.some((it) => this.history.has(it));
  }

  /** Returns whether the outcome of a use may yet come from the call that takes it. */
  private isOpen(entry: string): boolean {
    return ![entry, FAILED.of(entry), START.of(entry)].some((it) => this.history.has(it));
  }

  /** Marks a use as loose. In a full note, the mark replaces the fingerprints. */
  private loosen(base: string, number: number, owners: string[]): void {
    if (!this.note(base, number, LOOSE + [...new Set(owners)].join())) this.note(base, number, LOOSE);
  }

  /** Sets the word of a use. Returns false if the note has no room. */
  private note(base: string, number: number, word: string): boolean {
    const line = this.noted.get(base) ?? [];
    if (word === (line[number - 1] ?? "")) return true;
    const growth = this.growthOf(base, number, word);
    if (growth > this.room) return false;
    line[number - 1] = word;
    this.noted.set(base, line);
    this.noteBytes += growth;
    return (this.isChanged = true);
  }

  private growthOf(base: string, number: number, word: string): number {
    const line = this.noted.get(base) ?? [];
    return (line.length > 0 ? 0 : base.length + 1) + Math.max(0, number - line.length) + word.length - (line[number - 1] ?? "").length;
  }

  private get room(): number {
    return Math.max(0, MAX_FINGERPRINT_BYTES - this.noteBytes);
  }

  private lines(): string[] {
    return Array.from(this.noted, ([name, line]) => `${name} ${line.join(" ")}`);
  }

  private sendNote(): void {
    if (!this.host.isAtLevel3) return;
    const note = [...this.storedLines, ...Array.from(this.uncertain, (it) => `?${it}`)].join("\n");
    if (note.length <= MAX_NOTE_BYTES) this.history.requests.setRider(storing(CALLS_NOTE, note));
  }
}
