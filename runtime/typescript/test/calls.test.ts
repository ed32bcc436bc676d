/** Calls with one name, lost races, contexts and shared limiters. */

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import v8 from "node:v8";
import pLimit from "p-limit";
import { type ContextHandler, kind, type TaskContext } from "../src/index.js";
import type { Report } from "../src/replay/host/run.js";
import { Ledger } from "./ledger.js";
import { random, until } from "./peer.js";
import { holdStallTimers } from "./stall-timers.js";
import { seedCount } from "./timing.js";

const job = kind("job", { retries: 0 });
const atLevel3 = (): Ledger => Object.assign(new Ledger(), { level: 3 });

/** Runs a handler, sleeps, and returns the report of the replay. */
async function replayed(handler: (task: TaskContext, isReplay: boolean) => unknown, ledger = atLevel3()): Promise<Report | undefined> {
  const run = (isReplay: boolean) => ledger.run(job, async (_, task) => [await handler(task, isReplay), await task.timer("end", 1)][0]);
  assert.deepEqual((await run(false))?.waitFor, ["timer:end"]);
  ledger.entries.push(...ledger.coming.splice(0));
  return run(true);
}

/** Lets Ada's lookup end first in the first run, and Bob's in the replay. The other ends after that user's call. */
function swapped(call: (task: TaskContext, user: string) => Promise<unknown>) {
  return (task: TaskContext, isReplay: boolean) => {
    let wakeOther = (): void => undefined;
    return Promise.all(["ada", "bob"].map(async (user) => {
      await ((user === "bob") === isReplay ? tick() : new Promise<void>((resolve) => (wakeOther = resolve)));
      return call(task, user).finally(() => setTimeout(wakeOther));
    }));
  };
}

test("calls after lookups get their own results by their arguments, or stop the task", async () => {
  const withArgs = swapped((task, user) => task.step("token", () => user, { args: { user } }));
  assert.equal((await replayed(withArgs))?.result, '["ada","bob"]');
  assert.equal((await replayed(swapped((task, user) => task.step(user, () => user))))?.result, '["ada","bob"]');
  const uncertain = [
    await replayed(swapped((task, user) => task.step("token", () => user))),
    await replayed(swapped((task, user) => task.step("token", () => user, { args: "same" }))),
    await replayed(swapped((task) => task.uuid())),
    await replayed(withArgs, new Ledger()),
  ];
  for (const report of uncertain) assert.match(`${report?.permanent} ${report?.error}`, /^true several branches call '(token|mesh.uuid)'/);
});

test("an instance in the arguments counts by its own data", async () => {
  class User {
    readonly self = this;
    constructor(readonly id: string) {}
  }
  for (const argsOf of [(user: string) => new User(user), (user: string) => Buffer.from(user)]) {
    const report = await replayed(swapped((task, user) => task.step("token", () => user, { args: argsOf(user) })));
    assert.equal(report?.result, '["ada","bob"]');
  }
});

test("an uncertain order stops only a replay, also one whose lookups hit a cache", async () => {
  const branches = swapped((task, user) => task.step("token", () => user));
  assert.equal((await atLevel3().run(job, (_, task) => branches(task, true)))?.result, '["ada","bob"]');
  const cached = await replayed((task, isReplay) => (isReplay ? Promise.all([0, 1].map((it) => task.step("token", () => it))) : branches(task, true)));
  assert.match(cached?.error ?? "", /several branches call 'token'/);
});

test("lookups between the calls of one branch leave their order certain", async () => {
  async function* rows(): AsyncGenerator<number> {
    for (const row of [1, 2, 3]) yield await tick(row);
  }
  const report = await replayed(async (task) => {
    const save = async (row: number): Promise<number> => tick(await task.step("save", () => row));
    const saved = [];
    for await (const row of rows()) saved.push(await save(row));
    const both = await Promise.all([tick(4), tick().then(() => tick(5))]);
    return [...saved, ...(await Promise.all(both.map((it) => task.step("save", () => it))))];
  });
  assert.equal(report?.result, "[1,2,3,4,5]");
});

test("calls after a join follow the calls of all joined branches", async () => {
  const report = await replayed(async (task) => {
    const saved = [];
    let hasSaved = false;
    const save = (row: number) => task.step("read", () => row).then((it) => task.step("save", () => it)).finally(() => (hasSaved = true));
    const pace = () => until(() => hasSaved).then(() => (hasSaved = false));
    for (const row of [1, 2]) saved.push((await Promise.all([pace(), save(row)]))[1]);
    for (const row of [3, 4]) {
      const saving = save(row);
      await pace();
      saved.push(await saving);
    }
    return [...saved, await save(5)];
  });
  assert.equal(report?.result, "[1,2,3,4,5]");
});

