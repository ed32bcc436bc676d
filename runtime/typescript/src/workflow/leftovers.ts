import type { Kind } from "./kinds.js";

const STALL_MILLIS = 10_000;
const MAX_BYTES = 16 * 1024 * 1024;
/** An estimate of what a run keeps besides its values. */
const RUN_BYTES = 16 * 1024;

// The fake timers of a user's test must not end a wait.
const [startInterval, stopInterval, nextLoop] = [setInterval, clearInterval, setImmediate];

/** Rejects the promises of a run that is over, so that its handler gives back what it holds. */
export class RunEnded extends Error {
  override name = "RunEnded";
}

const byKind = new WeakMap<Kind, Leftovers>();

/**
 * The latest runs of a kind that have ended in the middle of their handler, which may hold the permit of a limiter.
 *
 * Their promises stay pending, so that no `catch` takes a wait for a failure. They are rejected only when another
 * run of the kind has stalled. If that frees a run, all later runs of the kind are unwound as soon as they end.
 */
export class Leftovers {
  /** The size of each run, by the function that unwinds it. */
  private readonly runs = new Map<() => boolean, number>();
  private bytes = 0;
  private resumptions = 0;
  private holdsPermits = false;

  static of(kind: Kind): Leftovers {
    const leftovers = byKind.get(kind) ?? new Leftovers();
    byKind.set(kind, leftovers);
    return leftovers;
  }

  add(unwind: () => boolean, valueBytes: number): void {
    if (this.holdsPermits) return void unwind();
    this.runs.set(unwind, valueBytes + RUN_BYTES);
    this.bytes += valueBytes + RUN_BYTES;
    for (const [oldest, bytes] of this.runs) {
      if (this.bytes <= MAX_BYTES) break;
      this.runs.delete(oldest);
      this.bytes -= bytes;
    }
  }

  /** Watches a handler that waits for a promise which is not its task's. */
  async watch(waiting: Promise<void>, onStall: (hasUnwound: boolean) => void): Promise<void> {
    const timer = startInterval(() => onStall(this.unwindAll()), STALL_MILLIS).unref();
    try {
      await waiting;
      this.resumptions++;
    } finally {
      stopInterval(timer);
    }
  }

  private unwindAll(): boolean {
    const [runs, { resumptions }] = [[...this.runs.keys()], this];
    this.runs.clear();
    this.bytes = 0;
    if (runs.filter((unwind) => unwind()).length === 0) return false;
    nextLoop(() => {
      this.holdsPermits ||= this.resumptions > resumptions;
      if (this.holdsPermits) this.unwindAll();
    });
    return true;
  }
}
