import { messageOf } from "../../values/errors.js";
import { isRefusal } from "../../workflow/defects.js";
import { Cancelled, describe, PermanentFailure, WrongVersion } from "../../workflow/errors.js";
import type { Interceptors, RunningTask, RunOutcome, StartChanges } from "../../workflow/interceptors.js";
import type { History } from "../history/history.js";
import type { ChildTask, StepPlan } from "../history/sources.js";
import { CANCEL, CHILD, START } from "../host/entries.js";
import { type Host, ignore, LEFT } from "../host/host.js";
import type { End } from "../host/run.js";
import { runIn, scopes, stepScope } from "../host/scope.js";

/** After a step has spent so long in interceptors, the mesh is asked whether the run still holds its task. */
const LONG_WAIT_MILLIS = 100;

/**
 * Applies the interceptors to one run.
 *
 * No interceptor works in the handler's scope, so its promises are no branches of the handler,
 * and the handler's calls keep their order. The part `run` wraps the engine and not the handler's promise,
 * which stays pending at a wait.
 */
export class Interception {
  /** The error of an interceptor that has decided the end of the run. */
  failure: { readonly end: End; readonly thrown: unknown } | undefined;
  /** Resolves when the parts `run` have ended. */
  ended: Promise<unknown> | undefined;
  private view: RunningTask | undefined;
  /** The children whose interceptors still work. */
  private readonly starting = new Set<Promise<unknown>>();

  constructor(private readonly interceptors: Interceptors, private readonly host: Host, private readonly history: History) {}

  private get task(): RunningTask {
    const { host } = this;
    const { id, kind, attempt, serialKey: key, fairTenant: tenant, traceparent, tracestate } = host.run.claimed;
    if (this.view) return this.view;
    const view = { id: this.history.text(CANCEL.entry) || id, kind, attempt, key, tenant, headers: host.headers, traceparent, tracestate };
    // A kept run has one view under all its claims.
    return (this.view = Object.freeze(Object.defineProperty(view, "attempt", { get: () => host.run.claimed.attempt })));
  }

  /**
   * Settles as `complete` does, or rejects with an interceptor's error. A lost run does not wait for its interceptors.
   *
   * @param complete calls the handler, and returns the end with its result
   */
  async run(complete: () => Promise<End>, loss: AbortSignal): Promise<End> {
    const { host } = this;
    let completed: End | undefined;
    let shown: unknown;
    const inner = async (): Promise<RunOutcome> => {
      try {
        host.checkGoesOn();
        host.leave((completed = await complete())); // a stray branch must not go on while the interceptors end
      } catch (error) {
        if (!host.isOver) throw (shown = error);
      } finally {
        await Promise.allSettled(this.starting);
      }
      if (host.loss || !host.end) return "lost";
      if (host.end.error !== undefined) throw (shown = this.failure?.end === host.end ? this.failure.thrown : errorOf(host.end));
      return host.end.waitFor ? "waiting" : host.end.continueAsNew ? "continued" : "completed";
    };
    const chain = this.interceptors.run(this.task, () => scopes.run(undefined, inner)).catch((error: unknown) => {
      if (!host.isOver) throw error;
      if (error !== shown) this.fail(error);
    });
    this.ended = chain.catch(ignore);
    if (!loss.aborted) await Promise.race([chain, new Promise((resolve) => loss.addEventListener("abort", resolve))]);
    if (completed) return completed;
    throw LEFT;
  }

  /** Returns the work of a step inside the parts `step`. */
  step(work: StepPlan["work"]): StepPlan["work"] {
    if (!this.interceptors.has("step")) return work;
    const { host } = this;
    return (step) => {
      const beganAt = performance.now();
      return this.interceptors.step(this.task, step, async () => {
        if (performance.now() - beganAt > LONG_WAIT_MILLIS && host.takesWork) await scopes.run(undefined, () => host.run.confirm?.());
        step.signal.throwIfAborted(); // the try may have timed out while an interceptor was waiting
        if (!host.takesWork) throw host.loss ?? new Cancelled("the run has ended without this step");
        return await runIn(stepScope(host, step), () => work(step));
      });
    };
  }

  /**
   * Returns the fields of a new child after the parts `start`, or undefined if there are none.
   * A refusal ends the run: a handler that caught it could not be replayed, because the history lacks that child.
   */
  child<T>({ entry, ownId }: ChildTask, kind: string, own: StartChanges, fieldsOf: (changes: StartChanges) => T): Promise<T> | undefined {
    if (!this.interceptors.has("start")) return undefined;
    const id = ownId ?? `${this.host.run.claimed.id}:${CHILD.subject(entry)}`;
    return scopes.run(undefined, () => {
      const fields: Promise<T> = this.interceptors
        .start(id, kind, own, async (changes) => fieldsOf(changes))
        .catch((error: unknown) => {
          this.history.requests.withdrawFrom(START.of(entry));
          this.fail(error);
          throw LEFT;
        })
        .finally(() => this.starting.delete(fields));
      this.starting.add(fields);
      return fields;
    });
  }

  /** Fails the attempt, also in place of a result or a wait. */
  private fail(thrown: unknown): void {
    const { host } = this;
    const isTooLate = host.loss || host.isEvicted || host.end?.error !== undefined;
    if (isTooLate) return host.run.warn(`an interceptor has failed after the end of the run: ${describe(thrown)}`, thrown);
    this.failure = { end: endAfter(thrown, host), thrown };
    host.end = undefined;
    host.leave(this.failure.end);
  }
}

function endAfter(thrown: unknown, host: Host): End {
  if (thrown instanceof WrongVersion || (host.hasFixMark && isRefusal(thrown))) return { error: messageOf(thrown), wrongVersion: true };
  return thrown instanceof PermanentFailure ? { error: messageOf(thrown), permanent: true } : { error: describe(thrown) };
}

function errorOf({ error, permanent, wrongVersion }: End): Error {
  return new (wrongVersion ? WrongVersion : permanent ? PermanentFailure : Error)(error);
}