test("other arguments alone stop nothing, but a proven swap is a wrong version", async () => {
  const steps = (first: string[], second: string[]) =>
    replayed((task, isReplay) => task.all((isReplay ? second : first).map((args) => task.step("a", () => args, { args }))));
  assert.equal((await steps(["x", "y"], ["v", "w"]))?.result, '["x","y"]');
  assert.equal((await steps(["x", "y", "x"], ["y", "x", "x"]))?.result, '["y","x","x"]');
  assert.ok((await steps(["x", "y"], ["w", "x"]))?.wrongVersion);
});

test("arguments that merely differ from those of an earlier run give no warning", async () => {
  const ledger = atLevel3();
  assert.equal((await inRuns(ledger, atOnce("x"), atOnce("y")))?.result, '["x"]');
  assert.deepEqual(ledger.warnings, []);
});

/** Returns a handler that makes a call for each argument, with a sleep after each. A step returns its place. */
function inTurn(...list: string[]): ContextHandler {
  return async (_, task) => {
    const places = [];
    for (const [at, args] of list.entries()) places.push((await task.all([task.step("a", () => at, { args }), task.sleep(1)]))[0]);
    return places;
  };
}

/** Runs each handler once on one history, and returns the last report. */
async function inRuns(ledger: Ledger, ...handlers: ContextHandler[]): Promise<Report | undefined> {
  let report;
  for (const handler of handlers) {
    report = await ledger.run(job, handler);
    ledger.entries.push(...ledger.coming.splice(0));
  }
  return report;
}

const atOnce = (...list: string[]): ContextHandler => async (_, task) =>
  [await task.all(list.map((args) => task.step("a", () => args, { args }))), await task.sleep(1)][0];

test("arguments that differ between runs, but not within one, leave each call in its place", async () => {
  for (const last of ["x", "y", "z"]) {
    assert.equal((await inRuns(atLevel3(), inTurn("x", "x"), inTurn("y", "y"), inTurn(last, last)))?.result, "[0,1]");
  }
});

test("children with a wait between them keep their order, whichever of a few hosts each run picks", async () => {
  const polls = (...hosts: string[]): ContextHandler => async (_, task) => {
    const got = [];
    for (const host of hosts) got.push([await task.child("poll", "mirror", host), await task.sleep(1)][0]);
    return got;
  };
  const [xy, yx] = [polls("x", "y"), polls("y", "x")];
  assert.equal((await inRuns(atLevel3(), xy, xy, yx, yx, yx))?.result, '["x","x"]');
});

/** Returns a handler that starts a child for each host at once, and then does the rest. */
const spread = (hosts: string, rest: (task: TaskContext) => unknown): ContextHandler => async (_, task) =>
  [await task.all([...hosts].map((it) => task.child("send", "mirror", it))), await rest(task)][0];

test("a sign of a swap among children stops only a strict kind, or a run that goes on to repeat a name", async () => {
  const end = (hosts: string, rest: (task: TaskContext) => unknown) => inRuns(atLevel3(), spread("ab", rest), spread(hosts, rest));
  const twice = (task: TaskContext) => task.all([1, 2].map((it) => task.step("log", () => it)));
  assert.equal((await end("ca", (task) => task.step("log", () => 1)))?.result, '["a","b"]');
  for (const report of [await end("cab", () => 1), await end("ca", twice)]) assert.match(report?.error ?? "", /'child:send' come in another order/);
  for (const wait of [(task: TaskContext) => task.sleep(1), (task: TaskContext) => task.signal("go")]) {
    assert.equal((await end("ca", (task) => (void wait(task), twice(task))))?.result, '["a","b"]');
  }
  const timed = (hosts: string): ContextHandler => async (_, task) => {
    void task.timer("pause", 1);
    return spread(hosts, () => task.timer("pause", 1))(_, task);
  };
  assert.deepEqual((await inRuns(atLevel3(), timed("ab"), timed("ca")))?.waitFor, ["timer:pause.2"]);
  const [strict, ledger] = [kind("job", { strict: true }), atLevel3()];
  await ledger.run(strict, spread("ab", () => 1));
  assert.ok((await ledger.run(strict, spread("ca", () => 1)))?.wrongVersion);
});

