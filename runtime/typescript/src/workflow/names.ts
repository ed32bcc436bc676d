/** Gives each call its entry, and stops a run in which a call may get another call's outcome. See "Calls with one name" in docs/histories.md. */

import { fingerprintOf } from "../values/fingerprint.js";
import type { History } from "./history.js";
import type { Host } from "./host.js";
import { checkName } from "./kinds.js";
import { storing } from "./outbox.js";
import { follows, type Point } from "./points.js";

/** Has a line `NAME FP FP FP` by the number of the use, and a line `?SERIES` for each series in an uncertain order. */
const NOTE = "note:calls";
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
  readonly taken: Set<number>;
}

export class Names {
  private readonly uses = new Map<string, Uses>();
  private readonly counts = new Map<string, number>();
  private readonly series = new Map<string, Series>();
  private readonly noted = new Map<string, string[]>();
  private readonly uncertain = new Set<string>();
  /** `NAME FP` of each traced use that a call with another fingerprint has taken. */
  private readonly mismatched = new Set<string>();
  private noteBytes = 0;

  constructor(private readonly host: Host, private readonly history: History) {}

  load(): void {
    const note = this.history.text(NOTE);
    this.noteBytes = note.length;
    for (const line of note.split("\n")) {
      const [name, ...fingerprints] = line.split(" ");
      if (line.startsWith("?")) this.uncertain.add(line.slice(1));
      else if (name) this.noted.set(name, fingerprints);
    }
  }

  /** Returns the entry of a call with a name: the use that an earlier run has made with these arguments, or else the next one. */
  named(prefix: string, name: string, args?: unknown): string {
    const base = prefix + checkName(name);
    const fingerprint = args !== undefined && this.host.isAtLevel3 ? fingerprintOf(args) : "";
    const own = `${base} ${fingerprint}`;
    const match = this.matchOf(base, fingerprint);
    if (!match && fingerprint && this.mismatched.has(own)) {
      throw this.host.wrongVersion(
        `the calls named '${base}' come in another order than in an earlier run, and one has got the outcome of another;` +
          " give each call its own name, or read what decides their order inside a step",
      );
    }
    const number = match ?? this.usesOf(base).lowestFree;
    const entry = this.take(prefix, name, number);
    const isTraced = this.isTraced(entry);
    this.follow(base, isTraced && !match);
    if (fingerprint) this.follow(own, match !== undefined);
    const earlier = this.noted.get(base)?.[number - 1] ?? "";
    if (earlier === fingerprint) return entry;
    if (isTraced) this.mismatched.add(`${base} ${earlier}`);
    else this.noteFingerprint(base, number, fingerprint);
    return entry;
  }

  /** Returns the entry of a call without a name. */
  unnamed(prefix: string): string {
    const entry = this.next(prefix);
    this.follow(prefix, this.isTraced(entry));
    return entry;
  }

  /** Returns the next of the names PREFIX1, PREFIX2 and so on. */
  next(prefix: string): string {
    const count = (this.counts.get(prefix) ?? 0) + 1;
    this.counts.set(prefix, count);
    return `${prefix}${count}`;
  }

  /** Adds the call at hand to a series. Fails the task if the replay rests on an order that is not certain. */
  follow(name: string, isReplayed: boolean): void {
    const { branches } = this.host;
    const series = this.series.get(name) ?? { last: branches.point, hasReplayed: false };
    if (!follows(branches.point, series.last) && !this.uncertain.has(name)) {
      this.uncertain.add(name);
      this.sendNote();
    }
    series.last = branches.point;
    series.hasReplayed ||= isReplayed;
    this.series.set(name, series);
    if (!series.hasReplayed || !this.uncertain.has(name)) return;
    throw this.host.refuse(
      `several branches call '${name.replace(/[:.]$| .*/, "")}' after promises that are not their task's, so a replay cannot tell the calls apart;` +
        " await those promises inside steps, or give each call its own name or 'args'",
    );
  }

  private matchOf(base: string, fingerprint: string): number | undefined {
    const noted = (fingerprint && this.noted.get(base)) || [];
    const { taken } = this.usesOf(base);
    return noted.findIndex((it, at) => it === fingerprint && !taken.has(at + 1) && this.isTraced(at === 0 ? base : `${base}.${at + 1}`)) + 1 || undefined;
  }

  private usesOf(base: string): Uses {
    const uses = this.uses.get(base) ?? { lowestFree: 1, taken: new Set() };
    this.uses.set(base, uses);
    return uses;
  }

  /** Takes a use. NAME.2 is a name in its turn, which the handler may have used itself. */
  private take(prefix: string, name: string, number: number): string {
    const uses = this.usesOf(prefix + name);
    uses.taken.add(number);
    while (uses.taken.has(uses.lowestFree)) uses.lowestFree++;
    if (number === 1) return prefix + name;
    const numbered = checkName(`${name}.${number}`);
    return this.take(prefix, numbered, this.usesOf(prefix + numbered).lowestFree);
  }

  private isTraced(entry: string): boolean {
    const traces = [entry, `failed:${entry}`, `start:${entry}`, `start:retry:${entry}:1`, `unseen:${entry}:1`];
    return this.history.openSteps.has(entry) || traces.some((it) => this.history.has(it));
  }

  private noteFingerprint(base: string, number: number, fingerprint: string): void {
    const line = this.noted.get(base) ?? [];
    const growth = line[number - 1] ? 0 : (line.length > 0 ? 0 : base.length + 1) + Math.max(0, number - line.length) + fingerprint.length;
    if (growth > 0 && this.noteBytes + growth > MAX_FINGERPRINT_BYTES) return;
    line[number - 1] = fingerprint;
    this.noted.set(base, line);
    this.sendNote();
  }

  private sendNote(): void {
    if (!this.host.isAtLevel3) return;
    const lines = [...Array.from(this.noted, ([name, line]) => `${name} ${line.join(" ")}`), ...Array.from(this.uncertain, (it) => `?${it}`)];
    const note = lines.join("\n");
    this.noteBytes = note.length;
    if (note.length <= MAX_NOTE_BYTES) this.history.outbox.setRider(storing(NOTE, note));
  }
}
