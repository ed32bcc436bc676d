/** Measures the load that a worker tells the mesh with its claims. */

import { readFileSync } from "node:fs";
import { cpus } from "node:os";

const SHORTEST_MILLIS = 1_000;
/** A shorter measurement is blended with the earlier ones, so that a spike moves no work. */
const MEAN_MILLIS = 3_000;
/** A longer measurement says too little about the present. */
const LONGEST_MILLIS = 60_000;
/** The most that a peer accepts. */
const MAX_SLOTS = 1_000_000;

/** Two counters in one unit, of which only the differences have a meaning. */
interface ProcessorTimes {
  readonly used: number;
  readonly elapsed: number;
  /** How much may be used for each unit that elapses. */
  readonly processors: number;
}

/** Returns the words of a file's first line as numbers; none if it cannot be read. */
function numbersIn(path: string): number[] {
  try {
    return readFileSync(path, "latin1").split("\n", 1)[0]!.split(/ +/).map(Number);
  } catch {
    return [];
  }
}

/** Reads cgroup v2 or v1. Returns undefined without a quota. */
function containerTimes(elapsed: number, folder: string): ProcessorTimes | undefined {
  const read = (file: string, index = 0): number => numbersIn(`${folder}/${file}`)[index] ?? NaN;
  const [quota = NaN, period = NaN] = numbersIn(`${folder}/cpu.max`);
  if (quota > 0) return { used: read("cpu.stat", 1) / 1e3, elapsed, processors: quota / period };
  const processors = read("cpu/cpu.cfs_quota_us") / read("cpu/cpu.cfs_period_us");
  return processors > 0 ? { used: read("cpuacct/cpuacct.usage") / 1e6, elapsed, processors } : undefined;
}

/** Spares `cpus()` on Linux, where it blocks the event loop to ask each processor for its speed. */
function linuxTimes(file: string): ProcessorTimes | undefined {
  const ticks = numbersIn(file).slice(1, 9);
  const [idle, waitingForDisks = 0] = ticks.slice(3);
  const elapsed = ticks.reduce((sum, it) => sum + it, 0);
  return idle === undefined ? undefined : { used: elapsed - idle - waitingForDisks, elapsed, processors: 1 };
}

function portableTimes(): ProcessorTimes | undefined {
  try {
    const all = cpus().map((it) => it.times);
    const used = all.reduce((sum, it) => sum + it.user + it.nice + it.sys + it.irq, 0);
    return { used, elapsed: all.reduce((sum, it) => sum + it.idle, used), processors: 1 };
  } catch {
    return undefined; // the runtime denies it
  }
}

/** Reads the container's counters if it has a quota, or else the machine's. */
export function processorTimes(nowMillis: number, root = ""): ProcessorTimes | undefined {
  return containerTimes(nowMillis, `${root}/sys/fs/cgroup`) ?? linuxTimes(`${root}/proc/stat`) ?? portableTimes();
}

/** The recent load of the processors. It has no timer, and measures when it is asked. */
export class ProcessorLoad {
  #measuredAt = -Infinity;
  #times: ProcessorTimes | undefined;
  /** NaN while the load is unknown. */
  #share = NaN;

  constructor(private readonly read: (nowMillis: number) => ProcessorTimes | undefined = processorTimes) {}

  /** Returns the value of `Mesh-Load`. */
  header(slots: number, nowMillis = performance.now()): string {
    if (nowMillis - this.#measuredAt >= SHORTEST_MILLIS) this.#measure(nowMillis);
    const cpu = Number.isNaN(this.#share) ? "" : `, cpu=${Math.round(100 * this.#share)}`;
    return `slots=${Math.min(Math.ceil(slots), MAX_SLOTS)}${cpu}`;
  }

  #measure(nowMillis: number): void {
    const [before, after, millis] = [this.#times, this.read(nowMillis), nowMillis - this.#measuredAt];
    [this.#times, this.#measuredAt] = [after, nowMillis];
    if (!before || !after || after.elapsed <= before.elapsed || millis > LONGEST_MILLIS) {
      this.#share = NaN;
      return;
    }
    const latest = Math.min(1, Math.max(0, (after.used - before.used) / (after.elapsed - before.elapsed) / after.processors));
    const earlier = Number.isNaN(this.#share) ? latest : this.#share;
    this.#share = earlier + Math.min(1, millis / MEAN_MILLIS) * (latest - earlier);
  }
}
