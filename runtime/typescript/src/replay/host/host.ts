import { bytesOf, type Data, MAX_VALUE_BYTES, needsReference, referenceIn, referenceTo, sizeOf } from "../../values/data.js";
import { messageOf } from "../../values/errors.js";
import type { Soon } from "../../values/soon.js";
import { Cancelled, MeshError, withCauses } from "../../workflow/errors.js";
import type { TaskHeaders } from "../../workflow/headers.js";
import { UNWATCHED } from "./branch-observer.js";
import { BEGUN, EXACT } from "./entries.js";
import { afterRealTime } from "./real-timers.js";
import { RunMode } from "./run-mode.js";
import type { End, Run, StepRequest } from "./run.js";
import { mainScope, type Owner, type Scope, scopes } from "./scope.js";

/** Unwinds the engine when the run is over. A handler never gets it: its promise stays pending instead. */
export const LEFT = new Error("the run is over");

/** Rejects the promises of a run that is over, so that its handler gives back what it holds. */
export class RunEnded extends Error {
  override name = "RunEnded";
}

export function ignore(): void {}

/** A run's way to the mesh, and the end that one of its calls has decided. */
export class Host implements Owner {
  readonly takesNotes: boolean;
  /** Whether a history may get what release 0.4 has not stored: tags, warnings and generated defaults. */
  readonly isAtLevel3: boolean;
  readonly main = mainScope(this);
  readonly headers: TaskHeaders;
  readonly unhandled = new Map<object, unknown>();
  /** The run sets these two, once the history is read. */
  mode = RunMode.TYPED;
  branches = UNWATCHED;
  /** Whether the task has the fix mark, so that a refusal ends the run as a wrong version. */
  hasFixMark = false;
  /** Whether the run has that mark and is exact, so that only a decision ends the task with a failure. */
  waitsForFix = false;
  end: End | undefined;
  /** Whether that end is a refusal. */
  hasRefused = false;
  /** Why the run is lost. */
  loss: Error | undefined;
  /** The only requests that a run still sends after it has given its task back. */
  parting: readonly StepRequest[] | undefined;
  hasRunStep = false;
  /** Whether the run waits for no more steps. */
  isDrained = false;
  hasAskedForAttempt = false;
  isBegunStored = false;
  /** Whether the handler has made a call after the end, so that the run cannot be kept. */
  hasDroppedCall = false;
  /** Whether the run has sent its last report long before its end. */
  isEvicted = false;
  /** The size of the large values that the run has read or stored. */
  transferredBytes = 0;
  onLoss: (reason: Error) => void = ignore;
  onResume: () => void = ignore;
  /** Ends the engine's `pause`. */
  wake: () => void = ignore;

  constructor(public run: Run) {
    this.takesNotes = run.claimed.notes === true;
    this.isAtLevel3 = (run.claimed.level ?? 0) >= 3;
    this.headers = Object.freeze({ ...run.claimed.taskHeaders });
    this.followOrders();
  }

  /** Lets a kept run go on under another claim. */
  resume(run: Run): void {
    run.takeOver?.(this.run);
    this.run = run;
    this.end = undefined;
    this.hasRunStep = false;
    this.followOrders();
    this.onResume();
  }

  private followOrders(): void {
    if (this.run.orders) this.run.orders.onCancel = () => this.wake();
  }

  /** The request that tells the mesh that the handler uses steps. */
  get begunRequest(): StepRequest {
    return this.mode.marksHistory ? { name: EXACT, value: "true" } : { name: BEGUN.entry };
  }

  get isAtLevel5(): boolean {
    return (this.run.claimed.level ?? 0) >= 5;
  }

  get isAs04(): boolean {
    return this.run.isAs04 === true && !this.mode.hasExactKind;
  }

  get isOver(): boolean {
    return this.end !== undefined || this.loss !== undefined;
  }

  /** Whether the work of steps still counts. A failed attempt waits for it, so that the retry does not repeat it. */
  get takesWork(): boolean {
    return !this.loss && (!this.end || (this.end.error !== undefined && !this.isDrained));
  }

  /** The scope of the present code; undefined in the engine, and in a callback from elsewhere. */
  get scope(): Scope | undefined {
    const scope = scopes.getStore();
    return scope?.owner === this ? scope : undefined;
  }

