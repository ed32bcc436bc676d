/** Runs the next tasks of a key together with its head. See "Batches of a key" in docs/internals/histories.md. */

import { type Data, dataOf, field, sizeOf } from "../values/data.js";
import { MeshError } from "../workflow/errors.js";
import type { Kind } from "../workflow/kinds.js";
import { policyOf } from "../workflow/policies.js";
import { BATCH, BATCH_KEY, BATCH_RESULT, KEY_STATE, NEXT_KEY_STATE, POLICY } from "./host/entries.js";
import type { Claimed, Execution, Report, Run, StepRequest } from "./host/run.js";

/** After so long, no further task begins. */
const BEGIN_MILLIS = 50;
/** After so long, the report leaves without the task that still works. */
const END_MILLIS = 250;
const MAX_REPORT_BYTES = 128 * 1024;

/** The run of a key's head. */
export interface Head extends Pick<Run, "claimed" | "interceptors" | "isAs04"> {
  /** By the monotonic clock. */
  readonly startedAt: number;
  /** Calls the kind's handler for a task of the batch. */
  begin(run: Run): Execution;
  warnOf(id: string, message: string, error?: unknown): void;
}

/**
 * Returns the head's report with the results of its batch, if its kind has `onlyState`. Never rejects.
 *
 * @param state the key's state after the head; undefined if the head has no key
 */
export function withBatch(head: Head, kind: Kind, report: Report, state: Data | undefined): Report | Promise<Report> {
  if (!kind.onlyState || state === undefined || (head.claimed.level ?? 0) < 3 || !hasResult(report)) return report;
  return runBatch(head, kind, report, state);
}

async function runBatch(head: Head, kind: Kind, report: Report, state: Data): Promise<Report> {
  const steps: StepRequest[] = [...report.steps, { name: BATCH.entry, value: "" }];
  let bytes = sizeOf(dataOf(report, "result")) + bytesOf(steps);
  let running: Execution | undefined;
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(void running?.abort()), head.startedAt + END_MILLIS - performance.now());
  });
  for (const task of head.claimed.batch ?? []) {
    if (performance.now() - head.startedAt >= BEGIN_MILLIS) break;
    running = head.begin(cutOff(head, kind, task, state));
    const own = await Promise.race([running.report, late]);
    if (!own || !hasResult(own) || own.steps.some((it) => it.name !== NEXT_KEY_STATE.entry)) break;
    const requests = own.steps.map((it): StepRequest => ({ ...it, name: BATCH_KEY.of(task.ticket) }));
    requests.push({ name: BATCH_RESULT.of(task.ticket), ...field("value", dataOf(own, "result")) });
    if ((bytes += bytesOf(requests)) > MAX_REPORT_BYTES) break;
    steps.push(...requests);
    state = running.keyState ?? state;
  }
  clearTimeout(timer);
  return { ...report, steps };
}

/** Returns a run that ends when it needs the mesh. Its history is not empty, so no step begins before a report. */
function cutOff(head: Head, kind: Kind, task: Claimed, state: Data): Run {
  const { notes, level } = head.claimed;
  const steps = [{ name: KEY_STATE.entry, ...field("value", state) }, { name: POLICY.entry, value: policyOf(kind) }];
  return {
    claimed: { ...task, notes, level, steps },
    interceptors: head.interceptors,
    isAs04: head.isAs04,
    store: refuse,
    read: refuse,
    upload: refuse,
    download: refuse,
    progress: () => undefined,
    warn: (message, error) => head.warnOf(task.id, message, error),
  };
}

function refuse(): Promise<never> {
  return Promise.reject(new MeshError("a task in the batch of a key needs the mesh, so it gets a run of its own", 409, "conflict"));
}

function hasResult({ result, resultBase64 }: Report): boolean {
  return (result ?? resultBase64) !== undefined;
}

function bytesOf(requests: readonly StepRequest[]): number {
  return requests.reduce((sum, it) => sum + it.name.length + sizeOf(dataOf(it, "value")), 0);
}
