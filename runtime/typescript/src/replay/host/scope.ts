/** Tells which run, step and `uncancellable` block the present code belongs to. */

import { AsyncLocalStorage } from "node:async_hooks";
import { PermanentFailure } from "../../workflow/errors.js";
import type { CallId, StepContext } from "../../workflow/task.js";
import type { BranchObserver } from "./branch-observer.js";

/** The run that owns a scope. */
export interface Owner {
  readonly branches: BranchObserver;
  readonly unhandled: Map<object, unknown>;
  noteRejection(promise: object, reason: unknown, step?: string): void;
  /** Fails the task for good. */
  refuse(why: string): Error;
}

export interface Scope {
  readonly owner: Owner;
  readonly isShielded?: boolean;
  /** The undo that runs, with the id of its call. */
  readonly undo?: { readonly id: CallId | undefined };
  /** The call of a listener. */
  readonly hearing?: object;
  readonly step?: StepContext;
  readonly onTaskCall?: () => void;
}

export const scopes = new AsyncLocalStorage<Scope | undefined>();

/**
 * Fails the calling task for good, and throws PermanentFailure. Does nothing outside of handlers and steps.
 *
 * This is for a library whose code must not run in a task, and whose errors a caller may swallow.
 */
export function refuseInTask(why: string): void {
  const owner = scopes.getStore()?.owner;
  if (!owner) return;
  owner.refuse(why);
  throw new PermanentFailure(why);
}

const owners = new WeakMap<object, Owner>();
let isWatching = false;

/**
 * Gives the unhandled rejections of handlers and steps to their runs. All others take their usual way.
 *
 * A listener could not do this: it would turn off Node's default for the whole program, and the
 * program's own listener, which often exits, would still be called.
 */
export function watchRejections(): void {
  if (isWatching) return;
  isWatching = true;
  const emit = process.emit.bind(process) as (event: string, ...args: unknown[]) => boolean;
  process.emit = ((event: string, ...args: object[]): boolean =>
    (event === "unhandledRejection" && takeRejection(args[0], args[1] as object)) ||
    (event === "rejectionHandled" && takeBack(args.at(-1) as object)) || // Deno passes the reason first
    emit(event, ...args)) as typeof process.emit;
  if (process.versions["bun"] ?? process.versions["deno"]) listen();
}

/** Bun does not call `process.emit`, and Deno does so only if there is a listener. Without another listener, both end the process as usual. */
function listen(): void {
  process.on("rejectionHandled", takeBack);
  process.on("unhandledRejection", (reason, promise) => {
    if (takeRejection(reason, promise) || process.listenerCount("unhandledRejection") > 1) return;
    setImmediate(() => {
      throw reason;
    });
  });
}

/** Returns whether a rejection belongs to a run. */
function takeRejection(reason: unknown, promise: object): boolean {
  const scope = scopes.getStore();
  if (!scope) return false;
  owners.set(promise, scope.owner);
  scope.owner.noteRejection(promise, reason, scope.step?.name);
  return true;
}

function takeBack(promise: object): boolean {
  owners.get(promise)?.unhandled.delete(promise);
  return owners.has(promise);
}