  noteRejection(promise: object, reason: unknown, step?: string): void {
    if (withCauses(reason).some((it) => it instanceof RunEnded)) return;
    const where = step === undefined ? "its handler" : `step '${step}'`;
    if (step === undefined && !this.isOver) this.unhandled.set(promise, reason); // the handler may still await it
    else this.run.warn(`task '${this.run.claimed.id}' has an unhandled rejection in ${where}; await each promise`, reason);
  }

  /** Waits for `wake`, or for at most that long. */
  async pause(millis?: number): Promise<void> {
    this.checkGoesOn();
    const woken = new Promise<void>((resolve) => (this.wake = resolve));
    const stopTimer = millis === undefined ? ignore : afterRealTime(millis, this.wake);
    await woken;
    stopTimer();
    this.checkGoesOn();
  }

  later(millis: number, action: () => void): () => void {
    return this.run.later ? this.run.later(millis, action) : afterRealTime(millis, action);
  }

  /** Writes or reads the history. */
  ask<T>(request: () => Promise<T>): Promise<T> {
    if (this.loss) throw LEFT;
    return scopes.run(undefined, request).catch((error: unknown) => {
      if (error instanceof MeshError && [400, 413].includes(error.status)) throw this.refuse(error.message);
      this.lose(new Cancelled(`the run is lost: ${messageOf(error)}`, { cause: error }));
      throw LEFT;
    });
  }

  requireNotes(what: string): void {
    if (!this.takesNotes) throw this.refuse(`${what}, for which all peers need release 0.4; upgrade them, and retry this task`);
  }

  /** Returns a small value as it is, and without a promise. Stores any other one, and returns its reference. */
  upload(what: string, data: Soon<Data>): Soon<Data> {
    if (data instanceof Promise) return data.then((it) => this.upload(what, it));
    if (!needsReference(data)) return data;
    if (sizeOf(data) > MAX_VALUE_BYTES) this.requireNotes(`${what} has ${sizeOf(data)} bytes, more than ${MAX_VALUE_BYTES}`);
    if (!this.takesNotes) return data;
    this.transferredBytes += data.length;
    return this.transfer(`${what} cannot be stored`, () => this.run.upload(bytesOf(data)).then(referenceTo));
  }

  /** Returns the value behind a reference, and any other value as it is. */
  download(what: string, data: Data): Data | Promise<Data> {
    const name = this.takesNotes && referenceIn(data);
    if (!name) return data;
    this.transferredBytes += Number(name.split("-")[1]);
    return this.transfer(`${what} cannot be read`, () => this.run.download(name));
  }

  private async transfer(trouble: string, request: () => Promise<Data>): Promise<Data> {
    try {
      return await scopes.run(undefined, request);
    } catch (error) {
      this.withdrawSuccess();
      throw this.leave({ error: `${trouble}: ${messageOf(error)}` });
    }
  }

  checkGoesOn(): void {
    if (this.isOver) throw LEFT;
  }

  checkTakesWork(): void {
    if (!this.takesWork) throw LEFT;
  }

  lose(reason: Error = new Cancelled("the run was cancelled, has timed out or has lost its lease")): void {
    if (this.loss) return;
    this.loss = reason;
    this.onLoss(reason);
    this.wake();
  }

  /** Decides the end of the run. Returns what to throw. */
  leave(end: End): Error {
    this.end ??= end;
    this.wake();
    return LEFT;
  }

  wrongVersion(why: string): Error {
    return this.leave({ error: why, wrongVersion: true });
  }

  /** Takes back a result or a wait that rests on a value which cannot be stored or read. */
  withdrawSuccess(): void {
    if (this.end?.error === undefined) this.end = undefined;
  }

  /** Fails the task for good or lets it wait for a fix, because the handler does what cannot work. */
  refuse(why: string): Error {
    if (!this.end?.permanent && !this.hasRefused) this.end = undefined;
    this.hasRefused = true;
    this.isDrained = true; // a step may await the refused call, whose promise stays pending
    return this.hasFixMark ? this.wrongVersion(why) : this.leave({ error: why, permanent: true });
  }
}
