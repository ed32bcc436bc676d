/** The interceptors of a client, and their chain. replay/flow/interception.ts applies them to a run. */

import { inspect } from "node:util";
import { InvalidValue } from "../values/errors.js";
import { checkHeaders, type TaskHeaders } from "./headers.js";
import { checkOptions } from "./kinds.js";
import type { StepContext } from "./task.js";

/** The parts of a task that an interceptor can set at the start. */
export interface StartChanges {
  /** Join the task's headers, and replace those of the same names. */
  readonly headers?: TaskHeaders;
  /** Replaces the task's trace, also its `tracestate`. */
  readonly traceparent?: string;
  readonly tracestate?: string;
}

/** A task that is about to start. */
export interface StartingTask extends StartChanges {
  /** For a child, PARENT:NAME. The mesh adds a number if another task has that id. */
  readonly id: string;
  readonly kind: string;
  /** For a child, only its own. The mesh adds those of the parent. */
  readonly headers: TaskHeaders;
}

/** A signal or a request that is about to be sent. */
export interface OutgoingSignal {
  readonly taskId: string;
  readonly name: string;
  readonly headers: TaskHeaders;
}

/** A task during one run. It has no calls, so an interceptor cannot change the history. */
export interface RunningTask {
  readonly id: string;
  readonly kind: string;
  /** The number of this run, from 1. A run after a wait counts, too. */
  readonly attempt: number;
  readonly key: string | undefined;
  readonly tenant: string | undefined;
  readonly headers: TaskHeaders;
  readonly traceparent: string | undefined;
  readonly tracestate: string | undefined;
}

/** The end of a run without a failure. A run is lost after a cancel, a time-out, the end of its lease or the stop of its worker. */
export type RunOutcome = "completed" | "waiting" | "continued" | "lost";

/**
 * Code around the starts, signals, runs and steps of tasks.
 *
 * ```ts
 * const tenants: Interceptor = {
 *   start: (task, next) => next({ headers: { tenant: tenant.getStore() ?? "", ...task.headers } }),
 *   run: (task, next) => tenant.run(task.headers["tenant"], next),
 * };
 * const client = new Client({ interceptors: [tenants] });
 * ```
 *
 * Each part calls `next` once, or throws. It may be async. It can replace an error by throwing another one,
 * but it cannot hide an error, and the value that it returns is only awaited.
 */
export interface Interceptor {
  /** Wraps the start of a task or of a new child, in the caller's context. For a child, an error fails the parent's attempt. */
  start?(task: StartingTask, next: (changes?: StartChanges) => Promise<void>): unknown;
  /** Wraps a signal or a request, in the caller's context. The given headers join those of the signal. */
  signal?(signal: OutgoingSignal, next: (changes?: { readonly headers?: TaskHeaders }) => Promise<void>): unknown;
  /** Wraps each run of a handler. `next` settles at every end of the run, also at a wait that does not keep it, and rejects only for a failure. */
  run?(task: RunningTask, next: () => Promise<RunOutcome>): unknown;
  /** Wraps each try of a step. `next` settles as the step's work does. */
  step?(task: RunningTask, step: StepContext, next: () => Promise<unknown>): unknown;
}

const PARTS = ["start", "run", "step", "signal"] as const;
type Part = (typeof PARTS)[number];

/** The interceptors of one client. The first is the outermost. */
export class Interceptors {
  private constructor(private readonly all: readonly Interceptor[]) {}

  /** Returns undefined if there are none. Throws InvalidValue. */
  static of(given: readonly Interceptor[] = []): Interceptors | undefined {
    if (!(given instanceof Object && Symbol.iterator in given)) throw new InvalidValue(`the option interceptors is ${brief(given)}; pass an array`);
    const all = [...given];
    for (const it of all) {
      // An interceptor of release 0.5 may have a field "signal", such as an AbortSignal.
      const types = PARTS.map((part) => typeof it?.[part]).filter((type, at) => (PARTS[at] === "signal" ? type === "function" : type !== "undefined"));
      if (types.length === 0 || types.some((type) => type !== "function")) {
        throw new InvalidValue(`${brief(it)} is no interceptor; pass an object with some of the functions ${PARTS.join(", ")}`);
      }
    }
    return all.length > 0 ? new Interceptors(all) : undefined;
  }

