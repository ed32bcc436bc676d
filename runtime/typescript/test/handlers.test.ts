import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { Api } from "../src/http/api.js";
import type { Transport } from "../src/http/transport.js";
import type { Report } from "../src/replay/host/run.js";
import { parseJson } from "../src/values/json.js";
import { parse } from "../src/values/reading.js";
import { stringifyJson } from "../src/values/writer.js";
import { Reports } from "../src/worker/reports.js";
import { bytes, ExactNumber, type Handler, kind, type Schema, type Task, TimedOut } from "../src/workflow/index.js";
import { Ledger } from "./ledger.js";

class Declined extends Error {
  constructor(readonly code: number, options?: ErrorOptions) {
    super(`declined with ${code}`, options);
  }
}

const job = kind("job", { retries: 0, errors: [Declined] });

const date: Schema<Date> = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (it) => tick(typeof it === "string" ? { value: new Date(it) } : { issues: [{ message: "no date", path: ["at"] }] }),
  },
};

function decline(): never {
  throw new Declined(51);
}

/** Runs a handler until its attempt ends. */
async function finish(handler: (task: Task) => unknown, ledger = new Ledger()): Promise<Report> {
  for (;;) {
    const report = await ledger.run(job, (_, task) => handler(task));
    assert.ok(report);
    if (!report.waitFor || ledger.coming.length === 0) return report;
    ledger.entries.push(...ledger.coming.splice(0));
  }
}

/** Returns what a call gives in the first run, which must be what it gives in the replay. */
async function inBothRuns<T>(call: (task: Task) => Promise<T>, ledger?: Ledger): Promise<T> {
  const seen: T[] = [];
  await finish(async (task) => seen.push(await call(task)) && (await task.sleep(1)), ledger);
  assert.equal(seen.length, 2);
  assert.deepEqual(seen[0], seen[1]);
  return seen[0]!;
}

test("neither catch nor finally sees a wait", async () => {
  const seen: string[] = [];
  const report = await finish((task) => task.signal("go").catch(() => seen.push("catch")).finally(() => seen.push("finally")));
  await tick();
  assert.deepEqual([report.waitFor, seen], [["signal:go"], []]);
});

test("a failure in Promise.all keeps the results of the other steps for the next attempt", async () => {
  const ledger = new Ledger();
  let [bookings, charges] = [0, 0];
  const handler = (task: Task) =>
    Promise.all([task.step("book", () => tick(++bookings)), task.step("charge", () => (++charges === 1 ? decline() : charges))]);
  const { error, permanent } = await finish(handler, ledger);
  assert.deepEqual([error, permanent], ["Declined: declined with 51", false]);
  assert.equal((await finish(handler, ledger)).result, "[1,2]");
});

test("chains of successful steps store nothing that another language would not meet", async () => {
  const ledger = new Ledger();
  const items = [...Array(300).keys()];
  const chain = (task: Task, item: number) => task.step("a", () => tick(item)).then((it) => task.step("b", () => it));
  assert.deepEqual(await inBothRuns((task) => Promise.all(items.map((it) => chain(task, it))), ledger), items);
  assert.ok(!ledger.entries.some((it) => it.name.startsWith("first:")));
});

test("steps that nobody awaits run before the task completes, and their failures count", async () => {
  const ledger = new Ledger();
  await finish((task) => void [task.step("a", () => 1), task.step("b", () => 2).then(() => task.step("c", () => 3))], ledger);
  assert.ok(["a", "b", "c"].every((it) => ledger.has(it)));
  assert.match((await finish((task) => void task.step("a", decline))).error!, /declined/);
  assert.match((await finish((task) => void task.step("a", decline).then(String))).error!, /declined/);
});

test("a branch may fail before the handler awaits it", async () => {
  const report = await finish(async (task) => {
    const branch = task.step("a", decline).then(String);
    await task.step("b", () => tick().then(() => tick()));
    return branch.catch(() => "caught");
  });
  assert.equal(report.result, '"caught"');
});

test("an unhandled rejection ends the process only outside handlers and steps", async () => {
  const ledger = new Ledger();
  assert.equal((await finish((task) => task.step("a", () => void Promise.reject(new Error("stray"))), ledger)).result, "");
  assert.match(ledger.warnings.join(), /unhandled rejection in step 'a'/);
  const scope = new URL("../src/replay/host/scope.js", import.meta.url).href;
  const other = spawnSync(process.execPath, ["-e", `import("${scope}").then((it) => { it.watchRejections(); throw 6 * 7; })`]);
  assert.deepEqual([other.status, /reason "42"/.test(other.stderr.toString())], [1, true]);
});

