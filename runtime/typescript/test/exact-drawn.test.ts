/**
 * Draws loops of an exact kind whose order changes in each run, and kills their runs. SEED=N repeats one, SEEDS=N draws more.
 *
 * The oracle is a bank that knows only the requests which it has got: their items, their keys and the numbers of their tries.
 * Before its loop, a handler follows a trail of repeatable steps, whose results differ each time and name the next step.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { WaitingTasks } from "../src/replay/host/waiting-tasks.js";
import { type CallId, kind, OutcomeUnknown, type RunningStep, type TaskContext } from "../src/index.js";
import { Ledger } from "./ledger.js";
import { random } from "./peer.js";
import { seedCount } from "./timing.js";

const IDS = ["ada@x.org", "ada_40x.org", "", "a b", "a:b", "a~b", "é😀", 7, -7, 2n ** 70n, `${"x".repeat(70)}1`, `${"x".repeat(70)}2`];
const OPS = ["plain", "flaky", "declined", "once", "resumed", "shielded", "child", "timer"] as const;

type Op = (typeof OPS)[number];
type Chance = (bound: number) => number;

function shuffled<T>(items: readonly T[], chance: Chance): T[] {
  const left = [...items];
  return items.map(() => left.splice(chance(left.length), 1)[0]!);
}

class Bank {
  readonly requests: { item: string; key: string; number: number }[] = [];

  constructor(private readonly chance: Chance) {}

  async serve(op: Op, item: string, { idempotencyKey, tryNumber, checkpoint, emit }: RunningStep): Promise<Set<string>> {
    this.requests.push({ item, key: idempotencyKey, number: tryNumber });
    for (let left = this.chance(4); left > 0; left--) await tick();
    if (op === "resumed") {
      assert.equal((await checkpoint.load()) ?? item, item);
      await Promise.all([checkpoint.save(item), emit(item)]);
    }
    if (op === "declined" || (op === "flaky" && tryNumber < 3)) throw Object.assign(new Error(item), { unstorable: tick });
    return new Set([item]);
  }

  check(op: Op, item: string, crashes: number): void {
    const own = this.requests.filter((it) => it.item === item);
    const tries = op === "flaky" ? [1, 2, 3] : op === "child" || op === "timer" ? [] : [1];
    assert.deepEqual(this.requests.filter((it) => it.key === own[0]?.key), own, "an item and its key belong to each other");
    assert.ok(own.length <= tries.length + (op === "once" ? 0 : crashes), `'${item}' has run ${own.length} times`);
    if (op !== "once" || crashes === 0) assert.deepEqual([...new Set(own.map((it) => it.number))], tries);
  }
}

/** Compares the results that a handler has seen with those in the ledger, whenever a step works. */
class Trail {
  readonly complaints: string[] = [];
  private readonly repeatable: boolean[];
  private works = 0;

  constructor(private readonly ledger: Ledger, private readonly chance: Chance) {
    this.repeatable = Array.from({ length: chance(4) === 0 ? chance(50) : 0 }, () => chance(12) > 0);
  }

  async follow(task: TaskContext): Promise<void> {
    const seen: number[] = [];
    for (const repeatable of this.repeatable) seen.push(await task.step("trail", (it) => this.work(it.name, seen, repeatable), { id: seen.at(-1), repeatable }));
  }

  private get stored(): number[] {
    return this.ledger.entries.filter((it) => it.name.startsWith("trail")).map((it) => Number(it.value));
  }

  private async work(name: string, seen: number[], isRepeatable: boolean): Promise<number> {
    const { stored, complaints } = this;
    const unstored = this.repeatable.slice(stored.length, seen.length);
    if (stored.some((it, index) => it !== seen[index])) complaints.push(`'${name}' repeats or contradicts a stored step`);
    if (unstored.length > (isRepeatable ? 31 : 0) || unstored.includes(false)) complaints.push(`'${name}' begins too early`);
    while (this.chance(3) === 0) await tick();
    return ++this.works;
  }

  check(crashes: number): void {
    assert.deepEqual([this.complaints, this.stored.length], [[], this.repeatable.length]);
    assert.ok(this.works <= this.repeatable.length + 32 * crashes, `the trail has taken ${this.works} steps`);
  }
}

