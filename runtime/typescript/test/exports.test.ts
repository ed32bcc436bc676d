/** Replays exports with the test kit. */

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { type ContextHandler, kind, PermanentFailure, signal } from "../src/index.js";
import type { Claimed, End } from "../src/replay/host/run.js";
import { WorkflowKit } from "../src/testing/index.js";
import type { Schema } from "../src/values/schema.js";
import { Ledger } from "./ledger.js";
import { register } from "./recorded-workflows.js";

const folder = mkdtempSync(join(tmpdir(), "mesh-export"));
const file = join(folder, "open.jsonl");
const effects: string[] = [];
after(() => rmSync(folder, { recursive: true }));

function write(...lines: object[]): string {
  writeFileSync(file, [{ meshExport: 1 }, ...lines, { tasks: lines.filter((it) => "claim" in it).length }].map((it) => `${JSON.stringify(it)}\n`).join(""));
  return file;
}

function task(id: string, history: Record<string, string>, signals: string[] = []): object {
  const steps = Object.entries(history).map(([name, value]) => ({ name, value }));
  return { claim: { id, kind: "order", payload: "1", attempt: 1, token: 1, notes: true, level: 3, steps }, begun: steps.length > 0, signals };
}

function kitWith(step: string, name: string): WorkflowKit {
  const kit = new WorkflowKit();
  kit.worker.handle("order", async (_, task) => {
    await task.step(step, () => effects.push(step));
    await task.signal(name);
    await task.step("ship", () => effects.push("ship"));
  });
  return kit;
}

const waiting = task("waiting", { "begun:": "", pay: "1", "note:": "signal:go" }, ["go"]);
const woken = task("woken", { "begun:": "", pay: "1", "note:": "signal:go", "signal:go": "1" });

test("the same code stops no task, and runs no step", async () => {
  assert.equal((await kitWith("pay", "go").replay(write(waiting, woken))).passed, 2);
  assert.deepEqual(effects, []);
});

test("a replay has the kit's interceptors and the task's headers", async () => {
  const { claim, ...rest } = woken as { claim: Claimed };
  const seen: unknown[] = [];
  const kit = new WorkflowKit({ interceptors: [{ run: (it, next) => next().then(() => seen.push(it.headers)), step: () => seen.push("a step") }] });
  assert.equal((await kit.use(kitWith("pay", "go").worker).replay(write({ claim: { ...claim, taskHeaders: { user: "ada" } }, ...rest }))).passed, 1);
  assert.deepEqual([seen, effects], [[{ user: "ada" }], []]);
});

test("each task that would stop is named", async () => {
  write(waiting, woken);
  await assert.rejects(kitWith("charge", "go").replay(file), /2 of 2.*'waiting'.*left out 'pay'.*'woken'/s);
  await assert.rejects(kitWith("pay", "ok").replay(file), /1 of 2.*'waiting'.*waits for the signal 'go'/s);
  await assert.rejects(new WorkflowKit().replay(file), /2 of 2.*no handler/s);
  assert.deepEqual(effects, []);
});

test("the handler of a task that has not begun is not called", async () => {
  const kit = new WorkflowKit();
  kit.worker.handle("order", () => effects.push("handler"));
  const { passed, report } = await kit.replay(write(task("new", {})));
  assert.equal(passed, 0);
  assert.match(report, /cannot know whether 1 .*'new'.*its payload/s);
  assert.deepEqual(effects, []);
});

const NUMBER: Schema<number> = {
  "~standard": { version: 1, vendor: "test", validate: (it) => (typeof it === "number" ? { value: it } : { issues: [{ message: "no number" }] }) },
};

function readsLater(): WorkflowKit {
  const kit = new WorkflowKit();
  kit.worker.handle(kind("order", { payload: NUMBER }), async (_, task) => {
    const started = [task.step("pay", () => 1, { result: NUMBER }), task.child("ship", kind("ship", { result: NUMBER }), 1), task.signal(signal("n", { value: NUMBER }))];
    await task.signal("go");
    await task.all(started);
  });
  return kit;
}

test("values that the handler reads after its wait are checked, or reported", async () => {
  const fitting = { pay: "1", "start:child:ship": "t:ship ship attached", "child:ship": "1", "signal:n": "1", "signal:n:2": "1" };
  assert.equal((await readsLater().replay(write(task("t", fitting)))).passed, 1);
  for (const entry of ["pay", "child:ship", "signal:n", "signal:n:2"]) {
    await assert.rejects(readsLater().replay(write(task("t", { ...fitting, [entry]: '"x"' }))), new RegExp(`1 of 1.*'${entry}'.*no number`, "s"));
  }
  for (const [entry, value] of Object.entries({ "signal:other": "1", "key:": "1", "note:checkpoints": '{"scan":"1"}' })) {
    const { passed, unchecked } = await readsLater().replay(write(task("t", { ...fitting, [entry]: value })));
    assert.deepEqual([passed, unchecked], [0, 1]);
  }
  const { report } = await readsLater().replay(write({ ...task("t", { "version:v2": "" }), begun: false }));
  assert.match(report, /0 of 1.*'version:v2'.*not called/s);
});

