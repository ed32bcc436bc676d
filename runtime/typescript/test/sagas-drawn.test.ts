/**
 * Draws sagas, and disturbs each one at every point with a cancel, a crash or a handover. SEED=N repeats one, SEEDS=N draws more.
 *
 * The oracle is a bank that refuses undone keys. A completed saga holds just the charges that it has returned, and any other holds none.
 * A saga may be stuck only at an unknown outcome or a failed undo, and must balance once an operator has helped.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { Cancelled, type ExactContext, type Handler, kind, type Pending, PermanentFailure, type RunningStep } from "../src/index.js";
import type { Run } from "../src/replay/host/run.js";
import { Checks, type KitRun } from "../src/testing/checks.js";
import { repair } from "../src/testing/endings.js";
import { Ledger } from "../src/testing/ledger.js";
import { TaskRecord } from "../src/testing/record.js";
import { Scheduler } from "../src/testing/scheduler.js";
import { random } from "./peer.js";

const STEPS = ["plain", "plain", "abortable", "flaky", "declined", "broken", "once", "badUndo"] as const;
const BLOCKS = ["get", "get", "catch", "all", "first", "giveUp", "branches", "uncancellable", "unwind", "stop", "drop", "finally", "sleep", "version", "throw"] as const;
const FAULTS = ["cancel", "crash", "handover"] as const;
/** The cost of a saga grows with the square of its length. These are short, and some of them stop or drop branches. */
const SHORT_SEEDS = [0, 2, 4, 5, 7, 9, 28, 29];

type Chance = (bound: number) => number;
type Fault = (typeof FAULTS)[number];
type Call = { id: number; how: (typeof STEPS)[number] | Block[] };
type Block = { op: (typeof BLOCKS)[number]; calls: [Call, Call, Call]; body: Block[] };

const saga = kind<Block[], string[]>("saga", { exact: true, retries: 1 });

function draw(chance: Chance): Block[] {
  let ids = 0;
  const call = (depth: number): Call => ({ id: ++ids, how: depth < 2 && chance(5) === 0 ? blocks(depth + 2, true) : STEPS[chance(STEPS.length)]! });
  const blocks = (depth: number, isTop: boolean): Block[] => Array.from({ length: 1 + chance(depth < 2 ? 4 : 2) }, () => {
    const op = BLOCKS[chance(BLOCKS.length)]!;
    const body = depth < 2 && (op === "branches" || op === "uncancellable") ? blocks(depth + 1, false) : [];
    return { op: ["unwind", "stop", "drop"].includes(op) && !isTop ? "get" : op, calls: [call(depth), call(depth), call(depth)], body };
  });
  return blocks(0, true);
}

/** One run of a drawn saga. */
class Saga {
  held: string[] = [];

  constructor(private readonly task: ExactContext, private readonly world: World) {}

  async run(blocks: Block[]): Promise<void> {
    for (const it of blocks) await this.ops[it.op](it);
  }

