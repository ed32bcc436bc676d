/** The recorded workflows of exact kinds. An undo emits what it has got, and its own key. */

import { z } from "zod";
import { Cancelled, type ExactContext, type ExactKind, kind, NotCompleted, PermanentFailure, type RunningStep } from "../src/index.js";
import { signal, StepStopped, type TaskContext, TimedOut, type Undone, type Worker } from "../src/index.js";
import { end } from "./recorded-calls.js";
import type { Witness } from "./recorded-workflows.js";

class Refused extends Error {
  constructor(readonly code: number) {
    super("refused");
  }
}

export const exact = (name: string, retries = 0): ExactKind<string, unknown> => kind(name, { exact: true, retries, errors: [Refused] });

const BRIEF = 100;
const child = exact("exact-child");
const add = signal("add", { value: z.number() });
const put = signal("put", { value: z.number(), reply: z.object({ town: z.string(), floor: z.number() }) });

/** Fails in its first try. */
function shaky(step: RunningStep): string {
  step.heartbeat();
  if (step.tryNumber === 1) throw new Refused(1);
  return `${step.idempotencyKey} ${step.tryNumber}`;
}

function describe(error: unknown): string {
  if (error instanceof Refused) return `${error.message} ${error.code}`;
  if (error instanceof StepStopped) return "stopped";
  if (error instanceof NotCompleted) return "not completed";
  if (error instanceof Cancelled) return "cancelled";
  if (error instanceof TimedOut) return "timed out";
  throw error;
}

/** Returns the makers of steps that tell a witness of their work. */
export function stepsFor(witness: Witness) {
  const keyed = (name: string) => async (step: RunningStep): Promise<string> => {
    await witness(name);
    return `${name} ${step.idempotencyKey}`;
  };
  const undo = (task: TaskContext, name: string) => (was: Undone<unknown>) =>
    task.step(`undo-${name}`, async (step) => step.emit(JSON.stringify([await keyed(`undo-${name}`)(step), was.key, was.hasResult, was.result])));
  const undoable = (task: ExactContext, name: string, options: { id?: number } = {}) => task.step(name, keyed(name), { ...options, undo: undo(task, name) });
  return { keyed, undo, undoable };
}

export function registerExactCalls(worker: Worker, witness: Witness): void {
  worker.handle(child, async (word, task) => {
    if (word === "decline") throw new Refused(3);
    return word === "wait" ? await task.signal("go") : word;
  });

  worker.handle(exact("exact-ids"), async (_, task) => {
    const [ids, seen] = [["ada@größe", "long ".repeat(20), 2n ** 64n], [] as unknown[]];
    for (const id of task.attempt > 1 ? ids.reverse() : ids) seen.push(await task.step("mail", stepsFor(witness).keyed("mail"), { id }));
    await task.timer("grace", BRIEF, { id: "" });
    const ship = task.child("ship", child, "seven", { id: 7 });
    seen.push(await ship, await ship.id(), await task.child("own", child, "own", { taskId: `${task.id}-own` }));
    return end(task, seen, (await task.vote("vote", { question: "Ship?", voters: ["ada"], needed: 1, within: BRIEF }, { id: 7 })).status);
  });

  worker.handle(exact("exact-calls"), async (_, task) => {
    const seen: unknown[] = [task.isReplaying, (await task.now()).getTime(), await task.uuid(), await task.random()];
    task.retireVersion("old");
    seen.push(task.version("new"));
    for (const id of [1, 2, 3]) seen.push(await task.step("find", () => ({ floor: id }), { id, repeatable: true }));
    seen.push((await task.step("row", () => ({ due: new Date(7) }))).due.getTime());
    seen.push(await task.step("retried", shaky, { retries: 1, backoff: { first: BRIEF, longest: BRIEF }, heartbeatTimeout: "1h" }));
    seen.push(await task.step("refused", shaky, { retries: 1, doNotRetry: [Refused] }).catch(describe));
    seen.push(await task.child("declined", child, "decline").catch(describe), await task.signal("go"));
    task.untag("stage");
    return [seen, task.isReplaying];
  });

  worker.handle(exact("exact-others"), async (other, task) => {
    await task.signalOrStart("start", exact("unhandled"), "", { id: other }, add, 1);
    const seen = [];
    for (const id of [other, "missing"]) seen.push(await task.signalTask("tell", id, add, 2, { id }), await task.cancelTask("stop", id, { id }));
    return end(task, seen);
  });
}

