/** The context of a handler's code. All scopes are made here, so this file shows what each one inherits. */

import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { refusal } from "../../workflow/defects.js";
import type { CallId, StepContext } from "../../workflow/task.js";
import type { BranchObserver } from "./branch-observer.js";

/** The run that owns a scope. */
export interface Owner {
  readonly branches: BranchObserver;
  readonly unhandled: Map<object, unknown>;
  noteRejection(promise: object, reason: unknown, step?: string): void;
  /** Fails the task for good, or lets it wait for a fix. */
  refuse(why: string): Error;
}

/** The main flow, an `uncancellable` block, one call of a listener, an undo, or the work of a step. A branch has the scope in which it begins. */
export interface Scope {
  readonly owner: Owner;
  /** The id of each call that names none. */
  readonly id?: CallId;
  /** Whether no cancel reaches the calls. */
  readonly isShielded: boolean;
  /** The variables of all AsyncLocalStorages with which the code begins. Without these, the code has those of the caller of `runIn`. */
  readonly carried?: AsyncResource;
  /** The undo that the code belongs to. */
  readonly undo?: object;
  /** The call of a listener that the code belongs to. */
  readonly hearing?: object;
  readonly step?: StepContext;
  readonly onTaskCall?: () => void;
}

export const scopes = new AsyncLocalStorage<Scope | undefined>();

export function runIn<T>(scope: Scope, code: () => T): T {
  // The code gets a copy, so that its `enterWith` does not reach the next try.
  const copy = scope.carried?.runInAsyncScope(() => new AsyncResource("mesh.scope"));
  return copy ? copy.runInAsyncScope(() => scopes.run(scope, code)) : scopes.run(scope, code);
}

export function mainScope(owner: Owner): Scope {
  return { owner, isShielded: false };
}

/** Returns the scope of a block or a wait inside another scope. */
export function innerScope({ owner, id, undo, hearing }: Scope, isShielded: boolean): Scope {
  return { owner, id, isShielded, undo, hearing };
}

export function shielded(scope: Scope): Scope {
  return scope.isShielded ? scope : innerScope(scope, true);
}

/** @param carried the variables at the call of `listen` */
export function listenerScope(owner: Owner, isShielded: boolean, hearing?: object, carried?: AsyncResource): Scope {
  return { owner, isShielded, carried, hearing };
}

/** Returns the scope of an undo, which has the id and the variables of its call. */
export function undoScope(owner: Owner, undo: Pick<Scope, "id" | "carried">): Scope {
  return { owner, id: undo.id, isShielded: true, carried: undo.carried, undo };
}

/** @param carried the variables at the call of `step` */
export function stepScope(owner: Owner, step: StepContext, carried?: AsyncResource, onTaskCall?: () => void): Scope {
  return { owner, isShielded: false, carried, step, onTaskCall };
}

/**
 * Fails the calling task for good or lets it wait for a fix, and throws PermanentFailure. Does nothing outside of handlers and steps.
 *
 * This is for a library whose code must not run in a task, and whose errors a caller may swallow.
 */
export function refuseInTask(why: string): void {
  const owner = scopes.getStore()?.owner;
  if (!owner) return;
  owner.refuse(why);
  throw refusal(why);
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
