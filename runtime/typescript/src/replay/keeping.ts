import { policyOf } from "../workflow/policies.js";
import { type Flow, MANY_CALLS } from "./flow/flow.js";
import { followFixMark } from "./history/fix-mark.js";
import type { History } from "./history/history.js";
import { storing } from "./history/unsent-requests.js";
import { CACHED, CANCEL, POLICY } from "./host/entries.js";
import { writeCachedReport } from "./host/entry-values.js";
import { deltaOf } from "./host/history-cache.js";
import { type Host, LEFT } from "./host/host.js";
import type { End, KeptTasks, Parked, Report, Run, StepRequest } from "./host/run.js";
import { Stint, type Working } from "./stint.js";

/** A run that ends sooner needs no report of its kind's time-out. */
const POLICY_LINGER_MILLIS = 50;
/** So many runs of a kind are kept inside their undos, whatever its `keepAlive` is. */
const KEPT_FOR_UNDOS = 16;

/** The handler's run, as `Keeping` needs it. */
export interface Keepable extends Working {
  /** Resolves when the run and its interceptors are over. */
  readonly ended: Promise<unknown>;
  /** Rejects the handler's promises. Returns whether there were any. */
  unwind(): boolean;
}

/** Returns undefined if the worker keeps nothing of this task. */
function waitingOf({ isAtLevel3, run: { waiting } }: Host): KeptTasks | undefined {
  return isAtLevel3 && !waiting?.isClosed ? waiting : undefined;
}

/** Reads the history of the first claim, and lets an earlier run of the task end before this one begins. */
export async function readHistory(host: Host, history: History): Promise<void> {
  const { claimed, waiting } = host.run;
  const evicted = waiting?.evict(claimed.id);
  await history.load(waitingOf(host)?.histories);
  const cancelled = history.text(CANCEL.entry);
  const stopped = waiting?.evict(cancelled);
  waiting?.histories.take(cancelled);
  if (evicted || stopped) await Promise.all([evicted, stopped]);
}

/**
 * Takes a handler's run from one claim to the next. See "Cached histories" in docs/internals/histories.md.
 *
 * A parked run has the `end` of its wait, like a run that is not kept, so it sends nothing and can start nothing.
 * A claim takes that end back. An eviction lets the engine go on to the end of the run.
 */
export class Keeping {
  private stopWatching: (() => void) | undefined;

  constructor(private readonly flow: Flow, private readonly run: Keepable, private current: Stint) {
    this.stopWatching = flow.host.branches.watch();
    current.begin(run);
  }

  get stint(): Stint {
    return this.current;
  }

  /** A replay for each of many undos would take quadratic time. */
  private get maxKept(): number {
    const { calls, history, host, kind, undoing } = this.flow;
    return Math.max(host.run.keepAlive ?? kind.keepAlive ?? 0, undoing && calls >= MANY_CALLS && history.hasExactMark ? KEPT_FOR_UNDOS : 0);
  }

  announcePolicy(): void {
    const { history, host, kind } = this.flow;
    followFixMark(host, history, kind);
    const canTimeOut = kind.timeout !== undefined || host.run.claimed.needsPolicy === true;
    const isNews = history.has(POLICY.entry) ? history.text(POLICY.entry) !== policyOf(kind) : canTimeOut;
    if (isNews && host.takesNotes) history.requests.addAhead(storing(POLICY.entry, policyOf(kind)), POLICY_LINGER_MILLIS);
  }

  /** Stops watching the handler's branches, for a wait or for good. */
  rest(): void {
    this.stopWatching?.();
    this.stopWatching = undefined;
  }

  /** Returns the last requests of a claim, with `note:try`, and with `note:cached` if the worker keeps the history. */
  withLastNotes(end: End | undefined, rest: StepRequest[], isKept = false): StepRequest[] {
    const steps = end ? this.flow.steps.tryNote.addTo(rest, end) : rest;
    const { history: { raw }, host: { isEvicted, run: { claimed } } } = this.flow;
    const isCached = end?.waitFor && !isEvicted && waitingOf(this.flow.host)?.histories.put(claimed.id, claimed.token, raw, isKept);
    return isCached ? [...steps, { name: CACHED.entry, value: writeCachedReport({ length: raw.length, isKept }) }] : steps;
  }

  /** Ends the stint with a wait, and resolves when a claim has resumed the run. Throws LEFT if the run is not kept, or is evicted. */
  async wait(end: End): Promise<void> {
    const { chunks, history, host, kind, observer, values } = this.flow;
    host.leave(end);
    if (this.maxKept === 0 || !waitingOf(host)) throw LEFT;
    if (chunks.hasEmittedOutside && kind.keepAlive) {
      const warn = host.mode.guesses ? values.warnings.add : values.warnings.log;
      warn(`the handler emits a chunk outside its steps, so 'keepAlive' of kind '${kind.name}' cannot keep its runs; emit inside steps`);
    }
    if (!this.isIntact(end)) throw LEFT;
    history.addTags();
    history.addState();
    const rest = await history.requests.close(end);
    const waiting = waitingOf(host);
    if (!waiting || !this.isIntact(end)) throw LEFT;
    history.requests.clear();
    observer.rest();
    this.rest();
    if (!(await this.park(waiting, end, { ...end, steps: this.withLastNotes(end, rest, true) }))) throw LEFT;
    await history.readOn();
    this.announcePolicy();
  }

  /** Returns whether the handler can go on from a wait as a replay would. */
  private isIntact(end: End): boolean {
    const { chunks, host } = this.flow;
    return host.end === end && !host.loss && !host.hasDroppedCall && !chunks.hasEmittedOutside;
  }

  /** Resolves with true if a claim resumes the run. */
  private park(waiting: KeptTasks, end: End, report: Report): Promise<boolean> {
    const { history, host, kind, steps } = this.flow;
    const { id, token } = host.run.claimed;
    return new Promise((resolve) => {
      let isParked = true;
      let forget: (() => void) | undefined = undefined;
      const leave = (isResumed: boolean): void => {
        if (!isParked) return;
        isParked = false;
        host.isEvicted = !isResumed;
        waiting.remove(id, parked);
        forget?.();
        resolve(isResumed);
      };
      const parked: Parked = {
        token,
        resume: (run) => {
          const delta = deltaOf(run.claimed);
          if (delta?.token !== token || !history.raw.isBaseOf(delta) || !this.isIntact(end)) return undefined;
          waiting.histories.take(id);
          leave(true);
          return this.resume(run);
        },
        evict: () => {
          leave(false);
          return this.run.ended;
        },
      };
      this.current.endParked(report, steps.tries.isIdle ? undefined : steps.tries.idle(), () => leave(false));
      waiting.park(id, { name: kind.name, keepAlive: this.maxKept }, parked);
      const unwind = (): boolean => {
        leave(false);
        return host.isEvicted && this.run.unwind();
      };
      forget = this.flow.observer.noteParked(unwind);
    });
  }

  private resume(run: Run): Stint {
    const { history, host } = this.flow;
    host.resume(run);
    history.requests.reopen();
    this.stopWatching = host.branches.watch();
    return (this.current = new Stint(this.run));
  }
}