test("a call that displaces a fingerprint after a later use was taken is a wrong version", async () => {
  assert.ok((await inRuns(atLevel3(), atOnce("x", "y"), atOnce("y", "w")))?.wrongVersion);
});

test("a run that stops before the border leaves no use loose", async () => {
  assert.equal((await inRuns(atLevel3(), atOnce("x", "y"), atOnce("w", "x"), atOnce("y", "x")))?.result, '["y","x"]');
});

test("the first caller of an unfinished use does not get the result of the call that has finished it", async () => {
  const ledger = atLevel3();
  const fails: ContextHandler = (_, task) => task.step("a", () => assert.fail("down"), { args: "x", retries: 1 });
  assert.ok((await inRuns(ledger, fails, atOnce("y"), atOnce("x", "y")))?.error?.includes("come in another order"));
});

test("children are matched by their payloads, and a large fan-out keeps its note small", async () => {
  const ledger = atLevel3();
  const items = [...Array(600).keys()];
  const run = (order: number[]) => ledger.run(job, (_, task) => task.all(order.map((it) => task.child("c", "mirror", it))));
  await run(items);
  ledger.entries.push(...ledger.coming);
  const order = [1, 0, ...items.slice(2)];
  assert.equal((await run(order))?.result, JSON.stringify(order));
  assert.ok(ledger.notes.get("note:calls")!.length <= 4096);
  assert.deepEqual(ledger.warnings, []);
});

/** Returns the end of a handler whose approval comes during its step `remind`. */
async function approvedLate(handler: (task: TaskContext, remind: () => Promise<unknown>) => Promise<unknown>, ledger = atLevel3()): Promise<Report | undefined> {
  const remind = (task: TaskContext) => task.step("remind", () => ledger.entries.push({ name: "signal:go", value: "1" }));
  const run = () => ledger.run(job, (_, task) => handler(task, () => remind(task)));
  await run();
  ledger.entries.push(...ledger.coming.splice(0));
  return run();
}

test("a task does not wait for a signal that the loser of a race has taken", async () => {
  const losers = [(task: TaskContext) => task.signal("go"), (task: TaskContext) => task.signal("go").then(String), async (task: TaskContext) => await task.signal("go")];
  for (const loser of losers) {
    for (const race of [(it: Promise<unknown>[]) => Promise.race(it), (it: Promise<unknown>[]) => Promise.any(it.reverse())]) {
      const report = await approvedLate((task, remind) => race([loser(task), task.sleep(1)]).then(remind).then(() => task.signal("go")));
      assert.match(report?.error ?? "", /'go', but a branch that had lost a race/);
    }
  }
});

test("with the behaviour of 0.4, an uncertain order stops nothing, and a swallowed signal is only a warning", async () => {
  const as04 = (): Ledger => Object.assign(atLevel3(), { isAs04: true });
  assert.equal((await replayed(swapped((task) => task.step("count", () => 1)), as04()))?.result, "[1,1]");
  assert.equal((await replayed(swapped((task, args) => task.step("token", () => args, { args })), as04()))?.result, '["ada","bob"]');
  const ledger = as04();
  const report = await approvedLate((task, remind) => Promise.race([task.signal("go"), task.sleep(1)]).then(remind).then(() => task.signal("go")), ledger);
  assert.deepEqual([report?.waitFor, ledger.warnings.length], [["signal:go:2"], 1]);
});

test("children that have begun with fingerprints keep them under the behaviour of 0.4", async () => {
  const ledger = atLevel3();
  await inRuns(ledger, spread("ab", () => 1));
  ledger.isAs04 = true;
  assert.equal((await inRuns(ledger, spread("ba", () => 1)))?.result, '["b","a"]');
});

test("a runtime without promise hooks runs branches and races without a warning", async (t) => {
  t.mock.method(v8.promiseHooks, "createHook", () => assert.fail("not implemented"));
  const ledger = atLevel3();
  const report = await ledger.run(job, (_, task) => Promise.all([1, 2].map((it) => Promise.race([task.step("a", () => it), task.signal(`s${it}`)]))));
  assert.deepEqual([report?.result, ledger.warnings], ["[1,2]", []]);
});

test("a task that ends warns of a signal that the loser of a race has taken", async () => {
  const report = await approvedLate((task, remind) => Promise.race([task.signal("go"), task.sleep(1)]).then(remind));
  assert.match(JSON.stringify(report), /note:warnings.*has taken a signal 'go'/);
});

