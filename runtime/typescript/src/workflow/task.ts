/** What a handler sees. */

import type { Duration } from "../values/durations.js";
import type { Schema } from "../values/schema.js";
import type { TaskHeaders } from "./headers.js";
import type { Backoff, ErrorClass, Kind, Signal } from "./kinds.js";
import type { TaskOptions } from "./options.js";

export type Handler<P = unknown, R = unknown> = (payload: P, task: Task) => R | PromiseLike<R>;

/** A handler that takes all calls of its context. Every `Handler` is one. */
export type ContextHandler<P = unknown, R = unknown> = (payload: P, task: TaskContext) => R | PromiseLike<R>;

/** A handler that also takes the calls of exact kinds. Every `ContextHandler` is one. */
export type ExactHandler<P = unknown, R = unknown> = (payload: P, task: ExactContext) => R | PromiseLike<R>;

/** A handler that also takes `dropUndos`. Every `ExactHandler` is one. */
export type SagaHandler<P = unknown, R = unknown> = (payload: P, task: SagaContext) => R | PromiseLike<R>;

/** The outcome of a step, a child, a timer or a signal. Await it, or give it to `all` or `first`. */
export interface Pending<T> extends Promise<T> {
  readonly [Symbol.toStringTag]: "Pending";
}

export interface Child<R> extends Pending<R> {
  /** Returns PARENT:NAME, unless another task has that id, or the child has a `taskId`. */
  id(): Promise<string>;
}

/** A child that its exact parent can signal and cancel. Both calls are recorded, and take effect at the handler's next wait. */
export interface ChildHandle<R> extends Child<R> {
  /** Sends a signal, which arrives once and in order. */
  signal<T>(signal: Signal<T> | string, value: NoInfer<T>): Promise<void>;
  /** Cancels the child, also a detached one. Await the child to learn whether it has completed all the same. */
  cancel(): Promise<void>;
}

/** A step that its exact handler can stop. */
export interface StepHandle<T> extends Pending<T> {
  /** Aborts the working try, unless the step has `atMostOnce`, and allows no other. The step fails with StepStopped, unless that try returns all the same. */
  cancel(): Promise<void>;
}

/** The call that an undo takes back. */
export interface Undone<T> {
  /** The idempotency key of a step, or the task id of a child. The other system may never have seen this key. */
  readonly key: string;
  /** False for a step that has failed, was interrupted or has lost its run. Such a step may still have had its effect. */
  readonly hasResult: boolean;
  readonly result: T;
}

/** One try of a step. */
export interface StepContext {
  /** Aborts after a cancel, a time-out or a lost lease, and when the run ends without this step. */
  readonly signal: AbortSignal;
  /** The step's name in the history. Give other systems the `idempotencyKey` instead. */
  readonly name: string;
  /** Like `Task.emit`, but also for callbacks that have lost the step's async context. */
  readonly emit: (chunk: string | Uint8Array) => Promise<void>;
}

/** How far a long step has come, for its next try. */
export interface Checkpoint {
  /** Returns the value that this step has saved last, in any try. Rejects with WrongVersion if that does not fit the schema. */
  readonly load: <T>(schema?: Schema<T>) => Promise<T | undefined>;
  /** Stores a value, and resolves when a majority has it. Rejects with PermanentFailure if those of the task's open steps exceed 32 KiB. */
  readonly save: <T>(value: T, schema?: Schema<T>) => Promise<void>;
}

/** One try of a step of a `TaskContext`. */
export interface ResumableStep extends StepContext {
  readonly checkpoint: Checkpoint;
}

/** One try of a step, with all that the library tells its work. */
export interface RunningStep extends ResumableStep {
  /** A UUID that is the same in each try of this step, and belongs to no other step. Below feature level 4, reading it fails the task. */
  readonly idempotencyKey: string;
  /** The number of this try, from 1. A try that a crash has cut off repeats its number. */
  readonly tryNumber: number;
  /** Shows that the work goes on, for the option `heartbeatTimeout`. It sends nothing, so call it as often as you like. */
  readonly heartbeat: () => void;
}

/** The work of a step: any function that takes a `RunningStep`. */
export interface StepWork<T> {
  (step: RunningStep): T | PromiseLike<T>;
  /** Every function has this. It lets TypeScript accept a test's own `TaskContext` that passes only a `ResumableStep`. */
  readonly name: string;
}

/** Any text, or an integer, which counts as its decimal text. */
export type CallId = string | number | bigint;

export interface CallOptions {
  /** Tells this call from the others of its name, as the id of an item in a loop does. Only exact kinds use it. */
  readonly id?: CallId;
}

