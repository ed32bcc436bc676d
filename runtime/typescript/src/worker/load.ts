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

/** Returns no lines if the file cannot be read. */
function linesIn(path: string): string[] {
  try {
    return readFileSync(path, "utf8").split("\n");
  } catch {
    return [];
  }
}

/** Returns the words of a file's first line as numbers. */
function numbersIn(path: string): number[] {
  return linesIn(path)[0]?.split(/ +/).map(Number) ?? [];
}

/** Returns the paths from the top down to this process's cgroup. In cgroups v2, the controller is "". */
function cgroupsFromTop(memberships: readonly string[], controller: string): string[] {
  const own = memberships.map((line) => line.split(":")).find((fields) => fields[1]?.split(",").includes(controller));
  const names = (own ?? []).slice(2).join(":").split("/").filter((it) => it !== "");
  return ["", ...names.map((_, last) => `/${names.slice(0, last + 1).join("/")}`)];
}

/** Reads the cgroup with the lowest quota, in v2 or v1. Returns undefined without a quota. */
function quotaTimes(elapsed: number, root: string): ProcessorTimes | undefined {
  const read = (file: string, index = 0): number => numbersIn(`${root}/sys/fs/cgroup${file}`)[index] ?? NaN;
  const memberships = linesIn(`${root}/proc/self/cgroup`);
  const v2 = cgroupsFromTop(memberships, "").map((group) => ({
    processors: read(`${group}/cpu.max`) / read(`${group}/cpu.max`, 1),
    used: () => read(`${group}/cpu.stat`, 1) / 1e3,
  }));
  const v1 = cgroupsFromTop(memberships, "cpu").map((group) => ({
    processors: read(`/cpu${group}/cpu.cfs_quota_us`) / read(`/cpu${group}/cpu.cfs_period_us`),
    used: () => read(`/cpuacct${group}/cpuacct.usage`) / 1e6,
  }));
  // Of equal quotas the outer one stays first. It counts more work.
  const [lowest] = [...v2, ...v1].filter((it) => it.processors > 0).sort((a, b) => a.processors - b.processors);
  return lowest && { used: lowest.used(), elapsed, processors: lowest.processors };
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

/** Reads the counters of the cgroup with the lowest quota, or else the machine's. */
export function processorTimes(nowMillis: number, root = ""): ProcessorTimes | undefined {
  return quotaTimes(nowMillis, root) ?? linuxTimes(`${root}/proc/stat`) ?? portableTimes();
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