test("a task waits for the next signal if it has used the last one", async () => {
  const joined = await approvedLate((task, remind) => Promise.all([task.signal("go"), task.sleep(1).then(remind)]).then(() => task.signal("go")));
  const awaitedLater = await approvedLate(async (task, remind) => {
    const approval = task.signal("go").then(String);
    await Promise.race([approval, task.sleep(1)]);
    await remind();
    return [await approval, await task.signal("go")];
  });
  for (const report of [joined, awaitedLater]) assert.deepEqual(report?.waitFor, ["signal:go:2"]);
});

test("a step sees the context of its call, and never that of another task", async () => {
  const user = new AsyncLocalStorage<string>();
  const queue: (() => void)[] = [];
  const waiter: ContextHandler = (_, task) => new Promise((resolve) => queue.push(() => resolve(task.step("a", () => user.getStore() ?? "none"))));
  const waiting = atLevel3().run(job, waiter);
  await until(() => queue.length > 0);
  const report = await atLevel3().run(job, (_, task) =>
    user.run("ada", async () => {
      queue.pop()!();
      return [await task.step("a", () => [user.getStore(), user.enterWith("bob")][0]), await task.step("b", () => user.getStore())];
    }),
  );
  assert.deepEqual([report?.result, (await waiting)?.result], ['["ada","ada"]', '"none"']);
});

test("a run that has ended gives its permit back when another one stalls, and from then on at once", async (t) => {
  const stallUntil = holdStallTimers(t);
  const [limit, limited, ledger] = [pLimit(1), kind("limited"), atLevel3()];
  const handler: ContextHandler = (_, task) => limit(() => task.sleep(1).then(() => task.sleep(1)));
  await ledger.run(limited, handler);
  ledger.entries.push(...ledger.coming.splice(0));
  assert.equal(limit.activeCount, 1);
  const [second] = await Promise.all([ledger.run(limited, handler), stallUntil(() => ledger.warnings.length > 0)]);
  assert.deepEqual(second?.waitFor, ["sleep:2"]);
  assert.match(ledger.notes.get("note:warnings") ?? "", /use a limiter or a mutex only inside a step/);
  await tick();
  const third = atLevel3();
  await third.run(limited, handler);
  await tick();
  assert.deepEqual([limit.activeCount, ledger.warnings.length, third.warnings], [0, 1, []]);
});

test("a step that is given up starts only when the handler waits for it, and keeps its place in a replay", async () => {
  const runs: string[] = [];
  const report = await replayed(async (task) => {
    const step = (id: string) => task.step("a", () => runs.push(id), { args: "same" });
    const [never, later] = [step("never"), step("later")];
    for (const it of [never, later]) task.giveUp(it);
    return [await step("kept"), await later];
  });
  assert.deepEqual([report?.result, runs], ["[1,2]", ["kept", "later"]]);
});

test("a loser that is given up while it works is not retried", async () => {
  const ledger = atLevel3();
  let [tries, hasLost] = [0, false];
  const handler: ContextHandler = async (_, task) => {
    const loser = task.step("slow", () => until(() => hasLost).then(() => assert.fail(`try ${++tries}`)), { retries: 3 });
    await task.first("race", [loser, task.step("quick", () => 1)]);
    task.giveUp(loser);
    hasLost = true;
    await task.step("long", () => until(() => tries > 0).then(() => tick()));
    return task.sleep(1);
  };
  assert.deepEqual((await inRuns(ledger, handler))?.waitFor, ["sleep:1"]);
  assert.deepEqual([(await inRuns(ledger, handler))?.error, tries], [undefined, 1]);
});

test("a replay of first wants a step again that was given up before it", async () => {
  let tries = 0;
  const handler: ContextHandler = async (_, task) => {
    const loser = task.step("flaky", () => assert.ok(++tries > 1), { retries: 1 });
    task.giveUp(loser);
    await task.first("race", [loser, task.step("quick", () => 1)]);
    await task.sleep(1);
    await task.sleep(1);
  };
  await inRuns(atLevel3(), handler, handler);
  assert.equal(tries, 2);
});

test("only a step can be given up", async () => {
  assert.match((await atLevel3().run(job, (_, task) => task.giveUp(task.sleep(1))))?.error ?? "", /no step of this run/);
});

test("an emit from a job that has lost its step's context rejects, so that its queue goes on", async () => {
  const jobs: (() => Promise<void>)[] = [];
  const running = atLevel3().start(job, (_, task) => task.step("a", () => new Promise(() => jobs.push(() => task.emit("x")))));
  await until(() => jobs.length > 0);
  await assert.rejects(jobs[0]!(), /its step is unknown/);
  assert.ok((await running.report)?.permanent);
  await assert.rejects(jobs[0]!(), /after the end of its run/);
});

