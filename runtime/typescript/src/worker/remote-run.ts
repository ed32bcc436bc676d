import { DryReplay } from "../checks/dry-replay.js";
import { type CallingRun, callingRun } from "../client/blocking.js";
import type { Lock } from "../client/lock.js";
import { type Api, BRIEFLY } from "../http/api.js";
import { pause } from "../http/peers.js";
import { route } from "../http/routes.js";
import { hasCode } from "../http/transport.js";
import { execute } from "../replay/execution.js";
import { BATCH, BATCH_KEY, BATCH_RESULT, CACHED, isAnyOf, SETTLED, TRY } from "../replay/host/entries.js";
import { readCachedReport } from "../replay/host/entry-values.js";
import { Orders } from "../replay/host/orders.js";
import type { OtherTasks } from "../replay/host/other-tasks.js";
import type { HistoryPage } from "../replay/host/pages.js";
import type { Claimed, Execution, Report, Run, StepRequest } from "../replay/host/run.js";
import type { WaitingTasks } from "../replay/host/waiting-tasks.js";
import { type Head, withBatch } from "../replay/key-batch.js";
import type { Session } from "../session/session.js";
import { messageOf } from "../values/errors.js";
import { outsideCaller } from "../workflow/contexts.js";
import { describe, MeshError } from "../workflow/errors.js";
import type { Interceptors } from "../workflow/interceptors.js";
import type { Kind } from "../workflow/kinds.js";
import type { Handler } from "../workflow/task.js";
import { type Reports, stoppingIn } from "./reports.js";

/** The tries of an upload, a second apart, while the kind's share of the disk is full. */
const ROOM_TRIES = 30;
/** How long a request is repeated that a gateway refuses. */
const GATEWAY_MILLIS = 10_000;
const GATEWAY_PAUSE_MILLIS = 250;

export interface Registered {
  readonly kind: Kind;
  readonly handler: Handler;
}

/** What the runs of one worker share. */
export interface Host {
  readonly api: Api;
  readonly reports: Reports;
  readonly others: OtherTasks;
  readonly waiting: WaitingTasks;
  readonly isAs04: boolean;
  /** Whether MESH_CHECK asks for a dry replay of each run. */
  readonly checksRuns: boolean;
  /** Aborts when the worker has stopped. */
  readonly signal: AbortSignal;
  /** Notes that a run waits for a task of a kind, until the returned function is called. */
  readonly block: (run: RemoteRun, kind: string) => () => void;
}

/** The async context of a handler. A kept run takes it from one claim to the next. */
class Caller implements CallingRun {
  readonly locks = new Set<Lock>();

  constructor(public run: RemoteRun, private readonly host: Host) {}

  block(kind: string): () => void {
    return this.host.block(this.run, kind);
  }
}

/** One run of a claimed task, and its requests. */
export class RemoteRun implements Run, Head {
  readonly startedAt = performance.now();
  readonly orders = new Orders();
  readonly execution: Execution;
  /** The last report, with the results of a key's batch; undefined if the run is lost. */
  readonly report: Promise<Report | undefined>;
  readonly #replay: DryReplay | undefined;
  #caller: Caller;
  /** The fields that end this run after a refusal. */
  #refusal: Partial<Report> = { permanent: true };
  #unsentProgress: string | undefined;
  #returned: Promise<void> | undefined;
  /** Whether the mesh may still count the task as held, although this run sends nothing more. */
  isDropped = false;

  constructor(readonly claimed: Claimed, readonly session: Session, private readonly host: Host, private readonly registered: Registered) {
    this.#caller = new Caller(this, host);
    if (host.checksRuns) this.#replay = new DryReplay(this, (dry) => this.begin({ ...dry, interceptors: this.interceptors, isAs04: this.isAs04 }));
    this.execution = this.begin(this);
    this.report = this.execution.report.then((it) => it && withBatch(this, registered.kind, it, this.execution.keyState));
  }