  private readonly ops: Record<Block["op"], (block: Block) => unknown> = {
    get: ({ calls }) => this.get(this.start(calls[0])),
    catch: ({ calls }) => this.get(this.start(calls[0])).catch(() => this.task.now()),
    all: async ({ calls }) => this.get(this.task.all(calls.map(this.start)).then((it) => it.flat())),
    first: async ({ calls }) => {
      const started = calls.map(this.start);
      await this.get(started[await this.task.first("race", started)]!);
    },
    giveUp: async ({ calls }) => {
      const loser = this.start(calls[0]);
      await this.get(this.start(calls[1]));
      this.task.giveUp(loser);
    },
    branches: ({ body, calls }) => Promise.all([this.get(this.start(calls[0])), ...body.map((it) => this.run([it]))]),
    uncancellable: ({ body }) => this.task.uncancellable(() => this.run(body)),
    unwind: ({ calls: [a, b, c] }) => Promise.all([this.get(this.start(a)), this.get(this.start(b)).then(() => this.get(this.start(c)))]).catch(async () => {
      await this.task.unwind();
      this.held = [];
    }),
    stop: async ({ calls: [a, b, c] }) => {
      let isUnwound = false;
      const late = async (call: Call): Promise<void> => {
        await this.task.sleep("1s");
        if (isUnwound) this.world.complaints.push("a branch has outlived an unwind");
        await this.get(this.start(call));
      };
      await Promise.race([late(a), this.task.uncancellable(() => late(b)), this.get(this.start(c))]).catch(() => undefined);
      await this.task.unwind();
      [isUnwound, this.held] = [true, []];
      await this.task.sleep("1m");
    },
    drop: ({ calls }) => {
      const how = (["sleep", "get"] as const).map((op) => ({ op, calls, body: [] }));
      return Promise.race([this.get(this.start({ id: calls[0].id, how })), this.task.now()]);
    },
    finally: ({ calls: [a, b] }) => {
      const cleanUp = () => this.task.uncancellable(() => this.task.sleep("1s").then(() => this.get(this.start(b))));
      return Promise.all([this.task.sleep("1m").finally(cleanUp), this.get(this.start(a))]);
    },
    sleep: () => this.task.sleep("1m"),
    version: ({ calls }) => this.task.version(`v${calls[0].id}`),
    throw: ({ calls }) => calls[0].how === "plain" && Promise.reject(new Error("drawn")),
  };

  private async get(pending: Promise<string[]>): Promise<void> {
    const keys = await pending;
    this.held.push(...keys);
  }

  private readonly start = ({ id, how }: Call): Pending<string[]> => {
    const { task, world } = this;
    const refund = (keys: string[]) => task.step("refund", () => world.refund(keys, how === "badUndo"));
    if (typeof how !== "string") return task.child("part", saga, how, { id, undo: (was) => refund(was.result) });
    return task.step("charge", (step) => world.charge(how, step), { id, atMostOnce: how === "once", undo: (was) => refund([was.key]) });
  };
}

class World {
  readonly ledger = new Ledger();
  readonly root: TaskRecord;
  readonly charged = new Set<string>();
  readonly complaints: string[] = [];
  points = 0;
  private readonly undone = new Set<string>();
  private readonly begun = new Set<string>();
  /** The keys of the charges that work in the present run. */
  private working = new Set<string>();
  private readonly checks: Checks;
  private readonly scheduler = new Scheduler(this.ledger, () => this.begin, false);
  private running: (Run & KitRun) | undefined;
  private hasCrashed = false;
  private isMended = false;

  constructor(program: Block[], private readonly faults: ReadonlyMap<number, Fault>, private readonly chance: Chance) {
    this.checks = new Checks(chance(3) === 0, chance(2) === 0);
    this.root = this.ledger.accept(new TaskRecord({ id: "t", kind: "saga", ...{ payload: JSON.stringify(program) } }, this.ledger.now));
  }

  private readonly registered = {
    kind: saga,
    handler: (async (program: Block[], task: ExactContext) => {
      const run = new Saga(task, this);
      await run.run(program);
      return run.held;
    }) as Handler,
  };

  private readonly begin = (run: Run, onFinding: (finding: string) => void): KitRun => {
    const store: Run["store"] = async (requests) => {
      if (this.point() !== "crash") await run.store(requests);
      else throw new Error("crash");
      this.point();
    };
    const later: Run["later"] = (_, action) => clearImmediate.bind(null, setImmediate(action));
    this.working = new Set();
    return (this.running = { ...run, ...this.checks.begin({ ...run, store, later }, this.registered, onFinding) });
  };

  private point(): Fault | undefined {
    const fault = this.faults.get(this.points++);
    if (fault === "cancel") this.ledger.stop(this.root, "cancelled");
    if (fault === "handover" && this.running) this.running.orders!.isHandingOver = true;
    if (fault === "crash") this.running?.execution.abort();
    this.hasCrashed ||= fault === "crash";
    if (this.chance(3) > 0) this.scheduler.informRun();
    return fault;
  }