const untilAborted = (task: Task) => task.step("slow", ({ signal }) => once(signal, "abort"));

const REFUSED: [RegExp, (task: Task) => Promise<unknown>][] = [
  [/step 'outer' uses its task/, (task) => task.step("outer", () => task.step("inner", () => 1))],
  [/signal 'go' twice/, (task) => Promise.race([task.signal("go"), task.sleep(1)]).then(() => task.signal("go"))],
  [/at most once, but has 1 retries/, (task) => task.step("a", () => 1, { atMostOnce: true, retries: 1 })],
  [/'go' twice at the same time.*name of its own/, (task) => Promise.all([task.signal("go"), task.signal("go")])],
  [/not its task's/, (task) => Promise.all([untilAborted(task), tick().then(() => task.sleep(1))])],
  [/no step, child, timer or signal/, (task) => task.all([Promise.resolve() as never])],
  [/has no function/, (task) => task.step("a", Promise.resolve() as never)],
  [/no option 'retry'/, (task) => task.step("a", () => 1, { retry: 3 } as never)],
  [/'soon' is no duration/, (task) => task.sleep("soon" as never)],
  [/the name 'a b'/, (task) => task.step("a b", () => 1)],
  [/has a function at 'sum.0'/, (task) => task.step("a", () => ({ sum: [String] }))],
  [/class WeakMap/, (task) => task.step("a", () => new WeakMap())],
  [/the schema 'bytes'/, (task) => task.step("a", () => "1" as never, { result: bytes })],
  [/has a promise at 'a'/, async (task) => ({ a: task.step("a", () => 1) })],
  [/at: no date/, (task) => task.step("a", () => 1 as never, { result: date })],
];

for (const [reason, handler] of REFUSED) {
  test(`fails for good, whatever the handler catches: ${reason.source}`, async () => {
    const { error, permanent } = await finish((task) => handler(task).catch(() => "caught"));
    assert.match(error ?? "", reason);
    assert.ok(permanent);
  });
}

test("a lost run, a time-out and the end of the run abort a step's work", async () => {
  const reason = new Error("cancelled");
  let seen: unknown;
  const execution = new Ledger().start(job, (_, task) =>
    task.step("slow", async ({ signal }) => {
      setImmediate(() => execution.abort(reason));
      await once(signal, "abort");
      seen = await tick(signal.reason);
    }),
  );
  await execution.idle();
  assert.deepEqual([await execution.report, seen], [undefined, reason]);
  const late = (task: Task) => task.step("slow", ({ signal }) => once(signal, "abort"), { timeout: 1 });
  assert.ok(await inBothRuns((task) => late(task).catch((it) => it instanceof TimedOut)));
  assert.equal((await finish((task) => task.first("f", { slow: untilAborted(task), fast: task.step("fast", () => 1) }))).result, '"fast"');
});

test("a step returns its value in the first run and in a replay", async () => {
  const exact = new ExactNumber("0.1234567890123456789012");
  for (const value of [undefined, null, "", "1", "\ud800", -0, 1e20, 2n ** 64n, exact, { a: [5e-324, '"12345678901234567890\\'] }]) {
    assert.deepEqual(await inBothRuns((task) => task.step("a", () => value)), value);
  }
  assert.deepEqual(await inBothRuns((task) => task.step("a", () => new Date(5), { result: date })), new Date(5));
  assert.deepEqual(await inBothRuns((task) => task.step("a", () => Uint8Array.of(49), { result: bytes })), Uint8Array.of(49));
});

test("numbers that a double cannot hold keep their digits", () => {
  const text = '{"__proto__":9007199254740993,"a":[1e999,1e-999,-0.10000000000000000001,0.30000000000000004,"\\n1"]}';
  assert.equal(stringifyJson(parseJson(text)), text);
  assert.deepEqual(parseJson("[19.900000000000000000,9007199254740991,0.0000000000000000]"), [19.9, 2 ** 53 - 1, 0]);
  assert.throws(() => Number(parseJson("1e999")), /cannot hold 1e999/);
});

test("digits in a string stay text, whatever quotes and backslashes are around them", () => {
  const pieces = ['"', "\\", "9007199254740993", "1e999", ",", "-"];
  for (let number = 0; number < pieces.length ** 4; number++) {
    const text = [0, 1, 2, 3].map((it) => pieces[Math.floor(number / pieces.length ** it) % pieces.length]).join("");
    const json = JSON.stringify(text);
    assert.deepEqual(parseJson(`{${json}:[${json},9007199254740993]}`), { [text]: [text, 9007199254740993n] });
  }
});

test("stored data is JSON if it can be, and else text", () => {
  const json = [" 12 ", "-1.5e3\n", "true", " null", '\t"a"', "[]", "{}"];
  assert.deepEqual(json.map(parse), json.map((it): unknown => JSON.parse(it)));
  const texts = ["12 apples", "nullable", "1-2", "{a}", " ", "\ufeff1"];
  assert.deepEqual(texts.map(parse), texts);
});

test("large reports share requests of a bounded size", async () => {
  const counts: number[] = [];
  const transport: Transport = {
    send: ({ body }) => {
      counts.push((JSON.parse(body as string) as { running: unknown[] }).running.length);
      return Promise.resolve({ status: 200, headers: {}, body: Buffer.from("{}") });
    },
  };
  const reports = new Reports(new Api(transport, (it) => assert.fail(it)), new AbortController().signal);
  const send = (size: number, id: number): Promise<boolean> =>
    reports.send("running", String(id), JSON.stringify({ value: "x".repeat(size) }), () => Promise.resolve(true));
  const areSingle = await Promise.all([...Array<number>(30).fill(20_000), 40_000].map(send));
  assert.deepEqual([areSingle.indexOf(true), counts], [30, [13, 13, 4]]);
});

test("a step throws an equal error in the first run and in a replay", async () => {
  const ledger = new Ledger();
  const copyOf = (error: Error, to?: Ledger) => inBothRuns((task) => task.step("a", () => Promise.reject(error)).catch((it: Error) => it), to);
  const nested = new Declined(7, { cause: new AggregateError([new RangeError("far")], "all") });
  assert.deepEqual(await copyOf(nested), nested);
  assert.equal(String(await copyOf(new DOMException("late", "TimeoutError"))), "TimeoutError: late");
  const unlisted = await copyOf(Object.assign(new (class Odd extends TypeError {})("odd"), { status: 4, map: new Map() }), ledger);
  assert.deepEqual(unlisted, Object.assign(new TypeError("odd"), { status: 4 }));
  assert.match(ledger.warnings.join(), /lacks the class Odd, the field 'map'/);
  const cyclic = new Error("x".repeat(300_000));
  cyclic.cause = cyclic;
  assert.equal((await copyOf(cyclic)).message.length, 500);
});

test("code that cannot read the payload or a stored error is a wrong version", async () => {
  assert.ok((await new Ledger().run(kind("job", { payload: date }), () => 1, "5"))?.wrongVersion);
  const ledger = new Ledger();
  const handler: Handler = (_, task) => task.step("a", decline).catch(() => task.sleep(1));
  await ledger.run(job, handler);
  assert.match((await ledger.run(kind("job"), handler))?.error ?? "", /class Declined is unknown/);
});

test("a new task takes the new way after a wait that its full note has left out", async () => {
  const ledger = new Ledger();
  const handler: Handler = (_, task) => Promise.race(Array.from({ length: 101 }, () => task.sleep(1).then(() => task.version("v2"))));
  assert.equal((await ledger.run(job, handler))?.waitFor?.length, 100);
  ledger.entries.push(...ledger.coming.toReversed());
  assert.equal((await ledger.run(job, handler))?.result, "true");
});

test("level 1 gets only names that peers of 0.3 accept, and one warning of the kind's policy", async () => {
  const ledger = new Ledger();
  const racing = kind("racing");
  const handler: Handler = async (_, task) => {
    const winner = await Promise.race([task.step("quick", decline, { retries: 0 }), task.sleep(1)]).catch(() => "failed");
    await task.signal("go");
    return winner;
  };
  ledger.takesNotes = false;
  await ledger.run(racing, handler);
  await ledger.run(racing, handler);
  assert.deepEqual(ledger.entries.map((it) => it.name).filter((it) => it.includes("turn")), ["first::turn:1"]);
  assert.equal(ledger.warnings.filter((it) => it.includes("ignore the retries")).length, 1);

  ledger.takesNotes = true;
  ledger.entries.push(...ledger.coming, { name: "signal:go", value: "1" });
  assert.equal((await ledger.run(racing, handler))?.result, '"failed"');
});
