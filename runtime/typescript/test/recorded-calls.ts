/** The recorded workflows for the calls that release 0.5 has added, for calls with one name, and for limiters. */

import { setTimeout as delay } from "node:timers/promises";
import pLimit from "p-limit";
import { kind, type Kind, NotCompleted, OutcomeUnknown, type ResumableStep, RetryAfter, type Task, type Worker } from "../src/index.js";
import type { Witness } from "./recorded-workflows.js";

const BRIEF = 100;

export const named = (name: string): Kind<string, unknown> => kind(name, { retries: 0 });
const guests = (isReversed: boolean): string[] => (isReversed ? ["bob", "ada"] : ["ada", "bob"]);

export function working<T>(witness: Witness, step: string, result: T): () => Promise<T> {
  return async () => {
    await witness(step);
    return result;
  };
}

/** Waits once more, so that the last run takes all that it has seen from the history. */
export async function end(task: Task, ...seen: unknown[]): Promise<unknown[]> {
  return [...seen, await task.signal("go")];
}

export function registerCalls(worker: Worker, witness: Witness): void {
  const load = async ({ checkpoint }: ResumableStep): Promise<number> => {
    for (let floor = (await checkpoint.load<number>()) ?? 0; floor < 2; floor++) {
      await witness(`floor-${floor}`);
      await checkpoint.save(floor + 1);
    }
    return 2;
  };
  const busy = async ({ checkpoint }: ResumableStep): Promise<string> => {
    if (await checkpoint.load()) return working(witness, "busy", "served")();
    await checkpoint.save(true);
    throw new RetryAfter("too many requests", BRIEF);
  };
  worker.handle(kind("calls", { keepAlive: 1 }), async (_, task) => {
    const seen: unknown[] = [task.headers, (await task.now()).getTime(), await task.uuid(), await task.random()];
    task.warn("the stock is low");
    task.giveUp(task.step("needless", working(witness, "needless", null)));
    seen.push(await task.step("load", load), await task.step("once", working(witness, "once", "sent"), { atMostOnce: true }));
    seen.push(await task.step("final", () => Promise.reject(new RangeError("declined")), { finalFailure: true }).catch(String));
    return end(task, seen, await task.step("busy", busy, { retries: 1, backoff: { first: "1h", longest: "1h" } }));
  });

  worker.handle(named("crashed"), async (_, task) => {
    const sent = task.step("crash", working(witness, "crash", "sent"), { atMostOnce: true });
    return end(task, await sent.catch((error) => error instanceof OutcomeUnknown), await task.step("ask", working(witness, "ask", "asked")));
  });

  const refresh = named("refresh");
  worker.handle(refresh, (word, task) => end(task, word));
  worker.handle(named("winner"), async (_, task) => {
    const lost = await task.child("refresh", refresh, "second", { key: "shop", keyMode: "singleton" }).catch((error: unknown) => error);
    return lost instanceof NotCompleted && task.winner(refresh, String(lost.supersededBy));
  });

  worker.handle(named("payout"), async (_, task) => {
    const paid = await task.step("pay", working(witness, "pay", "paid"));
    try {
      return await end(task, paid);
    } catch (cancel) {
      await task.uncancellable(async () => task.setKeyState([paid, await task.signal("undo")]));
      throw cancel;
    }
  });
}

class Guest {
  constructor(readonly name: string) {}
}

export function registerNamesakes(worker: Worker, witness: Witness): void {
  worker.handle(named("namesakes"), async (_, task) => {
    const [names, seen] = [guests(task.attempt > 1), [] as unknown[]];
    for (const name of names) {
      seen.push(name, await task.step("text", working(witness, "text", name), { args: name }));
      seen.push(await task.step("data", () => name, { args: { to: [name], cents: 1 } }));
      seen.push(await task.step("instance", () => name, { args: new Guest(name) }));
    }
    const credential = `credential ${task.attempt}`;
    seen.push(await task.step("fresh", () => credential, { args: credential }));
    return end(task, seen, await task.all(names.map((it) => task.child("child", "echo", { name: it }))));
  });

  const poll = async (task: Task, hosts: string[]): Promise<unknown> => {
    const polls = [];
    for (const host of hosts) {
      polls.push(task.child("poll", "echo", { host }));
      await task.sleep(BRIEF);
    }
    return [await end(task, hosts), await task.all(polls)];
  };
  worker.handle(named("rounds"), (_, task) => poll(task, guests(task.attempt % 2 === 0)));
  worker.handle(kind("strict-rounds", { strict: true }), (_, task) => poll(task, guests(task.attempt > 3)));

  // A timer lies between the two children. They are still no rounds of a loop, because neither branch follows the other.
  worker.handle(named("branches"), async (_, task) => {
    const order = guests(task.attempt > 1);
    const started = await Promise.all(guests(false).map(async (name) => {
      await delay(1 + 20 * order.indexOf(name));
      return { child: task.child("invite", "echo", { name }), timer: task.timer(name, "1h") };
    }));
    return [await end(task), await task.all(started.map((it) => it.child))];
  });
}

/** The second run of "mutex" stalls, until the worker has unwound both its first run and that of "permit". */
export function registerLimiters(worker: Worker): void {
  const limit = pLimit(1);
  const unwound: string[] = [];
  let mutex: Promise<void> | undefined;
  const hold = async (task: Task): Promise<unknown> => {
    try {
      return await task.signal("go");
    } catch (error) {
      unwound.push(`${task.kind} ${(error as Error).name}`);
      throw error;
    }
  };
  worker.handle(named("permit"), async (_, task) => await limit(() => hold(task)));
  worker.handle(named("mutex"), async (_, task) => {
    if (mutex) await mutex;
    let release = (): void => {};
    mutex = new Promise((resolve) => (release = resolve));
    try {
      await hold(task);
      return await limit(() => unwound.sort());
    } finally {
      release();
    }
  });
}
