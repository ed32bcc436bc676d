import type { Kind } from "../../workflow/kinds.js";
import { HistoryCache } from "./history-cache.js";
import type { Execution, KeptTasks, Parked, Run } from "./run.js";

const MAX_PARKED_MILLIS = 600_000;
/** A shorter wait causes no request. */
const UNCHECKED_MILLIS = 2_000;
const UNWIND_MILLIS = 1_000;

interface Kept {
  readonly parked: Parked;
  /** By the monotonic clock. */
  readonly parkedAt: number;
  readonly timer: NodeJS.Timeout;
  /** The ids of the kind's parked runs, oldest first. */
  readonly ofKind: Set<string>;
}

/** The histories and the parked runs that a worker keeps of its waiting tasks. */
export class WaitingTasks implements KeptTasks {
  readonly histories: HistoryCache;
  isClosed = false;
  /** In the order of their parking or their latest check. */
  private readonly byTask = new Map<string, Kept>();
  private readonly byKind = new Map<string, Set<string>>();

  constructor(cacheBytes: number) {
    this.histories = new HistoryCache(cacheBytes);
  }

  /** Keeps a run, and evicts the oldest one beyond the bound of its kind. */
  park(id: string, { name, keepAlive = 0 }: Pick<Kind, "name" | "keepAlive">, parked: Parked): void {
    void this.evict(id);
    const ofKind = this.byKind.get(name) ?? new Set();
    const timer = setTimeout(() => void this.evict(id), MAX_PARKED_MILLIS).unref();
    this.byKind.set(name, ofKind.add(id));
    this.byTask.set(id, { parked, parkedAt: performance.now(), timer, ofKind });
    if (ofKind.size > keepAlive) void this.evict(ofKind.values().next().value!);
  }

  /** Returns undefined unless the claim resumes a parked run. */
  resume(run: Run): Execution | undefined {
    return this.byTask.get(run.claimed.id)?.parked.resume(run);
  }

  /** Forgets a run that is parked no more. */
  remove(id: string, parked: Parked): void {
    const kept = this.byTask.get(id);
    if (kept?.parked !== parked) return;
    clearTimeout(kept.timer);
    kept.ofKind.delete(id);
    this.byTask.delete(id);
  }

  /** Evicts the parked run of a task, if there is one. Resolves when that run has ended, or after a second. */
  evict(id: string): Promise<void> | undefined {
    const ended = this.byTask.get(id)?.parked.evict();
    return ended && atMost(UNWIND_MILLIS, ended);
  }

  evictKind(name: string): void {
    for (const id of [...(this.byKind.get(name) ?? [])]) void this.byTask.get(id)?.parked.evict();
  }

  /** Returns the runs whose check is the most overdue, by the ids of their tasks, and counts them as checked. */
  nextToCheck(max: number): [string, Parked][] {
    const latest = performance.now() - UNCHECKED_MILLIS;
    const due = [...this.byTask].filter(([, it]) => it.parkedAt <= latest).slice(0, max);
    return due.map(([id, kept]) => {
      this.byTask.delete(id);
      this.byTask.set(id, kept);
      return [id, kept.parked];
    });
  }

  /** Evicts all runs, and keeps nothing of later waits. */
  async close(): Promise<void> {
    this.isClosed = true;
    await atMost(UNWIND_MILLIS, Promise.all([...this.byTask.values()].map((it) => it.parked.evict())));
  }
}

async function atMost(millis: number, ended: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([ended, new Promise((resolve) => (timer = setTimeout(resolve, millis)))]);
  clearTimeout(timer);
}