async function perform(task: TaskContext, bank: Bank, op: Op, id: CallId): Promise<unknown> {
  const item = `${op} ${id}`;
  if (op === "child") return task.child("plain", "mirror", item, { id });
  if (op === "timer") return task.timer("plain", 1, { id }).then(() => item);
  const options = { atMostOnce: op === "once", finalFailure: op === "declined", repeatable: op !== "once" && String(id).length % 2 === 1 };
  const step = () => task.step(op, (it) => bank.serve(op, item, it), { id, args: Math.random(), ...options });
  return (op === "shielded" ? task.uncancellable(step) : step()).then((it) => it.values().next().value, (it: Error) => (it instanceof OutcomeUnknown ? item : it.message));
}

async function check(seed: number): Promise<void> {
  const chance = random(`exact ${seed}`);
  const [ids, ops] = [shuffled(IDS, chance).slice(0, 2 + chance(5)), shuffled(OPS, chance).slice(0, 1 + chance(4))];
  const [bank, hasKey, isConcurrent] = [new Bank(chance), chance(2) === 0, chance(3) > 0];
  const ledger = Object.assign(new Ledger(), { level: 4, seed: `seed ${seed}`, isAs04: chance(4) === 0, waiting: chance(2) ? new WaitingTasks(1 << 20) : undefined });
  if (hasKey) ledger.entries.push({ name: "key:", value: "10" });
  const trail = new Trail(ledger, chance);
  let [left, crashes] = [chance(5), 0];
  ledger.onWire = async () => {
    while (chance(3) === 0) await tick();
    if (chance(6) === 0 && left-- > 0) throw new Error(`crash ${++crashes}`);
  };
  const handler = async (_: unknown, task: TaskContext): Promise<unknown[]> => {
    await trail.follow(task);
    const results = new Map<string, unknown>();
    const serve = async (id: CallId): Promise<void> => {
      for (const op of ops) {
        for (let hits = chance(6); hits > 0; hits--) await Promise.resolve(); // as a lookup in a cache
        results.set(`${op} ${id}`, await perform(task, bank, op, id));
      }
    };
    // One branch alone cannot reach the calls that it has left out, so its order changes only once its loop is over.
    const order = isConcurrent || ledger.has("start:sleep:1") ? shuffled(ids, chance) : ids;
    if (isConcurrent) await Promise.all(order.map(serve));
    else for (const id of order) await serve(id);
    await task.sleep(1);
    if (hasKey) task.setKeyState((await task.keyState<number>())! + results.size);
    return ids.flatMap((id) => ops.map((op) => results.get(`${op} ${id}`)));
  };
  const declared = kind("drawn", { exact: true, keepAlive: chance(2) });
  let report;
  for (let runs = 0; !report || report.waitFor; runs++) {
    assert.ok(runs < 200, "the task ends");
    report = await ledger.run(declared, handler);
    ledger.entries.push(...ledger.coming.splice(chance(ledger.coming.length || 1)));
  }

  assert.equal(report.error ?? report.result, JSON.stringify(ids.flatMap((id) => ops.map((op) => `${op} ${id}`))));
  for (const id of ids) for (const op of ops) bank.check(op, `${op} ${id}`, crashes);
  assert.equal(report.steps.find((it) => it.name === "note:key")?.value, hasKey ? String(10 + ids.length * ops.length) : undefined);
  trail.check(crashes);
  assert.equal(ledger.requests[0], "mesh.exact");
  assert.deepEqual([...ledger.warnings, ...ledger.requests.filter((it) => /^(begun:|note:calls|note:warnings)|mesh.additions/.test(it))], []);
}

test("each item of an exact loop gets its own outcome, key and tries in any order, and no warning", async () => {
  const { SEED, SEEDS = seedCount(50) } = process.env;
  for (const seed of SEED ? [Number(SEED)] : Array(Number(SEEDS)).keys()) {
    await check(seed).catch((cause: unknown) => Promise.reject(new Error(`SEED=${seed} fails`, { cause })));
  }
});