export interface StepOptions<T> extends CallOptions {
  /** Those of the kind by default. */
  readonly retries?: number;
  readonly backoff?: Backoff;
  /** Of each try, which then fails with TimedOut, or with OutcomeUnknown if the step has `atMostOnce`. */
  readonly timeout?: Duration;
  /** A try also times out if this time passes without a heartbeat, a checkpoint or a chunk. */
  readonly heartbeatTimeout?: Duration;
  /** The classes of errors that count as a PermanentFailure, besides those of the kind. */
  readonly doNotRetry?: readonly ErrorClass[];
  readonly result?: Schema<T>;
  /** The inputs of the work, as plain data. In an exact kind, the test kit compares them. Other kinds match the calls of one name by them. */
  readonly args?: unknown;
  /** Keeps the task's retries from running the step again. The step's own retries are then 0 by default. */
  readonly finalFailure?: boolean;
  /** Never starts the step twice. After a crash during its work, the step fails with OutcomeUnknown. Implies `finalFailure`. */
  readonly atMostOnce?: boolean;
  /**
   * Marks the work as harmless to repeat, like a read. Such steps follow each other without waiting for the mesh, so a crash may
   * repeat up to 32 of them, with other results. No other call takes effect before their results are stored. Needs an exact kind.
   */
  readonly repeatable?: boolean;
  /** Learns that the work has made a call that only the handler may make. That call then does nothing and never ends, instead of failing the task. */
  readonly onTaskCall?: () => void;
  /** Takes the step back once it may have begun, also if it has no result. This is code of the handler, so it works in steps. Needs an exact kind. */
  undo?(this: void, was: Undone<T | undefined>): unknown;
}

export interface ChildOptions extends Omit<TaskOptions, "id"> {
  /** Whether the child goes on when its parent is cancelled. */
  readonly detached?: boolean;
}

export interface ExactChildOptions<R> extends ChildOptions, CallOptions {
  /** The id of the child's task, in place of PARENT:NAME. If another task has this id, the child fails without running. */
  readonly taskId?: string;
  /** Takes the child back if it has completed. Any other child undoes its own work. */
  undo?(this: void, was: Undone<R>): unknown;
}

/** A signal whose sender waits for one reply. */
export interface Request<T, R> {
  readonly value: T;
  readonly reply: (value: R) => Promise<void>;
}

/** A request with the headers of its sender. `Request` lacks these parts, so that a test's own one stays valid. */
export interface ExactRequest<T, R> extends Request<T, R> {
  readonly headers: TaskHeaders;
  /** Refuses the request in place of a reply, so that its sender gets Rejected. Needs an exact kind. */
  readonly reject: (reason: string) => Promise<void>;
}

/** Code of the handler that gets each signal of a name. Its result is only awaited; answer a sender through `request`. */
export type SignalListener<T, R> = (value: T, request: ExactRequest<T, R>) => unknown;

export interface Listening {
  /** Leaves the later signals of this name for a wait, or for another listener. */
  readonly close: () => void;
}

export interface SendOptions extends CallOptions {
  /** Join the headers of the handler's own task, which the signal has by default. */
  readonly headers?: TaskHeaders;
}

export interface Vote {
  readonly question: string;
  readonly voters: readonly string[];
  readonly needed: number;
  readonly within: Duration;
}

export interface Verdict {
  readonly status: "approved" | "rejected" | "expired";
  /** The id in /v1/decisions. */
  readonly decision: string;
  readonly votes: Readonly<Record<string, boolean>>;
}

/**
 * A task as its handler sees it. The handler of a `kind.workflow` gets a `SagaContext`, which has these calls and more.
 *
 * ```ts
 * worker.handle(kind.workflow<number, string>("order"), async (cents, task) => {
 *   const receipt = await task.step("charge", (step) => charge(cents, step.idempotencyKey));
 *   await task.sleep("1d");
 *   return receipt;
 * });
 * ```
 *
 * After a failure or a wait, the handler runs again from its top, and its calls return what they have returned
 * before, in the same order. So I/O, clocks and chance belong in steps.
 * In an exact kind, a name that is used again needs an `id`. In other kinds, it becomes NAME.2.
 */
export interface Task {
  readonly id: string;
  readonly kind: string;
  /** The number of this run, from 1. A run after a wait counts, too. */
  readonly attempt: number;
  /** The fencing token: a later run has a greater one. */
  readonly token: number;
  readonly key: string | undefined;
  readonly tenant: string | undefined;
  readonly traceparent: string | undefined;
  /** The tags at the start of this run. */
  readonly tags: Readonly<Record<string, string>>;
  /** Aborts after a cancel, a time-out or a lost lease. It serves handlers without steps. The cancel of an exact workflow aborts only steps. */
  readonly abortSignal: AbortSignal;

