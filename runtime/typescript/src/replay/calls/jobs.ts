/** Runs the handler of a job as the one step of its task. */

import { byLibrary } from "../../workflow/defects.js";
import type { Job, JobHandler } from "../../workflow/job.js";
import type { RunningStep, SagaHandler, TaskContext } from "../../workflow/task.js";
import type { Flow } from "../flow/flow.js";

/** The step gets the retries that the task has left. `RunReport` ends the task when the step has used them up. */
export function asOneStep({ host, kind }: Flow, handler: JobHandler): SagaHandler {
  const { failures = 0, ownRetries = kind.retries, ownPauses } = host.run.claimed;
  const backoff = ownPauses && { first: ownPauses[0], longest: ownPauses[1] };
  const options = byLibrary({ retries: Math.max(0, ownRetries - failures), backoff, result: kind.result });
  return (payload, task) => task.step("job", (step) => handler(payload, jobOf(task, step)), options);
}

function jobOf(task: TaskContext, step: RunningStep): Job {
  const { id, kind, token, key, tenant, traceparent, tags, headers } = task;
  const { signal, checkpoint, emit } = step;
  return {
    id, kind, token, key, tenant, traceparent, tags, headers, signal, checkpoint, emit,
    get idempotencyKey() {
      return step.idempotencyKey;
    },
    get tryNumber() {
      return step.tryNumber;
    },
    progress: (note) => task.progress(note),
    warn: (warning) => task.warn(warning),
  };
}
