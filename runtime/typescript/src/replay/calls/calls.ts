import { randomUUID } from "node:crypto";
import type { Duration } from "../../values/durations.js";
import type { Schema } from "../../values/schema.js";
import type { TaskHeaders } from "../../workflow/headers.js";
import { checkSchemas, type Kind, type Signal, signalOf } from "../../workflow/kinds.js";
import type { TaskOptions } from "../../workflow/options.js";
import type {
  CallOptions, ChildHandle, ExactChildOptions, ExactRequest, Listening, Pending, RunningStep, SagaContext, SendOptions, SignalListener, StepHandle, StepOptions, Verdict, Vote,
} from "../../workflow/task.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { CANCEL } from "../host/entries.js";
import { scopes } from "../host/scope.js";
import { followerKind, resultOf, startChild, VOTE, votePayload, WINNER_KIND } from "./children.js";
import { continueAsNew, uncancellable } from "./course.js";
import { listen, until } from "./listeners.js";
import { silenced } from "./logging.js";
import { cancelling, sendOptions, signalling, signallingOrStarting } from "./other-tasks.js";
import { emit, publish, tag, untag } from "./output.js";
import { takeRequest, takeSignal, type Within } from "./signals.js";
import { giveUp, now, startStep, startUnnamedStep } from "./steps.js";
import { sleep, timer } from "./timers.js";
import { dropUndos, Unwinds } from "./undos.js";
import { retireVersion, version } from "./versions.js";
import { awaitAll, awaitFirst } from "./waits.js";

/** The calls of a handler. `TaskContext` says what they mean, and the other files of this folder have their rules. */
export class Calls implements SagaContext {
  readonly id: string;
  readonly kind: string;
  token: number;
  readonly key: string | undefined;
  readonly tenant: string | undefined;
  readonly traceparent: string | undefined;
  tags: Readonly<Record<string, string>>;
  readonly headers: TaskHeaders;
  readonly #door: Door;
  readonly #flow: Flow;
  readonly #loss: AbortController;
  #winners = 0;
  #unwinds: Unwinds | undefined;

  constructor(door: Door, loss: AbortController) {
    const { claimed } = door.flow.host.run;
    this.#door = door;
    this.#flow = door.flow;
    this.#loss = loss;
    this.id = door.flow.history.text(CANCEL.entry) || claimed.id;
    this.kind = claimed.kind;
    this.token = claimed.token;
    this.key = claimed.serialKey;
    this.tenant = claimed.fairTenant;
    this.traceparent = claimed.traceparent;
    this.tags = claimed.tags ?? {};
    this.headers = door.flow.host.headers;
    door.flow.host.onResume = () => {
      const { token, tags = {} } = door.flow.host.run.claimed;
      [this.token, this.tags] = [token, tags];
    };
  }

  get attempt(): number {
    this.#flow.host.hasAskedForAttempt = true;
    this.#flow.history.openSteps.clear(); // the handler may take another way in each attempt
    return this.#flow.host.run.claimed.attempt;
  }

  get isExact(): boolean {
    return this.#flow.host.mode.isExact;
  }

  get isReplaying(): boolean {
    const { history, host } = this.#flow;
    return !host.scope?.step && (host.run.isDry === true || !history.isAtEnd);
  }

  logger<L extends object>(logger: L): L {
    return silenced(logger, () => this.isReplaying);
  }

  get abortSignal(): AbortSignal {
    return this.#loss.signal;
  }

