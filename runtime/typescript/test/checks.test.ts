/** The kit's checks find typical mistakes, and never fail a program that keeps the rules. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mock, test } from "node:test";
import { kind, type TaskContext } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { type mistakes, register, world } from "./mistakes.js";
import { mockTimeouts, random } from "./peer.js";
import { seedCount } from "./timing.js";

type Mistake = keyof typeof mistakes;

async function run(name: Mistake, kit = new WorkflowKit(), exact = true): Promise<void> {
  world.length = 0;
  await (await register(kit, exact).client.start(name, null, { id: name })).result();
}

test("a bare kit names the rule, the call and both values", async () => {
  await assert.rejects(run("uuidOutside"), /rule 1 .*input 'args.key' of 'send~x' was ".{36}", but in a replay it was ".{36}"/);
  await assert.rejects(run("branchOnTheDay"), /rule 1 .*called 'send~\d+', but in a replay it called 'send~\d+'/);
  await assert.rejects(run("stepSetsAVariable"), /rule 2 .*returned 42, but in a replay it returned 0/);
  await assert.rejects(run("shrinkingQueryOutside"), /called 'send~a', but in a replay it failed/);
  await assert.rejects(run("lookupsBeforeSteps"), /rule 5 .*as call 1/);
});

test("the test's own assertions find what steps leave in memory", async () => {
  const bothWays = (name: Mistake): Promise<void> => WorkflowKit.bothWays((kit) => run(name, kit).then(() => assert.deepEqual(world, [1])));
  const names: Mistake[] = ["stepFillsAList", "stepChangesItsArgument", "changeThenSleep", "stepSetsAContextVariable", "stateInAnObject", "toolChangesTheContext"];
  for (const name of names) await assert.rejects(bothWays(name), /passes straight/, name);
  await assert.rejects(bothWays("effectOutside"), /deep-equal/);
});

test("a new process finds a global that a step has filled", async () => {
  const kit = new WorkflowKit();
  await run("settingReadOutside", kit);
  await (await kit.client.start("stepFillsAGlobal", null)).result();
  await assert.rejects(kit.replayInNewProcess(new URL("mistakes.js", import.meta.url)), { message: /^.*was 7, but in a replay it was undefined.*$/ });
  await assert.rejects(kit.replayInNewProcess("missing.js"), /name a module that exports/);
});

test("other kinds are checked on request, and an input can be exempt", async () => {
  await run("uuidOutside", new WorkflowKit(), false);
  await run("uuidOutside", new WorkflowKit({ checks: false }));
  await run("uuidOutside", new WorkflowKit().exempt("send", "args.key"));
  await assert.rejects(run("uuidOutside", new WorkflowKit().exempt("send", "args.k")), /rule 1/);
  await assert.rejects(run("stepSetsAVariable", new WorkflowKit({ checks: true }), false), /rule 2/);
});

test("a run may end right after the signal that has woken it", () => WorkflowKit.bothWays(async (kit) => {
  kit.worker.handle(kind("it", { exact: true }), (_, task) => task.signal("go"));
  const task = await kit.client.start("it", null);
  await kit.runUntilIdle();
  await task.signal("go", 1);
  assert.equal(await task.result(), 1);
}));

test("parallel branches pass at each timing of their mocks", async () => {
  const answer = async (rounds: number): Promise<void> => {
    while (rounds-- > 0) await new Promise(setImmediate);
  };
  for (let timing = 0; timing < 64; timing++) {
    await WorkflowKit.bothWays(async (kit) => {
      kit.worker.handle(kind.workflow("it"), (_, task) => Promise.all([0, 1, 2].map(async (id) => {
        await task.step("reserve", () => answer((timing >> (2 * id)) & 3), { id });
        return task.step("ship", () => id, { id, atMostOnce: id === 1 });
      })));
      assert.deepEqual(await kit.client.run("it", null), [0, 1, 2]);
    });
  }
});

test("under fake timers, dates travel, and a signal reaches a handler whose step works", async (t) => {
  const real = new Date(5);
  mockTimeouts(t);
  globalThis.Date = class FakeDate extends Date {} as DateConstructor;
  t.after(() => (globalThis.Date = real.constructor as DateConstructor));
  const kit = new WorkflowKit();
  kit.worker.handle(kind.workflow("it"), async (_, task) => {
    const slow = task.step("slow", ({ signal }) => Promise.all([once(signal, "abort"), kit.client.task(task.id).signal("go", 1)]).then(String));
    await task.first("race", [slow, task.signal("go")]);
    return task.step("dates", () => [real, new Date(7)]);
  });
  assert.deepEqual(await kit.client.run("it", null), [new Date(5), new Date(7)]);
});

function correctCalls(task: TaskContext, seen: string[], sent: string[]): ((id: string) => Promise<unknown>)[] {
  const own = { count: 0, notes: [0], send: mock.fn(), log: console };
  const { token } = task;
  const work = (id: string) => (): string => {
    own.send(own.count++, own.notes.push(Math.random()), sent.push(id));
    return randomUUID();
  };
  return [
    (id) => task.step("a", work(id), { id, args: { seen, sent, own, task, token, latest: task.token } }),
    (id) => task.step("b", work(id), { id, args: own }),
    (id) => task.step("c", work(id), { id, args: [seen, token, task.token].join(), atMostOnce: true }),
    (id) => task.step("d", () => assert.fail(randomUUID()), { id, retries: 1, args: sent }).catch(String),
    (id) => task.child("e", "again", seen.slice(-2), { id }),
    (id) => task.first("f", [task.timer("f", "2s", { id }), task.child("f", "again", id, { id })]),
    (id) => task.signal(`never-${id}`, { timeout: "3s" }).catch(String),
    () => task.sleep("5s"),
    () => task.uuid(),
    () => task.now(),
  ];
}

test("no drawn program that keeps the rules fails a check, or gets a warning", async (t) => {
  const warn = t.mock.method(console, "warn");
  const draw = random("checks");
  for (let seed = 0; seed < seedCount(10); seed++) {
    const plans = Array.from({ length: 1 + draw(3) }, () => Array.from({ length: 1 + draw(6) }, () => draw(10)));
    await WorkflowKit.bothWays(async (kit) => {
      const sent: string[] = [];
      kit.worker.handle(kind("again", { exact: true }), (it, task) => task.emit("outside").then(() => task.sleep("1s")).then(() => it));
      kit.worker.handle(kind("drawn", { exact: true }), async (_, task) => {
        const seen: string[] = [];
        const calls = correctCalls(task, seen, sent);
        await Promise.all(plans.map(async (plan, branch) => {
          for (const [at, call] of plan.entries()) seen.push(String(await calls[call]!(`${branch}-${at}`)).slice(0, 60));
        }));
        return seen;
      });
      await (await kit.client.start("drawn", null, { id: `seed-${seed}` })).result();
      assert.equal(sent.length, plans.flat().filter((it) => it < 3).length);
    });
  }
  assert.equal(warn.mock.callCount(), 0);
});