test("a task that completes while a branch still waits gets a warning, unless the loser of a race is pending", async () => {
  const warningsOf = async (handler: (task: TaskContext) => unknown): Promise<string> => {
    const ledger = atLevel3();
    assert.equal((await ledger.run(job, async (_, task) => [await handler(task), 1][1]))?.result, "1");
    return ledger.notes.get("note:warnings") ?? "";
  };
  const forget = (task: TaskContext): void => void (async () => [await task.step("a", () => 1), await task.sleep(1)])();
  assert.match(await warningsOf(forget), /^the handler has returned while a branch still waits for 'sleep:1'/);
  assert.equal(await warningsOf((task) => void task.signal("address").then(String)), "");
  const losers = [(task: TaskContext) => task.sleep(1), (task: TaskContext) => task.sleep(1).then(String), async (task: TaskContext) => await task.signal("go")];
  for (const loser of losers) {
    const race = (task: TaskContext) => Promise.race([task.step("quick", () => 1), loser(task)]);
    assert.equal(await warningsOf(race), "");
    assert.equal(await warningsOf((task) => Promise.any([loser(task), task.step("quick", () => 1)])), "");
  }
});

test("a call after the end of its handler is logged", async () => {
  const ledger = atLevel3();
  let hasEnded = false;
  await ledger.run(job, (_, task) => void until(() => hasEnded).then(() => task.step("pay", () => 1)));
  hasEnded = true;
  await until(() => ledger.warnings.length > 0);
  assert.match(ledger.warnings.join(), /^a branch calls its task after the handler has ended/);
});

test("a shuffled loop that awaits its children one by one never gives a call the result of another", async () => {
  const draw = random("shuffles");
  const shuffled = (items: string[]): string[] => items.map((it) => [draw(1000), it] as const).sort((a, b) => a[0] - b[0]).map(([, it]) => it);
  let completed = 0;
  for (let round = 0; round < seedCount(100); round++) {
    const [ledger, items, hasSteps] = [atLevel3(), [..."abcde"].slice(0, 2 + draw(4)), draw(2) === 0];
    const order = shuffled(items);
    const handler: ContextHandler = async (_, task) => {
      const got: Record<string, unknown> = {};
      for (const item of draw(3) === 0 ? order : shuffled(items)) {
        got[item] = await task.child("ship", "mirror", item);
        if (hasSteps && (await task.step("log", () => item, { args: item })) !== item) got[item] = "another log";
      }
      return items.map((it) => got[it]);
    };
    for (let runs = 0, report; runs < 30 && report?.result === undefined; runs++) {
      report = await inRuns(ledger, handler);
      assert.ok(report?.error === undefined || report.wrongVersion, `round ${round}: ${report?.error}`);
      if (report?.result !== undefined) assert.equal(report.result, JSON.stringify(items), `round ${round}`);
      completed += Number(report?.result !== undefined);
    }
  }
  assert.ok(completed > seedCount(25), `${completed} loops have completed`);
});

test("a branch of Promise.all that ends with a signal is not taken for the loser of a race", async () => {
  const plain = async (task: TaskContext): Promise<unknown> => await task.signal("go");
  const nested = async (task: TaskContext): Promise<string> => String(await plain(task));
  const afterStep = async (task: TaskContext): Promise<string> => String(await task.step("ask", () => 1)) + (await nested(task));
  const mapped = (task: TaskContext): Promise<string> => plain(task).then(String);
  const besideOther = async (task: TaskContext): Promise<unknown[]> => {
    const [signal, other] = [plain(task), (async () => await task.step("other", () => 1))()];
    return [await signal, await other];
  };
  const awaitedLate = async (task: TaskContext): Promise<unknown> => {
    const signal = plain(task).catch(String);
    await task.sleep(1);
    return await signal;
  };
  for (const branch of [plain, nested, afterStep, mapped, besideOther, awaitedLate]) {
    const ledger = atLevel3();
    const run = () =>
      ledger.run(job, async (_, task) => {
        await Promise.all([branch(task), task.sleep(1)]);
        return task.signal("go");
      });
    await run();
    ledger.entries.push({ name: "signal:go", value: "1" }, ...ledger.coming.splice(0));
    const report = await run();
    assert.deepEqual([report?.error, report?.waitFor], [undefined, ["signal:go:2"]]);
  }
});