  /** Starts a step, whose work begins at the handler's next wait. A step that has finished does not run again. */
  step<T>(name: string, work: (step: StepContext) => T | PromiseLike<T>, options?: StepOptions<T>): Pending<T>;
  /** Starts the task ID:name. Without a result, it rejects with its own error or with NotCompleted. */
  child<P, R>(name: string, kind: Kind<P, R> | string, payload: NoInfer<P>, options?: ChildOptions & CallOptions): Child<R>;
  /** Starts a vote as the child ID:name. */
  vote(name: string, vote: Vote, options?: CallOptions): Child<Verdict>;
  /** Starts a timer that is known by its order. */
  sleep(span: Duration): Pending<void>;
  /** Starts a timer that is known by its name. */
  timer(name: string, span: Duration, options?: CallOptions): Pending<void>;
  /** Returns the next signal of a name, which is taken when it is awaited or comes first. */
  signal<T>(signal: Signal<T> | string): Pending<T>;
  /** Takes the next signal, or rejects with TimedOut and leaves a late signal for the next call. */
  signal<T>(signal: Signal<T> | string, options: { readonly timeout: Duration }): Promise<T>;
  /** Returns the next signal as a request. */
  request<T, R>(signal: Signal<T, R> | string): Pending<Request<T, R>>;
  request<T, R>(signal: Signal<T, R> | string, options: { readonly timeout: Duration }): Promise<Request<T, R>>;
  /** Returns the result of a task in `after` or `afterAny`. */
  resultOf<T>(id: string, schema?: Schema<T>): Pending<T>;
  /** Waits until all have ended, unlike Promise.all. Returns their results, or throws the first failure listed. */
  all<const T extends readonly Pending<unknown>[]>(pending: T): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }>;
  /** Returns the index or key of the first to end. Signals that lose stay, and the task waits for no step that loses. */
  first(name: string, pending: readonly Pending<unknown>[]): Promise<number>;
  first<K extends string>(name: string, pending: Readonly<Record<K, Pending<unknown>>>): Promise<K>;
  /** Runs a block whose calls go on after a cancel. Its children are detached. */
  uncancellable<T>(block: () => T | PromiseLike<T>): Promise<T>;
  /** Returns false for a task that older code has taken beyond this point, and else true. */
  version(name: string): boolean;
  /** Starts the task afresh under its id. The published state and the signals that were not taken stay. */
  continueAsNew(payload?: unknown): Promise<never>;

  /** Sets the state that readers of the task see from the next step or wait on. */
  publish(state: unknown): void;
  /** Sets a tag, by which `client.tasks` finds the task. Later children inherit it. */
  tag(name: string, value: string): void;
  /** Returns a copy of the state of the task's key, if it has one. */
  keyState<T>(schema?: Schema<T>): Promise<T | undefined>;
  /** Sets the state that the key gets with the task's result, or in an exact workflow with its next call; undefined removes it. */
  setKeyState<T>(state: T | undefined, schema?: Schema<T>): void;
  /** Adds a chunk to the task's stream, also inside a step. Resolves when there is room for more. */
  emit(chunk: string | Uint8Array): Promise<void>;
  /** Shows a note with the task, also inside a step. */
  progress(note: string): void;
}

/** A handler's task, with its headers, time and chance as steps, checkpoints, `giveUp`, `warn` and `winner`. `Task` lacks these, so that a test's own `Task` stays valid. */
export interface TaskContext extends Task {
  /** The headers from the start of the task, and for a child also those of its parent. */
  readonly headers: TaskHeaders;
  /** Whether this run follows the rules of exact kinds. A task that has begun before its kind was exact does not. */
  readonly isExact?: boolean;
  /** Starts a step as `Task.step` does. Its work also gets a `checkpoint`, its `idempotencyKey` and its `tryNumber`. */
  step<T>(name: string, work: StepWork<T>, options?: StepOptions<T>): Pending<T>;
  step<T>(name: string, work: (step: ResumableStep) => T | PromiseLike<T>, options?: StepOptions<T>): Pending<T>;
  step<T>(name: string, work: (step: StepContext) => T | PromiseLike<T>, options?: StepOptions<T>): Pending<T>;
  /** Returns the time of the first run that has come here, as the step `mesh.now.N`. */
  now(): Pending<Date>;
  /** Returns a random UUID, as the step `mesh.uuid.N`. */
  uuid(): Pending<string>;
  /** Returns a random number in [0, 1), as the step `mesh.random.N`. */
  random(): Pending<number>;
  /**
   * Keeps a step, such as a loser of `first`, from starting or being retried until the handler waits for it again.
   * A try that works now goes on, but the task does not wait for it. An exact task aborts that try at its end, and can also give up a child, which cancels it.
   */
  giveUp(step: Pending<unknown>): void;
  /** Adds a line to the task's warnings and to the worker's log, also inside a step. A repeated line counts once. */
  warn(warning: string): void;
  /**
   * Waits for the task that has superseded a child, or for whichever task runs in its place in the end. Fails as that task does.
   *
   * @param id the `supersededBy` of the child's NotCompleted
   */
  winner<P, R>(kind: Kind<P, R> | string, id: string): Child<R>;
}