  step<T>(name: string, work: (step: RunningStep) => T | PromiseLike<T>, options: StepOptions<T> = {}): StepHandle<T> {
    const { interception } = this.#flow;
    return startStep(this.#door, name, interception && typeof work === "function" ? interception.step(work) : work, options);
  }

  now(): Pending<Date> {
    return now(this.#door);
  }

  uuid(): Pending<string> {
    return startUnnamedStep(this.#door, "mesh.uuid.", () => randomUUID());
  }

  random(): Pending<number> {
    return startUnnamedStep(this.#door, "mesh.random.", () => Math.random());
  }

  child<P, R>(name: string, kind: Kind<P, R> | string, payload: P, options: ExactChildOptions<R> = {}): ChildHandle<R> {
    return startChild(this.#door, name, kind, payload, options);
  }

  vote(name: string, vote: Vote, options?: CallOptions): ChildHandle<Verdict> {
    return this.child<unknown, Verdict>(name, VOTE, votePayload(this.#door, name, vote, options), { id: options?.id });
  }

  winner<P, R>(kind: Kind<P, R> | string, id: string): ChildHandle<R> {
    const use = this.#door.call(() => ++this.#winners);
    return this.child(WINNER_KIND, followerKind(this.#door, kind, id) ?? WINNER_KIND, id, { id: use === 1 ? undefined : use });
  }

  sleep(span: Duration): Pending<void> {
    return sleep(this.#door, span);
  }

  timer(name: string, span: Duration, options?: CallOptions): Pending<void> {
    return timer(this.#door, name, span, options);
  }

  signal<T>(signal: Signal<T> | string): Pending<T>;
  signal<T>(signal: Signal<T> | string, options: Within): Promise<T>;
  signal<T>(signal: Signal<T> | string, options?: Within): Promise<T> {
    return takeSignal(this.#door, signal, options);
  }

  request<T, R>(signal: Signal<T, R> | string): Pending<ExactRequest<T, R>>;
  request<T, R>(signal: Signal<T, R> | string, options: Within): Promise<ExactRequest<T, R>>;
  request<T, R>(signal: Signal<T, R> | string, options?: Within): Promise<ExactRequest<T, R>> {
    return takeRequest(this.#door, signal, options);
  }

  /** No type offers this call of the other libraries. A program in plain JavaScript learns the right one. */
  nextSignal(): Pending<never> {
    return this.#door.start(() => {
      throw this.#flow.host.refuse("a task has no nextSignal; task.signal(name) returns the next signal, also for task.first and task.all");
    });
  }

  listen<T, R>(signal: Signal<T, R> | string, listener: SignalListener<T, R>): Listening {
    return listen(this.#door, signal, listener);
  }

  until(condition: () => unknown, options?: Partial<Within>): Promise<boolean> {
    return until(this.#door, condition, options);
  }

  headersOf(signal: Signal | string): TaskHeaders {
    return this.#door.call(() => this.#flow.mailbox.headersOf(signalOf(signal).name)) ?? {};
  }

  signalTask<T>(name: string, taskId: string, signal: Signal<T> | string, value: T, options: SendOptions = {}): Pending<boolean> {
    return this.step(name, signalling(this.#door, taskId, signal, value, options), sendOptions(options.id, { taskId, value }));
  }

  cancelTask(name: string, taskId: string, options: CallOptions = {}): Pending<boolean> {
    return this.step(name, cancelling(this.#door, taskId, options), sendOptions(options.id, { taskId }));
  }

  signalOrStart<P, T>(
    name: string,
    kind: Kind<P> | string,
    payload: P,
    taskOptions: TaskOptions & { readonly id: string },
    signal: Signal<T> | string,
    value: T,
    options: SendOptions = {},
  ): Pending<boolean> {
    const work = signallingOrStarting(this.#door, kind, payload, taskOptions, signal, value, options);
    return this.step(name, work, sendOptions(options.id, { taskId: taskOptions?.id, value }));
  }

  resultOf<T>(id: string, schema?: Schema<T>): Pending<T> {
    return resultOf(this.#door, id, schema);
  }

  all<const T extends readonly Pending<unknown>[]>(pending: T): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
    return awaitAll(this.#door, pending);
  }

  first(name: string, pending: readonly Pending<unknown>[]): Promise<number>;
  first<K extends string>(name: string, pending: Readonly<Record<K, Pending<unknown>>>): Promise<K>;
  first(name: string, pending: object): Promise<unknown> {
    return awaitFirst(this.#door, name, pending);
  }

  giveUp(step: Pending<unknown>): void {
    giveUp(this.#door, step);
  }

  uncancellable<T>(block: () => T | PromiseLike<T>): Promise<T> {
    return uncancellable(this.#door, block);
  }

  unwind(): Promise<void> {
    return (this.#unwinds ??= new Unwinds(this.#door)).unwind();
  }

  dropUndos(...calls: Pending<unknown>[]): void {
    dropUndos(this.#door, calls);
  }

  version(name: string): boolean {
    return version(this.#door, name);
  }

  retireVersion(name: string): void {
    retireVersion(this.#door, name);
  }

  continueAsNew(payload?: unknown): Promise<never> {
    return continueAsNew(this.#door, payload);
  }

  publish(state: unknown): void {
    publish(this.#door, state);
  }

  tag(name: string, value: string): void {
    tag(this.#door, name, value);
  }

  untag(name: string): void {
    untag(this.#door, name);
  }

  keyState<T>(schema?: Schema<T>): Promise<T | undefined> {
    return this.#door.promise(() => {
      checkSchemas("keyState", schema);
      return this.#door.turns.chore(this.#flow.keyState.reader(schema));
    });
  }

  setKeyState<T>(state: T | undefined, schema?: Schema<T>): void {
    this.#door.call(() => {
      const written = this.#flow.keyState.set(state, schema);
      this.#flow.endings.afterKeyWrite?.(written);
    });
  }

  emit(chunk: string | Uint8Array): Promise<void> {
    return emit(this.#door, chunk);
  }

  warn(warning: string): void {
    if (!this.#flow.host.isOver) this.#flow.values.warnings.add(String(warning));
  }

  progress(note: string): void {
    const { host } = this.#flow;
    if (!host.isOver) scopes.run(undefined, () => host.run.progress(note));
  }
}