  async charge(how: string, { idempotencyKey: key, tryNumber, signal }: RunningStep): Promise<string[]> {
    if (how === "once" && this.begun.has(key)) this.complaints.push("a step with atMostOnce has begun twice");
    const working = this.working.add(key);
    this.begun.add(key);
    this.point();
    for (let left = this.chance(6); left > 0; left--) await tick();
    working.delete(key);
    if (how === "declined" || this.undone.has(key)) throw new PermanentFailure("drawn");
    this.charged.add(key);
    if (how === "abortable" && signal.aborted) throw new Cancelled("drawn");
    if (how === "broken" || (how === "flaky" && tryNumber === 1)) throw new Error("drawn");
    return [key];
  }

  refund(keys: string[], isBad: boolean): void {
    this.point();
    if (isBad && !this.isMended) throw new Error("drawn");
    for (const key of keys) {
      if (this.working.has(key)) this.complaints.push("an undo has overtaken its step");
      this.charged.delete(key);
      this.undone.add(key);
    }
  }

  async play(): Promise<void> {
    for (let rounds = 0; !this.root.end || this.root.isStuck || this.ledger.open.size > 0; rounds++) {
      assert.ok(rounds < 200, "the saga ends");
      await this.scheduler.runFor(20_000);
      for (const task of this.ledger.tasks.values()) if (task.isStuck) this.help(task);
      if (!this.root.end) this.point();
    }
    for (let left = 6; left > 0; left--) await tick(); // the tries of crashed runs
    await this.checks.close();
  }

  private help(task: TaskRecord): void {
    const [, entry] = /^OutcomeUnknown: '(\S+)'/.exec(task.error!) ?? [];
    if (entry && this.hasCrashed) return void repair(this.ledger, task, { action: "supply", entry, failure: "drawn" });
    assert.match(task.error!, /^the undo of .* has failed \(Error: drawn/);
    this.isMended = true;
    this.ledger.retry(task);
  }
}

/** Returns the number of the points that the saga has passed. */
async function check(seed: number, faults: [number, Fault][]): Promise<number> {
  const world = new World(draw(random(`saga ${seed}`)), new Map(faults), random(`world ${seed} ${String(faults)}`));
  const { root, ledger } = world;
  try {
    await world.play();
    assert.deepEqual(world.complaints, []);
    assert.deepEqual([...world.charged].sort(), root.end === "completed" ? (JSON.parse(root.result as string) as string[]).sort() : []);
    for (const task of ledger.tasks.values()) if (task.awaitsOperator) assert.match(task.error!, /drawn|OutcomeUnknown/);
  } catch (cause) {
    const histories = [...ledger.tasks.values()].map((it) => `${it.id} ${it.end}: ${[...it.history.keys()].join(" ")}`);
    throw new Error(`SEED=${seed} fails with ${JSON.stringify(faults)}\n${histories.join("\n")}\n${String(cause)}`, { cause });
  }
  return world.points;
}

test("the books of an exact saga balance after a cancel, a crash or a handover at any point", async (t) => {
  const { mock } = t.mock.method(console, "warn", () => undefined);
  const { SEED, SEEDS } = process.env;
  const seeds = SEEDS ? Array(Number(SEEDS)).keys() : SHORT_SEEDS;
  for (const seed of SEED ? [Number(SEED)] : seeds) {
    const chance = random(`faults ${seed}`);
    for (let point = await check(seed, []); point >= 0; point--) {
      const later = () => Array.from({ length: chance(4) }, (): [number, Fault] => [point + 1 + chance(12), FAULTS[chance(3)]!]);
      for (const fault of FAULTS) await check(seed, [[point, fault], ...later()]);
    }
    mock.resetCalls();
  }
});
