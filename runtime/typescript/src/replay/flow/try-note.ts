/** Tells the auction how a run went. See "How a run went" in docs/internals/histories.md. */

import { Cancelled, describe, withCauses, WrongVersion } from "../../workflow/errors.js";
import type { Step } from "../history/sources.js";
import { NOTE, SETTLED, TRY } from "../host/entries.js";
import type { Host } from "../host/host.js";
import type { End, StepRequest } from "../host/run.js";
import type { Outcome } from "./tries.js";

const MAX_ERROR_CHARS = 200;

/** Gathers the ends of the steps' work, from the start of a run or from its last wait. */
export class TryNote {
  /** Undefined until a step has ended. */
  private verdict: "good" | "none" | undefined;
  /** Outranks that verdict. */
  private failure: { readonly verdict: "failed" | "last"; readonly error: string } | undefined;

  constructor(private readonly host: Host, private readonly isPermanent: (step: Step, error: unknown) => boolean) {}

  /** Learns of the end of a try, before the step counts its retry. */
  noteEnd(step: Step, outcome: Outcome, isStopped: boolean): void {
    this.verdict = "result" in outcome && !step.name.startsWith("mesh.") ? "good" : (this.verdict ?? "none");
    if ("result" in outcome || isStopped) return;
    const { error } = outcome;
    if (this.isPermanent(step, error) || error instanceof WrongVersion || withCauses(error).some((it) => it instanceof Cancelled)) return;
    this.noteFailure(describe(error), step.plan.retries - (step.retried - step.forgiven) === 1);
  }

  noteFailure(error: string, isNextTryLast = false): void {
    if (!this.failure || (isNextTryLast && this.failure.verdict === "failed")) this.failure = { verdict: isNextTryLast ? "last" : "failed", error };
  }

  /** Forgets the failures that the handler has caught, because it calls them permanent. */
  forgetFailures(): void {
    this.failure = undefined;
  }

  /** Returns the requests of an end or a wait with the note, and begins anew. Their first and last ones stay. */
  addTo(requests: StepRequest[], end: End): StepRequest[] {
    const { failure, verdict: ofSteps } = this;
    this.failure = this.verdict = undefined;
    const implied = verdictOf(end);
    const hasReturned = implied === "good" && !requests.some((it) => it.name === SETTLED.entry);
    const verdict = failure?.verdict ?? (hasReturned ? "good" : (ofSteps ?? "none"));
    if (!this.host.isAtLevel5 || (!ofSteps && verdict === implied)) return requests;
    const value = failure ? `${verdict} ${beginningOf(failure.error)}` : verdict;
    const at = requests.findLastIndex((it) => !NOTE.has(it.name)) + 1;
    return [...requests.slice(0, at), { name: TRY.entry, value }, ...requests.slice(at)];
  }
}

/** Returns what the mesh assumes without a note. */
function verdictOf({ error, permanent, waitFor, wrongVersion }: End): "good" | "none" | "failed" {
  if (error === undefined) return waitFor ? "none" : "good";
  return permanent || wrongVersion ? "none" : "failed";
}

function beginningOf(error: string): string {
  return [...error.slice(0, 2 * MAX_ERROR_CHARS)].slice(0, MAX_ERROR_CHARS).join("").replace(/\p{Surrogate}/gu, "?");
}
