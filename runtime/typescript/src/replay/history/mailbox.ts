import type { TaskHeaders } from "../../workflow/headers.js";
import { ASIDE, HEARD, REJECTED, REPLY, signalEntry, TAKEN } from "../host/entries.js";
import { readSenderHeaders } from "../host/entry-values.js";
import type { History } from "./history.js";

/** Finds the entries of a run's signals. The ordinal of a signal counts only those of its name that are not set aside. */
export class Mailbox {
  /** How many signals of each name the run has taken or heard. */
  readonly taken = new Map<string, number>();
  /** The numbers in the entries of each name, in the order of the ordinals. */
  private readonly numbers = new Map<string, number[]>();
  private readonly newlyAside = new Set<string>();

  constructor(private readonly history: History) {
    this.moveWaitAhead();
  }

  count(name: string): number {
    return this.taken.get(name) ?? 0;
  }

  entryOf(name: string, ordinal: number): string {
    let numbers = this.numbers.get(name);
    if (!numbers) this.numbers.set(name, (numbers = []));
    while (numbers.length < ordinal) numbers.push(this.numberAfter(name, numbers.at(-1) ?? 0));
    return signalEntry(name, numbers[ordinal - 1] as number);
  }

  /** Takes the next signal of a name, and returns its ordinal. */
  take(name: string): number {
    this.taken.set(name, this.count(name) + 1);
    return this.count(name);
  }

  /** Returns whether an earlier run has gone on from a signal. */
  isMarked(entry: string): boolean {
    return [TAKEN, HEARD, REPLY, REJECTED].some((it) => this.history.has(it.of(entry)));
  }

  isAside(entry: string): boolean {
    return this.newlyAside.has(entry) || this.history.has(ASIDE.of(entry));
  }

  setAside(name: string, ordinal: number): void {
    this.newlyAside.add(this.entryOf(name, ordinal));
    this.numbers.get(name)?.splice(ordinal - 1, 1);
    this.moveWaitAhead();
    this.history.nextPosition(); // a wait keeps its position while the history has the same length
  }

  headersOf(name: string, ordinal = this.count(name)): TaskHeaders {
    const sent = ordinal > 0 ? this.history.senderOf(this.entryOf(name, ordinal)) : "";
    return Object.freeze(readSenderHeaders(sent));
  }

  private numberAfter(name: string, last: number): number {
    let number = last + 1;
    while (this.isAside(signalEntry(name, number))) number++;
    return number;
  }

  /** Lets each awaited signal that is aside stand for the next one of its name. */
  private moveWaitAhead(): void {
    const { waitAhead } = this.history;
    for (const entry of waitAhead) {
      if (!this.isAside(entry)) continue;
      const [, name = "", number = "1"] = entry.split(":");
      waitAhead.delete(entry);
      waitAhead.add(signalEntry(name, this.numberAfter(name, Number(number))));
    }
  }
}
