import type { History } from "../history/history.js";
import type { Step } from "../history/sources.js";
import { unsent } from "../history/unsent-requests.js";
import { START, SUPPLIED } from "../host/entries.js";

/** How long a try that has timed out, or has lost its run, may still work. */
export const LOST_MILLIS = 30_000;

/** Starts and finds the timers of tries that may still work elsewhere. See "Lost tries" in docs/internals/histories.md. */
export class LostTries {
  /** The steps with a lost try that has no timer yet. */
  readonly untimed = new Set<Step>();

  constructor(private readonly history: History) {}

  meet(step: Step): void {
    const { history } = this;
    for (; history.has(START.of(step.lostTimer(1))); step.lost++) history.meet(step.lostTimer(1));
    if (history.notedSteps.has(step.name) && !history.has(step.name)) this.untimed.add(step);
  }

  /** The failure of one try says nothing about another, but a supplied failure does. The tries of a step that stands no longer matter. */
  isKnown({ name, stands }: Step): boolean {
    return stands || this.history.has(name) || this.history.has(SUPPLIED.of(name));
  }

  startTimers(isNeeded: (step: Step) => boolean): void {
    for (const step of this.untimed) {
      if (!isNeeded(step)) continue;
      this.untimed.delete(step);
      if (this.isKnown(step)) continue;
      step.lost++;
      this.history.add(unsent(START.of(step.lostTimer()), { name: step.lostTimer(), timerMillis: LOST_MILLIS }));
    }
  }

  /** Returns the timers that are not over, unless the step's outcome is known. */
  openTimers(step: Step): string[] {
    if (this.isKnown(step)) return [];
    return Array.from({ length: step.lost }, (_, index) => step.lostTimer(index + 1 - step.lost)).filter((it) => !this.history.has(it));
  }
}
