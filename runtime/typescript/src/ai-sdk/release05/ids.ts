import { AsyncLocalStorage } from "node:async_hooks";
import { createHash } from "node:crypto";
import type { Task } from "../../index.js";

const ofTask = new WeakMap<Task, Ids>();
const scratch = new AsyncLocalStorage<Ids>();

/** Gives the SDK the same ids in each run of a task, as for the approval of a tool. */
export class Ids {
  private count = 0;
  private readonly turns = new Map<string, number>();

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

  /** Counts the calls of the model as the library numbers their steps: from 1, for each name of an agent. */
  nextTurn(agent: string): number {
    const turn = (this.turns.get(agent) ?? 0) + 1;
    this.turns.set(agent, turn);
    return turn;
  }

  readonly next = (): string => createHash("sha256").update(`${this.seed} ${this.count++}`).digest("hex").slice(0, 24);
}