/**
 * A handler's task, with further calls, of which some need an exact kind. `TaskContext` lacks these, so that a test's own one stays valid.
 *
 * ```ts
 * await task.step("pay", (step) => bank.charge(step.idempotencyKey), {
 *   undo: (was) => task.step("refund", () => bank.refund(was.key)),
 * });
 * await task.child("ship", shipping, order); // a cancel or a failure for good refunds
 * ```
 */
export interface ExactContext extends TaskContext {
  /** Whether the handler repeats what an earlier run has done; false inside a step. Use it for logs and metrics, and never to choose a call. */
  readonly isReplaying: boolean;
  /** Wraps any logger, such as `console`, so that it is silent while `isReplaying`. */
  logger<L extends object>(logger: L): L;
  step<T>(name: string, work: (step: RunningStep) => T | PromiseLike<T>, options?: StepOptions<T>): StepHandle<T>;
  request<T, R>(signal: Signal<T, R> | string): Pending<ExactRequest<T, R>>;
  request<T, R>(signal: Signal<T, R> | string, options: { readonly timeout: Duration }): Promise<ExactRequest<T, R>>;
  /**
   * Gives each signal or request of a name to a listener while the handler waits. Needs an exact kind.
   *
   * One listener runs at a time, and all other waits are paused until it returns. It may make any call except `until`,
   * `unwind` and `continueAsNew`. Its error is a failure of the handler that no `catch` sees.
   */
  listen<T, R>(signal: Signal<T, R> | string, listener: SignalListener<T, R>): Listening;
  /** Returns true once a listener or another branch has made the condition hold, or false after the time-out. Needs an exact kind. */
  until(condition: () => unknown, options?: { readonly timeout?: Duration }): Promise<boolean>;
  /** Returns the sender's headers of the last signal of this name that the handler or a listener has got. */
  headersOf(signal: Signal | string): TaskHeaders;
  /** Starts a step that sends another task a signal, once. Its result is false if no such task is open. */
  signalTask<T>(name: string, taskId: string, signal: Signal<T> | string, value: NoInfer<T>, options?: SendOptions): Pending<boolean>;
  /** Starts a step that cancels another task. Its result is false if no such task is open. */
  cancelTask(name: string, taskId: string, options?: CallOptions): Pending<boolean>;
  /** Starts a step that acts as `Client.signalOrStart` does, once. A new task gets the headers and the trace of this one. */
  signalOrStart<P, T>(
    name: string,
    kind: Kind<P> | string,
    payload: NoInfer<P>,
    taskOptions: TaskOptions & { readonly id: string },
    signal: Signal<T> | string,
    value: NoInfer<T>,
    options?: SendOptions,
  ): Pending<boolean>;
  /** Replaces `version` once no open task takes the old way. Remove this call when the tasks from before it have ended. Needs an exact kind. */
  retireVersion(name: string): void;
  /** Removes a tag. Needs an exact kind. */
  untag(name: string): void;
  child<P, R>(name: string, kind: Kind<P, R> | string, payload: NoInfer<P>, options?: ExactChildOptions<NoInfer<R>>): ChildHandle<R>;
  vote(name: string, vote: Vote, options?: CallOptions): ChildHandle<Verdict>;
  winner<P, R>(kind: Kind<P, R> | string, id: string): ChildHandle<R>;
  /** Stops all steps and attached children, waits for their outcomes, and runs all undos so far, the latest first. The handler may then go on. */
  unwind(): Promise<void>;
}

/**
 * The task of a `kind.workflow` as its handler sees it, with all calls. `ExactContext` lacks `dropUndos`, so that a test's own one stays valid.
 *
 * ```ts
 * async function handleOrder(cents: number, task: SagaContext): Promise<string> {
 *   const receipt = await task.step("charge", (step) => charge(cents, step.idempotencyKey));
 *   return `${receipt}, approved by ${await task.signal(approved)}`;
 * }
 * ```
 */
export interface SagaContext extends ExactContext {
  /** Lets all work so far stand: its undos never run, also those of failed and running calls. This stops no work, and never throws Cancelled. */
  dropUndos(): void;
  /** Lets the work of one step or child stand. */
  dropUndos(call: Pending<unknown>): void;
}
