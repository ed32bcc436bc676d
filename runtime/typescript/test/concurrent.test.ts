/**
 * Draws concurrent programs, and runs them with random timing, crashes, cancels and interceptors. SEED=N repeats one, SEEDS=N draws more.
 * After a wait, the run is kept or evicted, and its history is cached, lost or sent again.
 *
 * The oracle is the same program on plain promises, run once. It takes only the order of the outcomes from the task.
 * All steps share one name, so an order that differs between two runs also hands out wrong values.
 * An exact kind knows its calls by their ids, which other kinds ignore.
 */

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { WaitingTasks } from "../src/replay/host/waiting-tasks.js";
import { Cancelled, type Interceptor, kind, type Task } from "../src/workflow/index.js";
import { Ledger } from "./ledger.js";
import { seedCount } from "./timing.js";

const LEAVES = ["step", "step", "step", "step", "child", "sleep", "signal", "within", "first", "both"] as const;
const BRANCHES = ["chain", "chain", "all", "all", "settled", "race", "any", "catch", "late", "saga"] as const;

interface Node {
  readonly op: (typeof LEAVES)[number] | (typeof BRANCHES)[number] | "undo";
  readonly id: string;
  readonly fails: boolean;
  readonly parts: Node[];
}

type Random = (bound: number) => number;

function seeded(seed: number): Random {
  let state = BigInt(seed);
  return (bound) => {
    state = BigInt.asUintN(64, state * 6364136223846793005n + 1442695040888963407n);
    return Number(state >> 33n) % bound;
  };
}

function draw(random: Random, id: string, depth: number): Node {
  if (depth === 0) {
    const op = LEAVES[random(LEAVES.length)]!;
    return { op, id, fails: ["step", "child", "both"].includes(op) && random(5) === 0, parts: [] };
  }
  const length = depth === 1 && random(60) === 0 ? 70 : 2 + random(2); // more steps than may work at a time
  const parts = Array.from({ length }, (_, index) => draw(random, `${id}-${index}`, random(4) ? depth - 1 : 0));
  return { op: BRANCHES[random(BRANCHES.length)]!, id, fails: false, parts };
}

const nodesOf = (node: Node): Node[] => [node, ...node.parts.flatMap(nodesOf)];
const textOf = (error: Error): string => (error instanceof Cancelled ? "cancelled" : `!${error.message}`);

async function interpret(node: Node, log: string[], leaf: (node: Node) => Promise<unknown>): Promise<string> {
  const run = (it: Node): Promise<string> => interpret(it, log, leaf);
  const chain = async (): Promise<string[]> => {
    const results = [];
    for (const part of node.parts) results.push(await run(part));
    return results;
  };
  const branches: Partial<Record<Node["op"], () => Promise<unknown>>> = {
    chain,
    all: () => Promise.all(node.parts.map(run)),
    settled: async () => (await Promise.allSettled(node.parts.map(run))).map((it) => it.status),
    race: () => Promise.race(node.parts.map(run)),
    any: () => Promise.any(node.parts.map(run)),
    catch: () => chain().catch(textOf),
    saga: () => chain().finally(() => run({ op: "undo", id: `${node.id}-undo`, fails: false, parts: [] })),
    late: async () => {
      const results = [];
      for (const it of node.parts.map((part) => run(part).catch(textOf))) results.push(await it);
      return results;
    },
  };
  log.push(`${node.id} begins`);
  try {
    const result = String(await (branches[node.op] ?? leaf)(node));
    log.push(`${node.id} = ${result}`);
    return result;
  } catch (error) {
    log.push(`${node.id} = ${textOf(error as Error)}`);
    throw error;
  }
}

async function oracle(program: Node, seen: string[]): Promise<string[]> {
  const log: string[] = [];
  const open = new Map<string, () => void>();
  const leaf = ({ id, fails }: Node): Promise<string> =>
    new Promise((resolve, reject) => open.set(id, () => (fails ? reject(new Error(id)) : resolve(id))));
  interpret(program, log, leaf).catch(textOf);
  for (const line of seen) {
    open.get(line.split(" = ")[0]!)?.();
    await tick();
  }
  return log;
}

