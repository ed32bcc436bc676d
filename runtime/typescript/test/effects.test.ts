/**
 * Draws handlers as people write them, varies all timing outside steps, and kills their runs. SEED=N repeats one, SEEDS=N draws more.
 *
 * The oracle knows only the program and its effects: each user gets the own values, or the task fails with a reason.
 * Branches that overtake each other without I/O need `args` here; exact-drawn.test.ts draws them with ids.
 */

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import pLimit from "p-limit";
import { type Checkpoint, type ContextHandler, kind, OutcomeUnknown, type ResumableStep, type TaskContext } from "../src/index.js";
import { Ledger } from "./ledger.js";
import { random } from "./peer.js";
import { seedCount } from "./timing.js";

const OPS = ["lookup", "token", "token", "limited", "child", "sleep", "pay", "declined", "final", "resumed"] as const;
/** The parts of a step's arguments. The host differs between runs, but not within one. */
const ARGS = ["", "", "id", "id", "host", "host id"] as const;
const REASONS = /several branches call|not its task's|come in another order|has left out|no longer waits for it|at a later point/;

type Chance = (bound: number) => number;
type Op = (typeof OPS)[number];

interface Program {
  readonly users: readonly string[];
  readonly ops: readonly Op[];
  readonly isConcurrent: boolean;
  /** So many of three lookups end without a turn of the event loop. */
  readonly cacheHits: number;
  /** The number of children at the end, each of which gets the next of three hosts, whichever run starts it. */
  readonly spread: number;
  readonly args: (typeof ARGS)[number];
}

const context = new AsyncLocalStorage<string>();

async function dawdle(ticks: number): Promise<void> {
  for (let left = ticks; left > 0; left--) await tick();
}

async function hitCache(microtasks: number): Promise<void> {
  for (let left = microtasks; left > 0; left--) await Promise.resolve();
}

/** Works through three pages, and checks that no try goes back behind a confirmed checkpoint. */
async function resume({ load, save }: Checkpoint, id: string, confirmed: Map<string, number>, effects: string[]): Promise<void> {
  const first = (await load<number>()) ?? 0;
  if (first < (confirmed.get(id) ?? 0)) effects.push(`${id} has lost its checkpoint`);
  for (let page = first + 1; page <= 3; page++) {
    await save(page);
    confirmed.set(id, page);
  }
}

function handlerOf({ users, ops, isConcurrent, cacheHits, spread, args }: Program, chance: Chance, effects: string[]): ContextHandler {
  const confirmed = new Map<string, number>();
  let [host, rotations] = ["", 0];
  const perform = async (task: TaskContext, limit: ReturnType<typeof pLimit>, op: Op, id: string): Promise<unknown> => {
    const work = async ({ name, checkpoint }: ResumableStep): Promise<string> => {
      effects.push(context.getStore() === id ? id : `${id} in the context of ${context.getStore()}`);
      await dawdle(chance(4));
      if (op === "resumed") await resume(checkpoint, name, confirmed, effects);
      if (op === "declined" || op === "final") throw new Error(id);
      return id;
    };
    const step = (options = {}) => task.step(op, work, { ...options, ...(args && { args: args.replace("host", host).replace("id", id) }) });
    const caught = (error: Error): string => (error instanceof OutcomeUnknown ? "unknown" : error.message);
    // Concurrent calls need stable arguments if their lookups hit the cache.
    const isCached = (args === "id" || !isConcurrent) && chance(3) < cacheHits;
    if (op === "lookup") return (isCached ? hitCache(chance(9)) : dawdle(1 + 25 * chance(6))).then(() => id);
    if (op === "sleep") return task.sleep(1).then(() => id);
    if (op === "child") return task.child("child", "mirror", id);
    if (op === "limited") return limit(step);
    if (op === "token" || op === "resumed") return step();
    return step(op === "final" ? { finalFailure: true } : { atMostOnce: true }).catch(caught);
  };
  return async (_, task) => {
    host = `node-${chance(2)}`;
    const [limit, results] = [pLimit(2), [] as unknown[][]];
    const serve = async (user: string, index: number): Promise<void> => {
      const own: unknown[] = (results[index] = []);
      for (const [at, op] of ops.entries()) own.push(await context.run(`${user} ${op} ${at}`, () => perform(task, limit, op, `${user} ${op} ${at}`)));
    };
    if (isConcurrent) await Promise.all(users.map(serve));
    else for (const [index, user] of users.entries()) await serve(user, index);
    await task.all(Array.from({ length: spread }, () => task.child("spread", "mirror", `node-${rotations++ % 3}`)));
    await task.sleep(1);
    return results.flat();
  };
}

/** Returns whether the task has completed. */
async function check(seed: number): Promise<boolean> {
  const chance = random(`effects ${seed}`);
  const ops = Array.from({ length: 1 + chance(3) }, () => OPS[chance(OPS.length)]!);
  if (chance(2) === 0) ops.unshift("lookup");
  const users = ["ada", "bob", "eve"].slice(chance(2));
  const program = { users, ops, isConcurrent: chance(3) > 0, cacheHits: chance(4), spread: chance(3), args: ARGS[chance(ARGS.length)]! };
  const effects: string[] = [];
  const ledger = Object.assign(new Ledger(), { level: 3 });
  let [crashes, crashed] = [chance(4), 0];
  ledger.onWire = async () => {
    if (chance(6) === 0 && crashes-- > 0) throw new Error(`crash ${++crashed}`);
  };
  const [declared, handler] = [kind("drawn"), handlerOf(program, chance, effects)];
  let report;
  for (let runs = 0; !report || report.waitFor; runs++) {
    assert.ok(runs < 100, "the task ends");
    report = await ledger.run(declared, handler);
    ledger.entries.push(...ledger.coming.splice(0));
  }

  const expected = program.users.flatMap((user) => ops.map((op, at) => `${user} ${op} ${at}`));
  const countOf = (id: string): number => effects.filter((it) => it === id).length;
  assert.deepEqual(effects.filter((it) => !expected.includes(it)), []);
  for (const id of expected) assert.ok(countOf(id) <= (/pay|declined/.test(id) ? 1 : 1 + crashed), `${id} has run ${countOf(id)} times`);
  if (report.error !== undefined) {
    assert.ok(program.isConcurrent && ops.includes("lookup"), `a program with a certain order has failed: ${report.error}`);
    assert.match(report.error, REASONS);
    return false;
  }
  for (const [at, result] of (JSON.parse(report.result!) as string[]).entries()) {
    const id = expected[at]!;
    if (result === "unknown" && crashed > 0) continue;
    assert.equal(result, id);
    assert.ok(/lookup|sleep|child/.test(id) || countOf(id) > 0, `${id} has not run`);
  }
  return true;
}

test("a handler has the effects of a run without a crash, or fails with a reason", async () => {
  const { SEED, SEEDS = seedCount(60) } = process.env;
  const seeds = SEED ? [Number(SEED)] : [...Array(Number(SEEDS)).keys()];
  let completed = 0;
  for (const seed of seeds) {
    completed += Number(await check(seed).catch((cause: unknown) => Promise.reject(new Error(`SEED=${seed} fails`, { cause }))));
  }
  assert.ok(SEED || completed > seeds.length / 2, `only ${completed} tasks have completed`);
});
