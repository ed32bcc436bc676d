import type { Kind } from "../workflow/kinds.js";

const STALL_MILLIS = 10_000;
const MAX_BYTES = 16 * 1024 * 1024;
/** An estimate of what a run keeps besides its values. */
const RUN_BYTES = 16 * 1024;

export const LIMITER_ADVICE = "a wait ends a run without freeing its permits, so use a limiter or a mutex only inside a step";

// The fake timers of a user's test must not end a wait.
const [startInterval, stopInterval, nextLoop] = [setInterval, clearInterval, setImmediate];

/** The timers that watch for stalls. The library's own tests replace them. */
export const stallTimers = {
  /** Returns what stops the timer. */
  repeat(action: () => void, millis: number): () => void {
    const timer = startInterval(action, millis).unref();
    return () => stopInterval(timer);
  },
};

interface EndedRun {
  readonly owner: Leftovers;
  readonly bytes: number;
  /** Returns whether the run had pending promises. */
  readonly unwind: () => boolean;
  readonly log: (warning: string) => void;
}

/** The latest ended runs, up to MAX_BYTES. */
class EndedRuns {
  private readonly runs = new Set<EndedRun>();
  private bytes = 0;

  add(run: EndedRun): void {
    this.runs.add(run);
    this.bytes += run.bytes;
    for (const oldest of this.runs) {
      if (this.bytes <= MAX_BYTES) break;
      this.delete(oldest);
    }
  }

  delete(run: EndedRun): void {
    if (this.runs.delete(run)) this.bytes -= run.bytes;
  }

  /** Returns the runs that had pending promises. */
  unwind(): EndedRun[] {
    const runs = [...this.runs];
    this.runs.clear();
    this.bytes = 0;
    return runs.filter((it) => it.unwind());
  }
}

/**
 * The moment after a stall has unwound some runs. The stalled code may just be slow, so its task gets a warning only
 * if it goes on in that moment. Otherwise the log names the unwound runs.
 */
export class Rescue {
  private hasFreed = false;

  constructor(private unwound: readonly EndedRun[]) {
    nextLoop(() => {
      for (const run of this.hasFreed ? [] : unwound) {
        run.log(`an ended run may hold a permit while another run takes long, so its promises are rejected; ${LIMITER_ADVICE}`);
      }
      this.unwound = [];
    });
  }

  /** Notes that the stalled code goes on, and returns whether the rescue has freed it. */
  noteProgress(): boolean {
    return (this.hasFreed = this.unwound.length > 0);
  }
}

const byKind = new WeakMap<Kind, Leftovers>();
/** The runs of all kinds that seem to have passed a limiter; see `Branches.mayHoldPermit`. */
const likelyHolders = new EndedRuns();
let hasFreedHandler = false;

/**
 * The latest runs of a kind that have ended in the middle of their handler, which may hold the permit of a limiter.
 *
 * Their promises stay pending, so that no `catch` takes a wait for a failure. They are rejected only when another
 * handler of the kind has stalled; those of likely holders also when any handler or step has. If that frees a handler,
 * all later runs of their kind, and all likely holders, are unwound as soon as they end.
 */
export class Leftovers {
  private readonly runs = new EndedRuns();
  private resumptions = 0;
  private holdsPermits = false;

  static of(kind: Kind): Leftovers {
    const leftovers = byKind.get(kind) ?? new Leftovers();
    byKind.set(kind, leftovers);
    return leftovers;
  }

  /** Watches the tries of a run's steps, until the returned function is called. */
  static watchSteps<T>(working: () => Iterable<T>, onStall: (rescue: Rescue) => void): () => void {
    let [young, old]: [T[], T[]] = [[], []];
    return stallTimers.repeat(() => {
      const all = new Set(working());
      const hasStalled = old.some((it) => all.has(it));
      [young, old] = [[...all], young];
      if (hasStalled) onStall(new Rescue(likelyHolders.unwind()));
    }, STALL_MILLIS / 2);
  }

  /** Returns what forgets the run, for a kept one that goes on. */
  add(unwind: () => boolean, valueBytes: number, isLikelyHolder: boolean, log: EndedRun["log"]): (() => void) | undefined {
    if (this.holdsPermits || (isLikelyHolder && hasFreedHandler)) return void unwind();
    const run = { owner: this, bytes: valueBytes + RUN_BYTES, unwind, log };
    this.runs.add(run);
    if (isLikelyHolder) likelyHolders.add(run);
    return () => {
      this.runs.delete(run);
      likelyHolders.delete(run);
    };
  }

  /** Watches a handler that waits for a promise which is not its task's. */
  async watch(waiting: Promise<void>, onStall: (isFreed: boolean) => void): Promise<void> {
    let rescue: Rescue | undefined;
    const stop = stallTimers.repeat(() => {
      rescue = this.unwindAll();
      if (!rescue) onStall(false);
    }, STALL_MILLIS);
    try {
      await waiting;
      this.resumptions++;
      if (rescue?.noteProgress()) onStall(true);
    } finally {
      stop();
    }
  }

  private unwindAll(): Rescue | undefined {
    const { resumptions } = this;
    const unwound = [...this.runs.unwind(), ...likelyHolders.unwind()];
    if (unwound.length === 0) return undefined;
    nextLoop(() => {
      if (this.resumptions === resumptions) return;
      hasFreedHandler = true;
      likelyHolders.unwind();
      for (const { owner } of unwound) {
        owner.holdsPermits = true;
        owner.runs.unwind();
      }
    });
    return new Rescue(unwound);
  }
}