async function durable(task: Task, { op, id, fails }: Node, work: (id: string, fails: boolean, signal: AbortSignal) => Promise<string>): Promise<unknown> {
  const step = () => task.step("work", ({ signal }) => work(id, fails, signal), { id, retries: id.endsWith("1") ? 1 : 0 });
  if (op === "step") return step();
  if (op === "undo") return task.uncancellable(step);
  if (op === "child") return task.child("child", fails ? "fail" : "echo", id, { id });
  if (op === "signal") return task.signal(id);
  if (op === "both") return (await task.all([step(), task.timer("timer", 1, { id })]))[0];
  if (op === "first") await task.first("first", [step(), task.timer("timer", 1, { id }), task.signal(id)]);
  if (op === "within") await task.signal(id, { timeout: 1 }).catch((it: Error) => it instanceof Cancelled && Promise.reject(it));
  if (op === "sleep") await task.sleep(1);
  assert.ok(task.version(id), "a task of this code takes the new way");
  return id;
}

/** Has the user from the task's headers, and a letter for each interceptor around the present code. */
const trail = new AsyncLocalStorage<string>();

/** Interceptors that take their time, and what they have seen. */
class Watchers {
  readonly all: Interceptor[];
  readonly outcomes: string[] = [];
  /** The tries that have ended, by their signals. */
  readonly tries = new Set<AbortSignal>();
  /** The parts that have begun and not ended. */
  open = 0;

  constructor(letters: string, private readonly ledger: Ledger, private readonly dawdle: (most: number) => Promise<void>) {
    this.all = [...letters].map((it) => this.#named(it, it === letters.at(-1)));
  }

  #named(letter: string, isInnermost: boolean): Interceptor {
    const around = async (text: string, next: () => Promise<unknown>): Promise<void> => {
      this.open++;
      await this.dawdle(3);
      await trail.run(text, next).finally(() => this.dawdle(3)).finally(() => this.open--);
    };
    return {
      start: (task, next) => {
        assert.ok(!this.ledger.has(task.id.replace("t:", "start:child:")), "only a new child is intercepted");
        return around(trail.getStore()!, () => next({ headers: { path: (task.headers["path"] ?? trail.getStore()!) + letter } }));
      },
      run: (task, next) =>
        around((trail.getStore() ?? task.headers["user"]!) + letter, async () => {
          const outcome = await next().catch(() => "failed");
          if (isInnermost) this.outcomes.push(outcome);
        }),
      step: (_, step, next) => around(trail.getStore()! + letter, () => next().finally(() => isInnermost && this.tries.add(step.signal))),
    };
  }
}

/** Decides what the worker and the mesh keep over each wait, and knows how the next run must begin. */
class Fates {
  readonly keepAlive: number;
  /** Whether a run is alive in its wait. */
  isParked = false;
  private isCached = false;
  private readonly cacheBytes: number;

  constructor(private readonly ledger: Ledger, private readonly random: Random) {
    this.keepAlive = random(3);
    this.cacheBytes = [0, 5_000, 1 << 20, 1 << 20][random(4)]!;
    if (random(4) === 0) return;
    Object.assign(ledger, { level: 3, waiting: new WaitingTasks(this.cacheBytes), pageLength: random(2) ? Infinity : 1 + random(20) });
    if (random(2)) ledger.entries.push({ name: "handled:", value: "-".repeat(4096) });
  }

  /** Checks the beginning of a run that has not crashed. */
  checkBegin(hasCalledHandler: boolean): void {
    assert.equal(hasCalledHandler, !this.isParked, "a run begins at the top unless it was kept");
    if (this.isCached) assert.ok(!this.ledger.hasSentAll, "a cached history is not read again");
  }

  noteEnd(isWait: boolean): void {
    const { cached, waiting } = this.ledger;
    this.isParked = isWait && this.keepAlive > 0 && waiting !== undefined;
    const isLarge = isWait && this.cacheBytes > 5_000 && this.ledger.has("handled:");
    if (this.isParked || isLarge) assert.ok(cached, "the mesh learns of the cache");
    if (!isWait || !waiting) assert.ok(!cached, "only a wait is cached");
    this.isCached = !!cached?.length && (this.isParked || isLarge);
  }

  async draw(): Promise<void> {
    const { ledger } = this;
    const fate = ledger.waiting && (["evicted", "restarted", "sent again"] as const)[this.random(9)];
    if (!fate) return;
    if (fate === "sent again") return this.forget();
    await (fate === "evicted" ? ledger.waiting?.evict("t") : ledger.waiting?.close());
    if (fate === "restarted") ledger.waiting = new WaitingTasks(this.cacheBytes);
    this.isCached &&= fate === "evicted" && this.cacheBytes > 5_000;
    this.isParked = false;
  }