  begin(run: Run): Execution {
    const { kind, handler } = this.registered;
    const begin = (): Execution => callingRun.run(this.#caller, execute, run, kind, handler);
    // Without interceptors, a program has only the start of its worker to give the handlers a context.
    return this.interceptors ? outsideCaller(begin) : begin();
  }

  get interceptors(): Interceptors | undefined {
    return this.host.api.interceptors;
  }

  get waiting(): WaitingTasks {
    return this.host.waiting;
  }

  get others(): OtherTasks {
    return this.host.others;
  }

  get isAs04(): boolean {
    return this.host.isAs04;
  }

  takeOver(earlier: RemoteRun): void {
    this.#caller = earlier.#caller;
    this.#caller.run = this;
    if (earlier.#replay) this.#replay?.takeOver(earlier.#replay);
  }

  noteCall(entry: string, given: unknown): void {
    this.#replay?.noteCall(entry, given);
  }

  noteFixMark(mark: readonly StepRequest[]): void {
    this.#refusal = { steps: mark, wrongVersion: true };
  }

  store(steps: readonly StepRequest[]): Promise<void> {
    return this.#report("steps", { steps }).catch((error: unknown) => {
      if (!isInvalid(error)) this.#noteFailure(error);
      throw error;
    });
  }

  storeIfBlocked(steps: readonly StepRequest[]): (() => void) | undefined {
    return this.session.postIfBlocked(this.#path("steps"), JSON.stringify({ token: this.claimed.token, steps }));
  }

  read(from: number): Promise<HistoryPage> {
    return this.#repeat(() => this.host.api.get(`${this.#path("steps")}?token=${this.claimed.token}&from=${from}`, this.host.signal));
  }

  async upload(data: Uint8Array): Promise<string> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#repeat(() => this.host.api.upload(this.claimed.id, this.claimed.kind, data, this.host.signal));
      } catch (error) {
        if (!hasCode(error, "no-room") || tries === ROOM_TRIES) throw error;
        await pause(1_000, this.host.signal);
      }
    }
  }

  download(name: string): Promise<Uint8Array> {
    return this.#repeat(() => this.host.api.download(this.claimed.id, name, this.host.signal));
  }

  async confirm(): Promise<void> {
    const body = JSON.stringify({ token: this.claimed.token });
    try {
      const answer = await this.host.api.send({ method: "POST", path: this.#path("progress"), headers: BRIEFLY, body, timeoutMillis: 5_000, patienceMillis: 0 });
      if (stoppingIn(answer)) this.orders.noteCancel();
    } catch (error) {
      if (isRunOver(error)) this.execution.abort();
    }
  }

  progress(note: string): void {
    this.#unsentProgress = note;
  }

  warn(message: string, error?: unknown, step?: string): void {
    this.warnOf(this.claimed.id, message, error, step);
  }

  warnOf(id: string, message: string, error?: unknown, step?: string): void {
    this.host.api.warn(`task '${id}': ${message}`, error, { task: id, kind: this.claimed.kind, ...(step && { step }) });
  }

  logRetry(step: string, error: unknown): void {
    this.warn(`step '${step}' has failed, and is retried: ${describe(error)}`, error, step);
  }

  /** Sends the latest note, unless that was done. */
  async sendProgress(): Promise<void> {
    const progress = this.#unsentProgress;
    this.#unsentProgress = undefined;
    if (progress !== undefined && !(await this.#tell("progress", { progress }))) this.#unsentProgress ??= progress;
  }

  /** Sends the end of the run. Returns whether the mesh has recorded an end. */
  async deliver(report: Report): Promise<boolean> {
    const { thrown, failedStep } = this.execution;
    if (report.error !== undefined) this.warn(`attempt ${this.claimed.attempt} has failed: ${report.error}`, thrown, failedStep);
    // A parked run may hold something that its replay would wait for.
    const finding = this.#replay && !report.steps.some(isOfKeptRun) && (await this.#replay.check(report));
    if (finding) this.host.api.warn(finding, undefined, { task: this.claimed.id, kind: this.claimed.kind });
    try {
      await this.#report("result", this.#checkLocks(report)).catch(async (refusal: unknown) => {
        if (!isInvalid(refusal)) throw refusal;
        await this.#keepResults(this.#withoutEnd(report));
        await this.#report("result", { ...this.#refusal, error: messageOf(refusal) });
      });
      return true;
    } catch (error) {
      this.#withoutEnd(report);
      this.#noteFailure(error);
      return false;
    }
  }

  /** Stores the requests of a refused end, so that the next try repeats no finished step. A child or a timer may be what the mesh refuses. */
  async #keepResults(steps: readonly StepRequest[]): Promise<void> {
    if (steps.length === 0 || (await this.#tell("steps", { steps }))) return;
    const start = steps.findIndex((it) => it.task ?? it.timerMillis);
    if (start > 0) await this.#tell("steps", { steps: steps.slice(0, start) });
  }

  #checkLocks(report: Report): Report {
    const [lock] = this.#caller.locks;
    if (!lock || !report.waitFor) return report;
    const error = `the handler waits while it holds lock '${lock.name}', but a wait ends the run; take and release the lock inside one step`;
    return { ...this.#refusal, steps: this.#withoutEnd(report), error };
  }

  /** Evicts a run whose end the mesh may lack. Returns the requests that count without that end. */
  #withoutEnd({ steps }: Report): StepRequest[] {
    this.execution.evict?.();
    return steps.filter((it) => !isAnyOf(it.name, CACHED, SETTLED, TRY, BATCH, BATCH_KEY, BATCH_RESULT));
  }

  /** Releases the locks that the handler has left, because a run may end without its `finally`. */
  releaseLocks(): void {
    if (this.#caller.run !== this) return;
    for (const lock of this.#caller.locks) {
      this.warn(`the run has ended with lock '${lock.name}', which is now released`);
      void lock.release();
    }
  }

  /** Lets the task go to another worker without using a retry, or lets it clean up. */
  giveBack(): Promise<void> {
    return (this.#returned ??= this.#return());
  }

  async #return(): Promise<void> {
    const { hasUnknownStep, begunRequest, isBegunStored } = this.execution;
    // Even a refused report tells a cancelled task to clean up, and a peer of 0.3 that the run is over.
    if (hasUnknownStep || (isBegunStored && !this.claimed.notes)) await this.#tell("steps", { steps: [begunRequest] });
    this.isDropped = !(this.claimed.notes && (await this.#tell("return", {})));
  }

  async #report(to: "steps" | "result", fields: object): Promise<void> {
    const { api, reports, signal } = this.host;
    const body = JSON.stringify({ token: this.claimed.token, ...fields });
    const sendSingly = async (): Promise<boolean> => stoppingIn(await this.#repeat(() => api.send({ method: "POST", path: this.#path(to), body, signal }))) === true;
    const isStopping = await reports.send(to === "steps" ? "running" : "results", this.claimed.id, body, sendSingly);
    if (isStopping && to === "steps") this.orders.noteCancel();
  }

  /** Repeats a request while a gateway refuses it, so that a brief refusal does not cost the result of a step. */
  async #repeat<T>(request: () => Promise<T>): Promise<T> {
    const { signal } = this.host;
    for (let end: number | undefined; ; await pause(GATEWAY_PAUSE_MILLIS, signal)) {
      try {
        return await request();
      } catch (error) {
        end ??= performance.now() + GATEWAY_MILLIS;
        if (!isOfGateway(error) || signal.aborted || !this.session.isAlive || performance.now() >= end) throw error;
      }
    }
  }

  /** Tries a request once at each peer. Returns whether the mesh has taken it, or has ended the run already. */
  #tell(to: string, fields: object): Promise<boolean> {
    const body = JSON.stringify({ token: this.claimed.token, ...fields });
    const sent = this.host.api.send({ method: "POST", path: this.#path(to), headers: BRIEFLY, body, timeoutMillis: 2_000, patienceMillis: 0 });
    return sent.then(() => true, isRunOver);
  }

  #noteFailure(error: unknown): void {
    if (!isRunOver(error) && !this.host.signal.aborted) this.warn(`a report has failed, so the task goes back to the mesh: ${messageOf(error)}`);
  }

  #path(to: string): string {
    return route`/v1/tasks/${this.claimed.id}/${to}`;
  }
}

function isOfKeptRun({ name, value = "" }: StepRequest): boolean {
  return name === CACHED.entry && readCachedReport(value).isKept;
}

function isInvalid(error: unknown): boolean {
  return error instanceof MeshError && (error.status === 400 || error.status === 413);
}

/** Every refusal of a peer has a code. The transport has repeated the passing failures already. */
function isOfGateway(error: unknown): boolean {
  return error instanceof MeshError && !error.code && !error.isPassing && !isInvalid(error);
}

function isRunOver(error: unknown): boolean {
  return hasCode(error, "conflict", "gone", "not-found");
}
