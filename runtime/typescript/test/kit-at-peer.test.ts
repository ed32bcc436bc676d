/**
 * Runs drawn workflows in the test kit and at the peer of MESH_URL, and compares all that a user can see.
 * MESH_SEEDS=FIRST,COUNT draws other workflows.
 */

import assert from "node:assert/strict";
import { createHash, randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import * as mesh from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { atPeer } from "./peer.js";
import { seedCount } from "./timing.js";

const ANYWHERE = ["step", "all", "chains", "sleep", "lapse", "first", "tag", "emit", "large", "flaky", "undo"] as const;
const AT_THE_ROOT = ["signal", "ask", "vote", "state", "afresh", "child"] as const;
const EXACT_ANYWHERE = ["book", "book", "order", "revoke", "unwind"] as const;
const EXACT_AT_THE_ROOT = ["listen", "hear"] as const;

type Verb = (typeof ANYWHERE | typeof AT_THE_ROOT | typeof EXACT_ANYWHERE | typeof EXACT_AT_THE_ROOT)[number] | "fail" | "park" | "jam" | "hold";
type Statement = [verb: Verb, name: string, upTo3: number, ofChild: Statement[]];
type Undo = (was: mesh.Undone<unknown>) => unknown;
type Vote = (id: string, voter: string, approves: boolean) => Promise<unknown>;

interface Payload {
  root: string;
  path: string;
  program: Statement[];
  seen?: unknown[];
}

const backoff = { first: 1, longest: 1 };
const declare = (exact: boolean) => mesh.kind<Payload, unknown[]>(`drawn-${randomUUID().slice(0, 8)}`, { retries: 1, backoff, exact });
const [typed, exact] = [declare(false), declare(true)];
type Drawn = typeof typed;

function draw(seed: string, isExact: boolean, depth = 0): Statement[] {
  const chance = [...createHash("sha256").update(seed).digest()];
  const pick = <T>(all: readonly T[]): T => all[chance.pop()! % all.length]!;
  const more: Verb[] = depth === 0 ? [...AT_THE_ROOT, ...AT_THE_ROOT] : depth === 1 ? ["child", "child"] : [];
  if (isExact) more.push(...[...EXACT_ANYWHERE, ...(depth ? [] : [...EXACT_AT_THE_ROOT, ...EXACT_AT_THE_ROOT])].flatMap((it) => [it, it]));
  const verbs = Array.from({ length: 7 - 3 * depth }, () => pick([...ANYWHERE, ...more]))
    .flatMap((it): Verb[] => (it === "afresh" ? ["signal", it, "signal"] : [it]));
  const stuckEndings: Verb[][] = isExact && !depth ? [["jam", "fail"], ["jam", "park"]] : [];
  verbs.push(...pick<Verb[]>([[], [], ["fail"], depth ? [] : ["park"], ...stuckEndings]));
  return verbs.map((it, at) => [it, it + at, pick([0, 1, 2, 3]), it === "child" ? draw(`${seed}/${at}`, isExact, depth + 1) : []]);
}

/** Returns the handler of all programs. What they do does not depend on the speed of the mesh. */
function interpreter(effects: string[]): mesh.ExactHandler<Payload, unknown[]> {
  return async (payload, task) => {
    const { program, seen = [] } = payload;
    for (const [at, statement] of program.entries()) {
      const afresh = () => task.continueAsNew({ ...payload, program: program.slice(at + 1), seen });
      const calls = callsOf(effects, payload, task, statement);
      try {
        seen.push((await { afresh, ...meanings(calls, payload.root, task, statement), ...exactMeanings(calls, task, statement) }[statement[0]]()) ?? null);
      } catch (error) {
        if (["flaky", "undo", "fail", "park", "hold"].includes(statement[0])) throw error;
        seen.push(String(error));
      }
      task.publish([seen, task.headers]);
    }
    return seen;
  };
}

/** Returns the two calls of which the statements are made. */
function callsOf(effects: string[], { root, path }: Payload, task: mesh.ExactContext, [, name, number]: Statement) {
  const start = (step: string, failures = 0, retries = 0, Failure: new (why: string) => Error = RangeError, undo?: Undo) =>
    task.step<number>(step, async () => {
      effects.push(`${root}/${path}/${step}`);
      const tries = effects.filter((it) => it === effects.at(-1)).length;
      await task.emit(`try ${tries}`);
      if (tries <= failures) throw new Failure(step);
      return tries;
    }, { retries, undo });
  const headers = number ? { [`h${number}`]: name } : undefined;
  const child = (program: Statement[], options?: { key?: string; undo?: Undo }) =>
    task.child(name, task.kind === exact.name ? exact : typed, { root, path: `${path}/${name}`, program }, { ...options, headers });
  return { start, child };
}

function meanings({ start, child }: ReturnType<typeof callsOf>, root: string, task: mesh.ExactContext, [, name, number, body]: Statement) {
  return {
    step: () => start(name, number, 2),
    all: () => task.all([0, 1, 2].slice(0, number).map((it) => start(`${name}-${it}`, it, 1))),
    chains: () => Promise.all([0, 1].map(async (it) => [await start(`${name}-${it}`, it * number, 3), await start(`${name}-${it}b`)])),
    sleep: () => task.sleep(number),
    lapse: () => task.signal("never", { timeout: number }),
    first: () => task.first(name, [task.timer(name, "1h"), child([["sleep", name, 3, []]])]),
    tag: () => task.tag(`t${number}`, name),
    emit: () => task.emit(name),
    large: async () => (await task.step(name, () => "x".repeat(256 * 1024 - 3 + number))).length,
    flaky: () => start(name, number % 3),
    fail: () => start(name, 9, 0, number % 2 ? mesh.PermanentFailure : RangeError),
    child: () => child(body),
    signal: () => (number ? task.signal("told", { timeout: "1h" }) : task.signal("told")),
    vote: async () => (await task.vote(name, { question: "?", voters: ["ada", "bob"], needed: 1 + (number % 2), within: "1h" })).status,
    state: async () =>
      task.key && number ? task.setKeyState(((await task.keyState<number>()) ?? 0) + number) : child([["state", name, 1, []]], { key: root }),
    undo: () => start(name, number % 2).catch(async (error: unknown) => {
      await task.sleep(1);
      throw error;
    }),
    async ask() {
      const request = await task.request("ask");
      await request.reply([request.value, await start(name)]);
    },
    async park() {
      try {
        const below = number ? await child([["park", name, number - 1, []]]).id() : "";
        await (await task.request("parked")).reply(below);
        await task.signal("never");
      } finally {
        await task.uncancellable(async () => [await task.sleep(4 - number), await start("release")]);
      }
    },
  };
}

function exactMeanings({ start, child }: ReturnType<typeof callsOf>, task: mesh.ExactContext, [, name, number]: Statement) {
  const heard: number[] = [];
  const refund = (call: string, failures = 0): Undo => (was) => start(`refund-${call}-${was.hasResult}`, failures, 0, mesh.PermanentFailure);
  const book = (step: string, failures = 0, undo = refund(step)) => start(step, failures, 0, RangeError, undo);
  async function listen(answer?: mesh.SignalListener<number, number[]>): Promise<number[]> {
    const listening = task.listen<number, number[]>(name, async (value, request) => {
      heard.push(value + (await book(`${name}-${value}`)));
      await answer?.(value, request);
    });
    await task.until(() => heard.length > number);
    listening.close();
    return heard;
  }
  return {
    book: () => book(name, Number(number === 3)),
    jam: () => book(name, 0, refund(name, 1)), // stuck until a retry
    order: () => child([["book", name, 0, []], [number ? "step" : "fail", "last", 1, []]], { undo: refund(name) }),
    hold: async () => [await task.signalTask("tell", name, "held", null), await task.signal("go")], // its name is the parent's id
    hear: () => listen(),
    listen: () => listen((value, request) => (value === 1 ? request.reject("not this one") : request.reply(heard))),
    unwind: () => task.unwind(),
    async revoke() {
      const held = child([["book", name, 0, []], ["hold", task.id, 0, []]], { undo: refund(name) });
      await task.signal("held");
      await (number < 2 ? held.cancel() : held.signal("go", number));
      return held;
    },
  };
}

function outcome(call: Promise<unknown>): Promise<unknown> {
  return call.catch((it: Error) => (it instanceof mesh.MeshError || it instanceof mesh.NoReply ? [it.name, it.status] : String(it)));
}

/** Runs the workflow of a seed, and returns what its caller sees. */
async function play(seed: number, drawn: Drawn, client: mesh.Client, effects: string[], vote: Vote): Promise<unknown[]> {
  const root = `${drawn.name}-${seed}`;
  const program = draw(String(seed), drawn === exact);
  const ownEffects = () => effects.filter((it) => it.startsWith(`${root}/`));
  const options = { id: root, tags: { root }, headers: { root, h1: "" }, key: seed % 2 ? root : undefined, retries: 20, backoff };
  const task = await client.start(drawn, { root, path: "", program }, options);
  const seen: unknown[] = [seed];
  for (const [verb, name, number] of program) {
    if (verb === "signal") await task.signal("told", name); // early, so that they wait
    if (verb === "hear") for (let value = 0; value <= number; value++) await task.signal(name, value);
  }
  for (const [verb, id, number] of program) {
    if (verb === "ask") {
      seen.push(await task.ask("ask", id, { id }), await task.ask("ask", id, { id }));
    } else if (verb === "listen") {
      for (let value = 0; value <= number; value++) seen.push(await outcome(task.ask(id, value)));
    } else if (verb === "vote") {
      await vote(`${task.id}:${id}`, "ada", number % 2 === 1);
      await vote(`${task.id}:${id}`, "bob", number > 1);
    } else if (verb === "park") {
      for (let parked = task.id; parked; ) parked = String(await client.task(parked).ask("parked", null));
      await task.cancel();
      seen.push(await outcome(client.task(`${task.id}:cleanup`).result()), ownEffects().slice(-1 - number));
    }
  }
  seen.push(await outcome(task.result()), (await task.describe()).stuck, await outcome(task.retry().then(() => task.result())));
  seen.push(await outcome(task.signal("late", 1)), await outcome(task.ask("later", 1)));
  let shown: mesh.StreamEvent[] = [];
  for await (const event of task.stream()) shown = [...shown.filter((it) => !mesh.withdraws(event, it)), event];
  const family = new Map<string, unknown>();
  for await (const it of client.tasks({ kind: drawn.name, tags: { root }, withState: true })) {
    const isKeyedChild = /:state|~[0-9a-f]{32}/.test(it.id); // it has another id at a peer
    if (!isKeyedChild) family.set(it.id, [it.status, it.tags, it.state]);
  }
  const chunks = shown.flatMap((it) => (it.type === "chunk" ? [`${it.step}: ${it.text}`] : []));
  return [...seen, chunks.sort(), family, ownEffects().sort(), ownEffects().filter((it) => it.includes("refund")), await client.key(root)];
}

function playInKit(seed: number, drawn: Drawn, replayEveryStep: boolean): Promise<unknown[]> {
  const kit = new WorkflowKit({ replayEveryStep });
  const effects: string[] = [];
  kit.worker.handle(drawn, interpreter(effects));
  return play(seed, drawn, kit.client, effects, (...vote) => kit.runFor("1m").then(() => kit.vote(...vote)));
}

test("the kit does what a peer does", atPeer, (context) => compare(context, typed));
test("the kit does what a peer does for an exact kind", atPeer, (context) => compare(context, exact));

async function compare(context: TestContext, drawn: Drawn): Promise<void> {
  const [first = 0, length = seedCount(10)] = process.env["MESH_SEEDS"]?.split(",").map(Number) ?? [];
  context.mock.method(console, "warn", () => {});
  const client = new mesh.Client();
  const effects: string[] = [];
  const worker = new mesh.Worker(client).handle(drawn, interpreter(effects));
  const vote: Vote = async (id, voter, approves) => {
    const { decision } = Object(await outcome(client.task(id).state())) as { decision?: string };
    if (decision) return client.vote(decision, approves, { voter });
    context.signal.throwIfAborted();
    await setTimeout(50);
    return vote(id, voter, approves);
  };
  worker.start();
  context.after(() => worker.stop());
  const atPeer = await Promise.all(Array.from({ length }, (_, at) => play(first + at, drawn, client, effects, vote)));
  for (const [at, expected] of atPeer.entries()) {
    await context.test(`seed ${first + at}`, async () => {
      assert.deepEqual(await playInKit(first + at, drawn, false), expected);
      assert.deepEqual(await playInKit(first + at, drawn, true), expected);
    });
  }
}
