/** What a run tells the auction about itself. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Kind, kind, PermanentFailure, type SagaHandler, type StepOptions, WrongVersion } from "../src/index.js";
import type { Report } from "../src/replay/host/run.js";
import { WaitingTasks } from "../src/replay/host/waiting-tasks.js";
import { Ledger } from "./ledger.js";

type Call = (task: Parameters<SagaHandler>[1]) => unknown;
/** The calls of a handler, and the note of each report that ends a run or begins a wait; "" if it has none. */
type Cases = Record<string, [Call[], string[]]>;

class Down extends Error {
  override name = "Down";
}

const [DOWN, DECLINED] = [new Down("down"), new PermanentFailure("declined")];
const [FAILED, LAST, OWN] = ["failed Down: down", "last Down: down", "failed TypeError: own"];

const throwing = (error: Error) => (): never => {
  throw error;
};
const own = throwing(new TypeError("own"));
const step = (error?: Error, options: StepOptions<number> = {}, name = "a"): Call => (task) => task.step(name, error ? throwing(error) : () => 1, options);
const sleep: Call = (task) => task.sleep(1);
const book = (undo: Call): Call => (task) => task.step("book", () => 1, { undo: () => undo(task) });
const caught = (call: Call, then: (task: Parameters<Call>[0], error: unknown) => unknown = () => 0): Call => async (task) => {
  try {
    await call(task);
  } catch (error) {
    await then(task, error);
  }
};

const OF_ALL_KINDS: Cases = {
  "a plain result": [[], [""]],
  "a plain failure": [[own], [""]],
  "a plain permanent failure": [[throwing(DECLINED)], [""]],
  "a step": [[step()], ["good"]],
  "each wait begins anew": [[caught(step(DOWN)), sleep, step(undefined, {}, "b"), sleep, sleep], [FAILED, "good", "", ""]],
  "a draw is no work": [[(task) => task.uuid(), sleep], ["none", ""]],
  "retries": [[step(DOWN, { retries: 2 })], [FAILED, LAST, FAILED]],
  "last outranks failed": [[caught(step(new Down("other"))), step(DOWN, { retries: 1 }, "b")], [LAST, FAILED]],
  "at most once": [[step(DOWN, { atMostOnce: true })], [FAILED]],
  "a final failure": [[step(DOWN, { finalFailure: true })], [FAILED]],
  "a time-out": [[(task) => task.step("a", ({ signal }) => new Promise((end) => signal.addEventListener("abort", end)), { timeout: 1, atMostOnce: true })], ["failed TimedOut: step 'a' has taken more than 1 ms"]],
  "a caught failure": [[caught(step(DOWN)), step(undefined, {}, "b")], [FAILED]],
  "a failure after a good step": [[step(), own], [OWN]],
  "a permanent step": [[step(DECLINED, { retries: 1 })], ["none"]],
  "a permanent step that starts at most once": [[step(DECLINED, { atMostOnce: true })], ["none"]],
  "a permanent step after a caught one": [[caught(step(DOWN)), step(DECLINED, {}, "b")], [FAILED]],
  "a class that is not retried": [[step(DOWN, { doNotRetry: [Down] })], ["none"]],
  "a failure that the handler calls permanent": [[caught(step(DOWN), (_, cause) => Promise.reject(new PermanentFailure("declined", { cause })))], ["none"]],
  "a wrong version": [[step(new WrongVersion("too old"))], ["none"]],
  "a stored failure": [[caught(step(DOWN), (task, error) => task.sleep(1).then(throwing(error as Error)))], [FAILED, "none"]],
  "a child's failure": [[(task) => task.child("c", kind<string, string>("fail"), "broken")], ["", "none"]],
  "a signal's time-out": [[(task) => task.signal("go", { timeout: 1 })], ["", "none"]],
  "a long error": [[step(new Down(`\ud800${"😀".repeat(300)}`))], [`failed Down: ?${"😀".repeat(193)}`]],
};
const OF_EXACT_KINDS: Cases = {
  "a failure that unwinds": [[book(step(undefined, {}, "undo")), own], [OWN]],
  "a permanent failure that unwinds": [[book(step(undefined, {}, "undo")), throwing(DECLINED)], ["good"]],
  "the step of an undo": [[book(step(DOWN, { retries: 1 }, "undo")), throwing(DECLINED)], [LAST, FAILED]],
  "the code of an undo": [[book(own), throwing(DECLINED)], [OWN]],
};

const exact = kind("order", { exact: true, retries: 0 });
const ledgerAt = (level: number): Ledger => Object.assign(new Ledger(), { level, seed: "0".repeat(32), waiting: new WaitingTasks(1 << 20) });
const noteIn = ({ steps }: Report): string => steps.filter((it) => it.name === "note:try").map((it) => it.value).join();
const inTurn = (calls: Call[]): SagaHandler => async (_, task) => {
  for (const call of calls) await call(task);
};

/** Runs a handler to its end, and lets all timers and children end at each wait. */
async function reportsOf(declared: Kind, handler: SagaHandler, ledger = ledgerAt(5)): Promise<Report[]> {
  const reports: Report[] = [];
  do {
    reports.push((await ledger.run(declared, handler)) as Report);
    ledger.entries.push(...ledger.coming.splice(0));
  } while (reports.at(-1)?.waitFor && reports.length < 10);
  assert.equal(ledger.requests.filter((it) => it === "note:try").length, reports.filter(noteIn).length);
  return reports;
}

for (const [sort, declared, cases] of [
  ["an exact run", exact, { ...OF_ALL_KINDS, ...OF_EXACT_KINDS }],
  ["a kept run", kind("order", { exact: true, retries: 0, keepAlive: 1 }), { ...OF_ALL_KINDS, ...OF_EXACT_KINDS }],
  ["a run that is not exact", kind("order", { retries: 0 }), OF_ALL_KINDS],
] as const) {
  test(`the verdicts of ${sort}`, async () => {
    const found: Cases = {};
    for (const [name, [calls]] of Object.entries(cases)) found[name] = [calls, (await reportsOf(declared, inTurn(calls))).map(noteIn)];
    assert.deepEqual(found, cases);
  });
}

test("a cancel is neither good nor bad", async () => {
  const ledger = ledgerAt(5);
  ledger.coming.push({ name: "cancel:", value: "" });
  const reports = await reportsOf(exact, inTurn([(task) => task.signal("go")]), ledger);
  assert.deepEqual([reports.map(noteIn), ledger.requests.at(-1)], [["", "none"], "note:settled"]);
});

test("a job has the retries of its task", async () => {
  let tries = 0;
  const reports = await reportsOf(kind.job("mail", { retries: 2 }), () => (++tries < 3 ? Promise.reject(DOWN) : "sent"));
  assert.deepEqual(reports.map(noteIn), [FAILED, LAST, "good"]);
});

test("a mesh below level 5 gets no note", async () => {
  assert.deepEqual((await reportsOf(exact, inTurn([step(DOWN)]), ledgerAt(4))).map(noteIn), [""]);
});
