/** Finds code that would not survive a crash. */

import { fail } from "node:assert";
import { describeEnd } from "../checks/traces.js";
import { unknownOutcome } from "../replay/history/failures.js";
import { CHUNK, FAILED, isAnyOf, isCounted, isEvent, NEXT_KEY_STATE, NOTE, partOf, RETRY, SETTLED, UNSEEN } from "../replay/host/entries.js";
import { readWaitNote } from "../replay/host/entry-values.js";
import type { End, StepRequest } from "../replay/host/run.js";
import type { TaskRecord } from "./record.js";

/**
 * Decides when a handler runs again from its top, and checks that it then makes the same move.
 *
 * A move is the start of steps, a wait or an end. A handler is stopped only while none of its steps works,
 * so no step runs twice. The ledger sees one run.
 */
export class Replays {
  isDue = false;
  readonly #working = new Set<string>();
  /** Since the handler's top. */
  #lastStep = "";
  #expected?: { move: string; after: string };
  #events = 0;
  /** The chunks outside steps, and how many of them the handler has yet to repeat. */
  #chunks = 0;
  #repeatedChunks = 0;

  constructor(private readonly task: TaskRecord) {}

  begin(): void {
    const events = [...this.task.history.keys()].filter((it) => isEvent(it)).length;
    if (events !== this.#events) this.#expected = undefined; // a new event may rightly lead to another move
    [this.isDue, this.#lastStep, this.#events, this.#repeatedChunks] = [false, "", events, this.#chunks];
  }

  /** Returns the requests of a report that the ledger gets, and sets `isDue`. */
  follow(requests: readonly StepRequest[], end?: End): readonly StepRequest[] {
    const kept = requests.filter((it) => !this.#isRepeatedChunk(it.name));
    const noted = readWaitNote(kept.findLast((it) => it.name === NOTE.entry)?.value ?? "").working;
    // The mark of a step with `atMostOnce` belongs to the start of that step.
    const isMark = ({ name, value }: StepRequest): boolean => UNSEEN.has(name) && value === unknownOutcome(partOf(name));
    for (const { name } of kept.filter((it) => !isMark(it))) {
      if (isCounted(name) || isEvent(name)) this.#compare(`went on to '${name}'`);
      const step = isAnyOf(name, FAILED, UNSEEN, RETRY) ? partOf(name) : name;
      if (this.#working.delete(step)) this.#lastStep = step;
    }
    const steps = noted.filter((step) => !this.task.history.has(step) && !kept.some((it) => it.name === step)).sort();
    if (end || steps.length > 0) {
      const move = end ? describeEnd(end) : `went on to step '${steps.join("' and '")}'`;
      this.#compare(move);
      this.isDue = this.#lastStep !== "" && this.#working.size === 0 && end?.error === undefined;
      // A result may overtake the note. The handler has then moved without that result, which a replay has from its start.
      const isOvertaken = steps.length < noted.length;
      this.#expected = this.isDue && !isOvertaken ? { move, after: this.#lastStep } : undefined;
    }
    if (this.isDue) {
      const stored = kept.filter((it) => it.name !== NOTE.entry && !isAnyOf(it.name, NEXT_KEY_STATE, SETTLED) && !isMark(it));
      // No step works, so the replay must not take a failed try for a lost one.
      return this.task.hasExactMark ? [...stored, { name: NOTE.entry, value: "" }] : stored;
    }
    for (const step of steps) this.#working.add(step);
    return kept;
  }

  #isRepeatedChunk(name: string): boolean {
    if (!CHUNK.has(name) || partOf(name, 3) !== "") return false;
    if (--this.#repeatedChunks < 0) this.#chunks++;
    return this.#repeatedChunks >= 0;
  }

  #compare(move: string): void {
    if (!this.#expected || this.#expected.move === move) return;
    fail(
      `task '${this.task.id}' would not survive a crash after step '${this.#expected.after}': its handler ` +
        `${this.#expected.move.slice(0, 300)}, but when it ran again from its top, it ${move.slice(0, 300)}. Let a step ` +
        "return each value that can differ between runs, and let no step set a variable that other code reads. See rules 1 and 2 in runtime/docs/start/rules.md.",
    );
  }
}
