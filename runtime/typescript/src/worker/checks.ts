/** Asks the mesh whether it still wants the runs of a worker. */

import type { TaskView } from "../client/views.js";
import { type Api, BRIEFLY } from "../http/api.js";
import { pause } from "../http/peers.js";
import type { Claimed } from "../replay/host/run.js";
import type { WaitingTasks } from "../replay/host/waiting-tasks.js";
import { Cancelled } from "../workflow/errors.js";

/** So many of the longest ids fit into the URL of a request. */
export const IDS_PER_REQUEST = 30;
const PARKED_CHECK_MILLIS = 1_000;
const PARKED_PER_CHECK = 300;

/** A task, or the code of an error in its place. */
type Answer = Partial<TaskView>;

/** Returns the answers in the order of the ids. */
export function askFor(api: Api, ids: readonly string[], signal: AbortSignal): Promise<Answer[]> {
  return api.json({ method: "GET", path: `/v1/tasks?ids=${ids.join()}`, headers: BRIEFLY, signal, timeoutMillis: 3_000, patienceMillis: 0 });
}

/** Returns the reason to abort a run that has a slot, if there is one. */
export function whyUnwanted(claimed: Claimed, answer: Answer): Error | undefined {
  const { status, token } = answer;
  if (isVague(answer) || ((status === "awarded" || status === "running") && token === claimed.token)) return undefined;
  if (status === "cancelled" || status === "expired") return new Cancelled(`task '${claimed.id}' is ${status}`);
  return new Error(`the run of task '${claimed.id}' has timed out, or the task has gone to another worker`);
}

/** Returns whether no claim can resume the run that has parked with this token. */
export function hasMovedOn(parkedToken: number, answer: Answer): boolean {
  const { status, token = parkedToken } = answer;
  const isOpen = status === "queued" || status === "awarded" || status === "running";
  return !isVague(answer) && (!isOpen || token !== parkedToken);
}

/** Evicts the parked runs whose tasks have moved on, until the signal aborts. */
export async function watchParked(api: Api, waiting: WaitingTasks, signal: AbortSignal): Promise<void> {
  for (; !signal.aborted; await pause(PARKED_CHECK_MILLIS, signal)) {
    const due = waiting.nextToCheck(PARKED_PER_CHECK);
    while (due.length > 0 && !signal.aborted) {
      const runs = due.splice(0, IDS_PER_REQUEST);
      const answers = await askFor(api, runs.map(([id]) => id), signal).catch((): Answer[] => []);
      // A run that has been resumed meanwhile ignores the eviction from its earlier wait.
      for (const [index, [, parked]] of runs.entries()) if (hasMovedOn(parked.token, answers[index] ?? {})) void parked.evict();
    }
  }
}

function isVague({ status, error, stale }: Answer): boolean {
  return stale === true || (!status && error !== "gone" && error !== "not-found");
}