export function registerEndings(worker: Worker, witness: Witness): void {
  const { keyed, undo, undoable } = stepsFor(witness);

  /** Makes three calls with undos, and then ends as the payload says. */
  const saga = async (plan: string, task: ExactContext): Promise<unknown> => {
    const recall = async (was: Undone<unknown>): Promise<void> => {
      await undo(task, "ship")(was);
      if (plan === "stuck") await task.step("restock", shaky);
      if (plan === "cancel") await task.signal("undo");
    };
    await undoable(task, "reserve", { id: 7 });
    await task.child("ship", child, "parcel", { undo: recall });
    task.setKeyState(await undoable(task, "charge"));
    if (plan === "stuck") throw new PermanentFailure("out of stock");
    if (plan === "throw") throw new Refused(2);
    if (plan === "fail") await task.step("pack", shaky, { undo: undo(task, "pack") });
    if (plan === "unwind") await task.unwind();
    if (plan === "shield") await task.uncancellable(async () => [await task.signal("go"), await undoable(task, "seal")]);
    try {
      return await task.signal("go");
    } catch {
      await task.uncancellable(async () => await task.step("warn", keyed("warn")));
      return await undoable(task, "forbidden");
    }
  };
  worker.handle(exact("exact-saga"), saga).handle(exact("exact-flaky", 1), saga);

  worker.handle(exact("exact-crashed"), async (plan, task) => {
    await task.step("pay", keyed(task.attempt === 1 ? "crash" : "pay"), { atMostOnce: plan === "once", undo: undo(task, "pay") });
    throw new PermanentFailure("out of stock");
  });
}

export function registerRaces(worker: Worker, witness: Witness): void {
  const { keyed, undo, undoable } = stepsFor(witness);

  // Returns with one loser that has completed, and one that is still open.
  worker.handle(exact("exact-races"), async (_, task) => {
    const needless = undoable(task, "needless");
    await needless.cancel();
    const seen: unknown[] = [await needless.catch(describe)];
    const offers = [0, 1, 2, 3].map((id) => task.child("offer", child, "wait", { id, undo: undo(task, "offer") }));
    await task.signal("go");
    await offers[1]!.signal("go", "from the parent");
    seen.push(await offers[await task.first("best", offers)]);
    await offers[0]!.cancel();
    seen.push(await offers[0]!.catch(describe));
    return end(task, seen, await task.first("best", { add: task.signal(add), soon: task.timer("soon", BRIEF) }));
  });

  // One branch unwinds, and so stops the other.
  worker.handle(exact("exact-branches"), async (_, task) => {
    const seen: unknown[] = [];
    task.listen(add, (it) => void seen.push(it));
    const sleep = async (): Promise<void> => {
      seen.push(await undoable(task, "reserve"), await task.step("pay", shaky).catch(describe));
      seen.push(await task.sleep("1h").catch(describe));
      seen.push(await task.uncancellable(async () => await task.step("warn", keyed("warn"))));
    };
    await Promise.all([sleep(), task.signal("undo").then(() => task.unwind())]);
    return end(task, seen, await Promise.race([task.signal("never"), task.sleep(BRIEF).then(() => "timed out")]));
  });
}

export function registerMailboxes(worker: Worker, witness: Witness): void {
  const { undoable } = stepsFor(witness);

  worker.handle(exact("exact-basket"), async (_, task) => {
    const seen: unknown[] = [];
    const adding = task.listen(add, (it) => void seen.push([it, task.headersOf(add)]));
    task.listen(put, async (floor, request) => {
      if (floor < 0) return request.reject("negative");
      seen.push(await undoable(task, "put", { id: floor }));
      await task.sleep(BRIEF);
      return request.reply({ town: String(request.headers["user"]), floor });
    });
    const isFull = await task.until(() => seen.length > 0, { timeout: BRIEF });
    await task.signal("go");
    await task.until(() => seen.length === 3);
    adding.close();
    return [isFull, seen, await task.signal(add)];
  });

  worker.handle(exact("exact-tally"), async (before, task) => {
    const { value, reply } = await task.request(put);
    await reply({ town: String(await undoable(task, "count")), floor: value });
    const seen = `${before}${await task.signal(add, { timeout: "1h" })}`;
    return before ? seen : task.continueAsNew(seen);
  });

  worker.handle(exact("exact-drain"), async (life, task) => {
    if (!life) return task.continueAsNew(await task.signal<string>("go"));
    const seen: unknown[] = [];
    while (seen.at(-1) !== "timed out") seen.push(await task.signal(add, { timeout: 0 }).catch(describe));
    return [seen, await task.signal("end")];
  });
}
