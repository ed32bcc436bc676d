/** Says how an operator gets a task past its failed undo. */

import { withCauses } from "../../workflow/errors.js";
import type { Flow } from "../flow/flow.js";
import { type Source, Step } from "../history/sources.js";
import { ANNOUNCED, CHILD, REFUSED, START, SUPPLIED, UNKNOWN } from "../host/entries.js";
import { readChildStart } from "../host/entry-values.js";

const RETRY = "fix the cause, and retry this task";

/** @param calls the steps and children of the undo */
export function remedyAfter(flow: Flow, calls: readonly Source[], error: unknown): string {
  const sources = withCauses(error).map((it) => flow.failedSources.get(it));
  const thrown = calls.find((it) => sources.includes(it));
  if (thrown) return remedyFor(flow, thrown);
  const caught = calls.findLast((it) => it.isSeen && !flow.hasResult(it));
  if (caught && !flow.history.has(caught.failedEntry)) return remedyFor(flow, caught);
  return `${RETRY}; if the cause is the stored outcome of a call, run this task again from that call`;
}

function remedyFor({ history, steps }: Flow, failed: Source): string {
  const brief = CHILD.subject(failed.entry);
  const name = history.has(brief) || [...steps.all].some((it) => it.name === brief) ? failed.entry : brief;
  const hasBegun = history.has(ANNOUNCED.of(failed.entry));
  const runsOnce = (failed instanceof Step && failed.plan.isAtMostOnce && hasBegun) || [UNKNOWN, SUPPLIED].some((it) => history.has(it.of(failed.entry)));
  const rerun = `run this task again from '${name}'`;
  // A retry would only replay a stored failure, or the refusal of a child.
  if (history.has(failed.failedEntry) || history.has(REFUSED.of(failed.entry))) {
    if (!runsOnce) return `fix the cause, and ${rerun}`;
    return `if '${name}' has had no effect, fix the cause, and ${rerun}; otherwise terminate this task, and undo the rest by hand`;
  }
  if (runsOnce) return `'${name}' does not run again, so see that its work is done, and supply its result`;
  if (failed instanceof Step) return RETRY;
  const { id } = readChildStart(history.text(START.of(failed.entry)));
  return `fix the cause, and retry its child ${id} and then this task; if that child cannot go on, ${rerun}`;
}