test("the version of a task that a signal has just woken is open", async () => {
  const kit = new WorkflowKit();
  kit.worker.handle("order", async (_, task) => [await task.step("pay", () => 1), task.version("v2"), await task.signal("go")]);
  const { report } = await kit.replay(write(waiting, woken, task("open", { pay: "1", "signal:go": "1" })));
  assert.match(report, /2 of 3.*'open'.*may just have woken it/s);
});

test("no recorded history stops, or runs a step", async () => {
  const text = readFileSync(new URL("../../../conformance/recordings/dc99c2f7/typescript.json", import.meta.url), "utf8");
  const recorded = JSON.parse(text) as { values: Record<string, string>; runs: { claim: Claimed; works: string[]; end: End }[] };
  const runs = recorded.runs.filter((it) => it.works.length > 0 || it.end.error === undefined);
  const lines = runs.flatMap(({ claim }) => [
    ...Object.entries(recorded.values)
      .filter(([name]) => JSON.stringify(claim).includes(name))
      .map(([large, it]) => ({ large, base64: Buffer.from(it.replace("*", " ".repeat(262_144))).toString("base64") })),
    { claim, begun: true, signals: [] },
  ]);
  const kit = new WorkflowKit();
  register(kit.worker, (step) => effects.push(step), true);
  const { passed, unchecked } = await kit.replay(write(...lines));
  assert.equal(passed + unchecked, runs.length);
  assert.deepEqual(effects, []);
});

test("a failed saga passes if it fails as before", async () => {
  const saga: ContextHandler = (_, task) =>
    task.step("pay", () => Promise.reject(new PermanentFailure("no funds"))).finally(() => task.step("undo", () => 1));
  const ledger = Object.assign(new Ledger(), { level: 3 });
  await ledger.run(kind("order"), saga);
  const replay = (handler: ContextHandler, notes: Iterable<[string, string]> = ledger.notes) => {
    const kit = new WorkflowKit();
    kit.worker.handle("order", handler);
    const entries = ledger.entries.map(({ name, value = "" }): [string, string] => [name, value]);
    return kit.replay(write(task("t", { ...Object.fromEntries([...entries, ...notes]), "retried:": "" })));
  };
  assert.equal((await replay(saga)).passed, 1);
  assert.equal((await replay(saga, [])).unchecked, 1);
  await assert.rejects(replay((...it) => Promise.resolve(saga(...it)).catch(() => assert.fail("a new fault"))), /would stop.*a new fault/s);
  await assert.rejects(replay(() => Promise.reject(new PermanentFailure("no funds"))), /would stop/);
});

test("blank lines may follow the end", async () => {
  writeFileSync(file, '{"meshExport":1}\n{"tasks":0}\n\n \r\n');
  assert.equal((await new WorkflowKit().replay(file)).passed, 0);
});

test("a file may have a mark or be UTF-16, but in no other encoding", async () => {
  const text = '{"meshExport":1,"note":"süß"}\r\n{"tasks":0}\r\n';
  const wide = (it: string): Buffer => Buffer.from(it, "utf16le");
  for (const bytes of [Buffer.from(`\uFEFF${text}`), wide(text), wide(`\uFEFF${text}`), wide(`\uFEFF${text}`).swap16()]) {
    writeFileSync(file, bytes);
    assert.equal((await new WorkflowKit().replay(file)).passed, 0);
  }
  writeFileSync(file, text, "latin1");
  await assert.rejects(new WorkflowKit().replay(file), /no whole export/);
});

test("other files are refused", async () => {
  for (const text of ["", "{}", '{"meshExport":1}\n{"claim":', '{"meshExport":1}\n', '{"meshExport":1}\n{"tasks":1}', '{"meshExport":1}\n{"tasks":0}\n\n{}']) {
    writeFileSync(file, text);
    await assert.rejects(new WorkflowKit().replay(file), /no whole export/);
  }
  await assert.rejects(new WorkflowKit().replay(join(folder, "missing")), /ENOENT/);
});

test("a replay goes on behind an added undo, and finds a signal at the end of a wide wait", async () => {
  const history = { "mesh.exact": "true", pay: "1", "unwind:1": "", mail: "1", "note:": "signal:go" };
  const { claim, ...rest } = task("wide", history, ["go"]) as { claim: Claimed };
  write({ claim: { ...claim, level: 5 }, ...rest });
  const replay = (last: string) => {
    const kit = new WorkflowKit();
    kit.worker.handle(kind("order", { exact: true }), async (_, it) => {
      await it.step("pay", () => 1, { undo: () => it.step("refund", () => 1) });
      await it.unwind();
      await it.step("mail", () => 1);
      await Promise.all(Array.from({ length: 200 }, (_, index) => it.signal(index < 199 ? `other${index}` : last)));
    });
    return kit.replay(file);
  };
  assert.equal((await replay("go")).passed, 1);
  await assert.rejects(replay("ok"), /waits for the signal 'go'/);
});

test("a task that waits for a fix passes only with that fix", async () => {
  write(task("t", { "mesh.exact": "true", "note:fix": "kind", pay: "1", "note:stack": "TypeError: typo" }));
  const replay = (between: () => unknown) => {
    const kit = new WorkflowKit();
    kit.worker.handle(kind.workflow("order"), (_, it) => it.step("pay", () => 1).then(between));
    return kit.replay(file);
  };
  await assert.rejects(replay(() => Promise.reject(new TypeError("typo"))), /1 of 1.*typo/s);
  assert.equal((await replay(String)).passed, 1);
});