  /** Lets the next claim have the whole history, as that of a clean-up or of a new leader has. */
  forget(): void {
    this.ledger.cached = undefined;
    this.isParked = this.isCached = false;
  }
}

/** @param exactFrom the first run in which the kind is exact */
async function check(seed: number, exactFrom: number): Promise<void> {
  const random = seeded(seed);
  const program = draw(random, "n", 1 + random(4));
  const ledger = new Ledger();
  const signals = nodesOf(program).filter((it) => ["signal", "within", "first"].includes(it.op));
  ledger.coming.push(...signals.map(({ id }) => ({ name: `signal:${id}`, value: id })));
  const happen = (): unknown => ledger.entries.push(...ledger.coming.splice(random(ledger.coming.length || 1), 1));
  const dawdle = async (most: number): Promise<void> => {
    for (let left = random(most); left > 0; left--) await tick();
  };
  let crashes = random(6);
  ledger.onWire = async () => {
    await dawdle(3);
    if (random(4) === 0) happen();
    if (random(10) === 0 && crashes-- > 0) throw new Error("the worker has crashed");
  };

  const letters = "abc".slice(0, seed % 2 && 1 + random(3));
  const watchers = new Watchers(letters, ledger, dawdle);
  const user = `user${seed}:`;
  const trails = new Set<string | undefined>();
  const tries: AbortSignal[] = [];

  let log: string[] = [];
  /** What the handler had seen whenever it had an effect. No later run may take that back. */
  const actedOn: string[][] = [];
  // A step begins with its outermost interceptor.
  const outermost: Interceptor = { step: (_, __, next) => actedOn.push([...log]) && next() };
  let refusals = letters ? random(3) : 0;
  /** The steps that the latest run has cut short. Only a step that has lost in `first` may be cut by a failure. */
  const cut: string[] = [];
  const refusing: Interceptor = { start: (_, next) => (random(2) && refusals-- > 0 ? Promise.reject(new Error("refused")) : next()) };
  if (letters) Object.assign(ledger, { interceptors: [outermost, ...watchers.all, refusing], headers: { user }, level: 3 });
  const repeated: string[] = [];
  const work = async (id: string, fails: boolean, signal: AbortSignal): Promise<string> => {
    trails.add(trail.getStore());
    if (!letters) actedOn.push([...log]);
    if (ledger.entries.some((it) => it.value === `"${id}"`)) repeated.push(id);
    await dawdle(12);
    tries.push(signal);
    if (signal.aborted && !nodesOf(program).some((it) => it.op === "first")) cut.push(id);
    if (fails) throw new Error(id);
    return id;
  };
  const cancelledRun = random(3) === 0 ? 1 + random(4) : -1;
  const atTop = cancelledRun < 0 && random(2) ? undefined : textOf;
  const fates = new Fates(ledger, random);
  const kinds = [false, true].map((exact) => kind("program", { keepAlive: fates.keepAlive, exact }));
  if (exactFrom < Infinity) ledger.level = 4;
  let [tops, hasParked] = [0, false];
  let hasFailed: boolean;
  /** The number of requests before the kind became exact. A run may have sent notes among them without beginning the history. */
  let olderRequests = 0;
  const handler = (_: unknown, task: Task): Promise<string> => {
    tops++;
    return interpret(program, (log = []), (it) => durable(task, it, work)).catch(atTop);
  };
  for (let runs = 0, attempts = 3; ; runs++) {
    assert.ok(runs < 1000, "the task ends");
    await fates.draw();
    if (runs === cancelledRun && (exactFrom > 0 || ledger.has("mesh.exact"))) {
      ledger.entries.push({ name: "cancel:", value: "t" });
      fates.forget();
    }
    const [earlierTops, evicted] = [tops, hasParked && !fates.isParked ? ["waiting"] : []];
    const known = new Set(ledger.entries.map((it) => it.name));
    const report = await ledger.run(kinds[Number(runs >= exactFrom)]!, handler);
    if (runs < exactFrom) olderRequests = ledger.requests.length;
    assert.ok(!report?.waitFor?.some((it) => known.has(it)), "a run waits for nothing that its claim has had");
    if (report) fates.checkBegin(tops > earlierTops);
    fates.noteEnd(report?.waitFor !== undefined);
    hasParked = fates.isParked;
    if (letters) {
      for (let ticks = 0; watchers.open > (hasParked ? letters.length : 0); await tick()) assert.ok(++ticks < 1000, "each interceptor ends");
      const outcomes = watchers.outcomes.splice(0);
      const own = report ? [report.error ? "failed" : report.waitFor ? "waiting" : "completed"] : outcomes.slice(evicted.length, evicted.length + 1);
      assert.deepEqual(outcomes, [...evicted, ...(hasParked ? [] : own)]);
    }
    const cutShort = cut.splice(0);
    if (report?.error === "Error: refused") {
      assert.deepEqual(cutShort, []);
      continue;
    }
    hasFailed = report?.error !== undefined;
    if (report?.error) assert.match(report.error, /^(Error: n|NotCompleted: n|AggregateError)/);
    if (report?.result !== undefined || report?.permanent || (report?.error && --attempts === 0)) break;
    while (report?.waitFor?.every((it) => !ledger.has(it) && !ledger.has(`ended:${it}`))) {
      assert.ok(ledger.coming.length > 0, "the task waits for something that can happen");
      happen();
    }
  }

  if (letters) {
    assert.equal([...watchers.tries].filter((it) => !it.aborted).length, tries.filter((it) => !it.aborted).length);
    for (const it of trails) assert.equal(it, user + letters + letters);
    for (const it of ledger.children.values()) assert.deepEqual(it["taskHeaders"], { path: user + letters + letters });
  }
  // A settling warns of a try that a crash has cut off, and of nothing else.
  const isOfLostTry = (warning: string): boolean => ledger.has(`lost:${/^a try of step '(.*?)'/.exec(warning)?.[1]}:1`);
  if (ledger.has("mesh.exact")) assert.deepEqual(ledger.notes.get("note:warnings")?.split("\n").filter((it) => !isOfLostTry(it) && !it.startsWith("more warnings")) ?? [], []);
  if (exactFrom === 0) assert.ok(ledger.has("mesh.exact"));
  if (ledger.has("mesh.exact")) assert.deepEqual(ledger.requests.filter((it, index) => /^(begun:|work$|work\.)/.test(it) || (it === "note:calls" && index >= olderRequests)), []);
  else assert.deepEqual(ledger.requests.filter((it) => it.includes("~n")), []);
  const hasRace = nodesOf(program).some((it) => ["race", "any"].includes(it.op) || it.fails); // a failure ends Promise.all early
  assert.deepEqual([repeated, ledger.warnings.filter((it) => !isOfLostTry(it) && !/has 0 retries|end of the run: Error: refused/.test(it) && !(hasRace && it.includes("had lost a race")))], [[], []]);
  for (const earlier of actedOn) assert.deepEqual(log.slice(0, earlier.length), earlier);
  const [end, stop] = [log.findIndex((it) => it.startsWith("n = ")), log.findIndex((it) => it.endsWith("cancelled"))];
  if (ledger.has("cancelled:")) {
    if (end < stop) return; // a handler that has returned before its cancel has dropped the branches that wait for events
  } else {
    const plain = stop < 0 ? log : log.slice(0, stop);
    assert.deepEqual(plain, await oracle(program, plain));
    if (stop < 0) return;
    assert.ok(ledger.has("mesh.exact") && hasFailed && end < stop, "only the failure of an exact task stops its branches");
  }
  for (const { id } of nodesOf(program).filter((it) => it.op === "saga" && log.includes(`${it.id} begins`))) {
    assert.ok(log.includes(`${id}-undo = ${id}-undo`), `${id} is compensated`);
  }
}

async function checkSeeds(count: number, exactFrom: (seed: number) => number): Promise<void> {
  const { SEED, SEEDS = seedCount(count) } = process.env;
  for (const seed of SEED ? [Number(SEED)] : Array(Number(SEEDS)).keys()) {
    await check(seed, exactFrom(seed)).catch((cause: unknown) => Promise.reject(new Error(`SEED=${seed} fails`, { cause })));
  }
}

test("concurrent programs see what plain promises would show them, whatever crashes", () => checkSeeds(50, () => Infinity));
test("concurrent programs of an exact kind see the same, and get no warning", () => checkSeeds(50, () => 0));
test("concurrent programs end by the rules that they have begun with", () => checkSeeds(40, (seed) => 1 + (seed % 3)));
test("a task becomes exact after a run that has stored only notes", () => check(105, 1));