  has(part: Part): boolean {
    return this.all.some((it) => typeof it[part] === "function");
  }

  /** @param submit gets the headers and the trace as the last interceptor has left them */
  start<T>(id: string, kind: string, own: StartChanges, submit: (changes: StartChanges) => Promise<T>): Promise<T> {
    let task: StartingTask = { id, kind, headers: checkHeaders(own.headers ?? {}), traceparent: own.traceparent, tracestate: own.tracestate };
    const call = (it: Interceptor, next: () => Promise<T>): unknown =>
      it.start?.(task, (changes) => {
        if (changes !== undefined) task = changed(task, changes);
        return handled(next().then(() => undefined));
      });
    return this.chain("start", call, () => submit({ headers: task.headers, traceparent: task.traceparent, tracestate: task.tracestate }));
  }

  signal<T>(outgoing: OutgoingSignal, send: (headers: TaskHeaders) => Promise<T>): Promise<T> {
    let { headers } = outgoing;
    const call = (it: Interceptor, next: () => Promise<T>): unknown =>
      it.signal?.({ ...outgoing, headers }, (changes = {}) => {
        checkOptions("next() of a signal", changes, ["headers"]);
        headers = checkHeaders({ ...headers, ...checkHeaders(changes.headers ?? {}, "signal") }, "signal");
        return handled(next().then(() => undefined));
      });
    return this.chain("signal", call, () => send(headers));
  }

  run(task: RunningTask, handler: () => Promise<RunOutcome>): Promise<RunOutcome> {
    return this.chain("run", (it, next) => it.run?.(task, next), handler);
  }

  step(task: RunningTask, step: StepContext, work: () => Promise<unknown>): Promise<unknown> {
    return this.chain("step", (it, next) => it.step?.(task, step, next), work);
  }

  /** Settles when the interceptors from an index on have ended, and the work has, too. */
  private async chain<T>(part: Part, call: (it: Interceptor, next: () => Promise<T>) => unknown, work: () => Promise<T>, from = 0): Promise<T> {
    const index = this.all.findIndex((it, at) => at >= from && typeof it[part] === "function");
    if (index < 0) return work();
    const misuse = (what: string): Error => new InvalidValue(`'${part}' of interceptor ${index + 1} ${what}; call next() once and await it, or throw`);
    let inner: Promise<T> | undefined;
    let calls = 0;
    const next = (): Promise<T> =>
      handled(++calls === 1 ? (inner = this.chain(part, call, work, index + 1)) : Promise.reject(misuse(inner ? "calls next() twice" : "calls next() after its end")));
    try {
      await call(this.all[index]!, next);
    } finally {
      if (inner) await Promise.allSettled([inner]);
      else calls++; // a later call must not start the work
    }
    if (!inner || calls > 1) throw misuse(inner ? "calls next() twice" : "has ended without calling next()");
    return inner;
  }
}

function changed(task: StartingTask, changes: StartChanges): StartingTask {
  checkOptions("next() of a start", changes, ["headers", "traceparent", "tracestate"]);
  const { headers = {}, traceparent = task.traceparent, tracestate = changes.traceparent === undefined ? task.tracestate : undefined } = changes;
  return { ...task, headers: checkHeaders({ ...task.headers, ...checkHeaders(headers) }), traceparent, tracestate };
}

/** Keeps Node from ending the process if an interceptor drops a promise. The chain reports that failure. */
function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  return promise;
}

function brief(value: unknown): string {
  return inspect(value).slice(0, 120);
}
