import { AsyncLocalStorage } from "node:async_hooks";
import { createHash } from "node:crypto";
import type { Pending, StepOptions, StepWork, Task, TaskContext } from "../../index.js";

const ofTask = new WeakMap<Task, Ids>();
const scratch = new AsyncLocalStorage<Ids>();

/** Gives the SDK the same ids in each run of a task, as for the approval of a tool. */
export class Ids {
  private count = 0;
  private readonly uses = new Map<string, number>();

  /** @param seed is replaced with a random one from each stored answer, so that a task that continues as new gets other ids */
  private constructor(public seed: string) {}

  static of(task: Task): Ids {
    const apart = scratch.getStore();
    if (apart) return apart;
    const ids = ofTask.get(task) ?? new Ids(task.id);
    ofTask.set(task, ids);
    return ids;
  }

  /** Runs work that a replay skips, so it must not use up the task's ids and turns. */
  static apart<T>(work: () => T): T {
    return scratch.run(new Ids(""), work);
  }

  /** Counts the uses of a step's name, from 1. */
  nextUse(step: string): number {
    const use = (this.uses.get(step) ?? 0) + 1;
    this.uses.set(step, use);
    return use;
  }

  readonly next = (): string => createHash("sha256").update(`${this.seed} ${this.count++}`).digest("hex").slice(0, 24);
}

/** Starts a step whose name may come again. From its second use on, the number of that use is its id. */
export function countedStep<T>(task: TaskContext, name: string, work: StepWork<T>, options?: StepOptions<T>): Pending<T> {
  const use = Ids.of(task).nextUse(name);
  return task.step(name, work, { ...options, id: use > 1 ? use : undefined });
}
