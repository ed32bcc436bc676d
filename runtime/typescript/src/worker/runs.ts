import type { Api } from "../http/api.js";
import type { Session } from "../session/session.js";
import { refusal } from "../workflow/defects.js";
import { askFor, IDS_PER_REQUEST, whyUnwanted } from "./checks.js";
import type { RemoteRun } from "./remote-run.js";

export const CHECK_MILLIS = 500;
/** The slots are jammed when all have been taken for so long, and no run has ended or parked. */
const JAM_MILLIS = 1_000;
/** How long code may take to follow its abort, before it loses its slot. */
const ABORT_MILLIS = 1_000;
/** The most runs beyond the slots, while all others wait for tasks of this worker. */
const MAX_SPARE_RUNS = 1_000;

/**
 * The runs of a worker. A run has a slot while its code works. At most twice as many runs exist as there are slots:
 * the others wait for the answer to their last report, or ignore their abort. Only a worker whose runs all wait
 * for tasks of its own kinds gets spare slots, because it would otherwise never run those tasks.
 */
export class Runs {
  readonly #all = new Set<RemoteRun>();
  readonly #withSlot = new Set<RemoteRun>();
  /** The runs whose tasks the mesh may count as held. */
  readonly unreported = new Set<RemoteRun>();
  /** The sessions that may hold a task without a run. */
  readonly doubted = new WeakSet<Session>();
  /** The waits of runs for tasks that this worker could run. */
  readonly #blocks = new Set<{ readonly run: RemoteRun; readonly kind: string }>();
  #wake: (() => void) | undefined;
  #jamTimer: NodeJS.Timeout | undefined;
  #isDraining = false;

  constructor(private readonly api: Api, private readonly slots: number, private readonly onJam: () => void) {}

  get room(): number {
    return Math.min(this.slots - this.#withSlot.size, 2 * this.slots - this.#all.size);
  }

  /** The spare slots. There are none while a run can go on. */
  get spareRoom(): number {
    return this.#isBlocked ? Math.min(this.slots, this.slots + MAX_SPARE_RUNS - this.#withSlot.size) : 0;
  }

  get #isBlocked(): boolean {
    if (this.#blocks.size < this.#withSlot.size || this.#withSlot.size < this.slots) return false;
    const blocked = new Set(Array.from(this.#blocks, (it) => it.run));
    return [...this.#withSlot].every((it) => blocked.has(it));
  }

  /** Returns whether a kind may take a spare slot: it is awaited, or none of its runs waits. */
  mayTakeSpare(kind: string): boolean {
    const blocks = [...this.#blocks];
    return blocks.some((it) => it.kind === kind) || blocks.every((it) => it.run.claimed.kind !== kind);
  }

  /** Notes a wait until the returned function is called. Throws if no run could then go on. */
  block(run: RemoteRun, kind: string): () => void {
    const block = { run, kind };
    this.#blocks.add(block);
    if (this.#isBlocked && this.spareRoom <= 0) {
      this.#blocks.delete(block);
      throw refusal(`all ${this.#withSlot.size} runs of this worker wait for other tasks, so no slot is left for '${kind}'; use task.child`);
    }
    this.wake();
    return () => void this.#blocks.delete(block);
  }

  of(session: Session): RemoteRun[] {
    return [...this.unreported].filter((it) => it.session === session);
  }

  /** Waits until a run ends or frees its slot, or until `wake`. Serves one caller at a time. */
  changed(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  wake(): void {
    this.#wake?.();
    this.#wake = undefined;
  }

  /** Sees a run through to its end. */
  async follow(run: RemoteRun): Promise<void> {
    for (const set of [this.#all, this.#withSlot, this.unreported]) set.add(run);
    run.orders.isHandingOver = this.#isDraining;
    this.#watchForJam();
    const report = await run.report;
    const delivery = report && run.deliver(report);
    const idle = run.execution.isIdle ? this.#freeSlot(run) : this.#awaitIdle(run);
    if (!(await delivery)) {
      await idle;
      await run.giveBack();
      if (run.isDropped) this.doubted.add(run.session);
    }
    this.#remove(run, this.unreported);
    if (idle) await idle;
    this.#remove(run, this.#all);
  }

  async #awaitIdle(run: RemoteRun): Promise<void> {
    const timer = setTimeout(() => {
      if (!run.execution.hasSparedWork) {
        run.warn("the run is over, but its code still works; pass the step's AbortSignal on, or the worker runs out of slots");
      }
      this.#remove(run, this.#withSlot);
    }, ABORT_MILLIS).unref();
    await run.execution.idle();
    clearTimeout(timer);
    this.#freeSlot(run);
  }

  #freeSlot(run: RemoteRun): undefined {
    run.releaseLocks();
    this.#remove(run, this.#withSlot);
  }

  #remove(run: RemoteRun, set: Set<RemoteRun>): void {
    set.delete(run);
    clearTimeout(this.#jamTimer);
    this.#jamTimer = undefined;
    this.#watchForJam();
    this.wake();
  }

  #watchForJam(): void {
    if (this.room <= 0) this.#jamTimer ??= setTimeout(this.onJam, JAM_MILLIS).unref();
  }

  /** Aborts the runs that the mesh no longer wants, and sends the progress of the others. Short runs cause no request. */
  async check(signal: AbortSignal): Promise<void> {
    const old = [...this.#withSlot].filter((it) => performance.now() - it.startedAt > CHECK_MILLIS / 2);
    while (old.length > 0) {
      const runs = old.splice(0, IDS_PER_REQUEST);
      const tasks = await askFor(this.api, runs.map((it) => it.claimed.id), signal);
      for (const [index, run] of runs.entries()) {
        const reason = whyUnwanted(run.claimed, tasks[index] ?? {});
        if (reason) run.execution.abort(reason);
        else if (tasks[index]?.stopping) run.orders.noteCancel();
      }
      await Promise.all(runs.map((it) => it.sendProgress()));
    }
  }

  /** Waits for the runs, then aborts the rest and gives their tasks back. An exact run ends before its next step. */
  async drain(graceMillis: number): Promise<void> {
    this.#isDraining = true;
    for (const run of this.unreported) run.orders.isHandingOver = true;
    await this.#awaitReported(graceMillis);
    for (const run of this.unreported) run.execution.abortAll(new Error("the worker stops"));
    await this.#awaitReported(ABORT_MILLIS);
    await Promise.all([...this.unreported].map((it) => it.giveBack()));
  }

  async #awaitReported(millis: number): Promise<void> {
    const end = performance.now() + millis;
    const timer = setInterval(() => this.wake(), 50);
    while (this.unreported.size > 0 && performance.now() < end) await this.changed();
    clearInterval(timer);
  }
}
