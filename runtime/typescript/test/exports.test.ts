/** Replays exports with the test kit. */

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { WorkflowKit } from "../src/testing/index.js";
import type { Claimed, End } from "../src/workflow/run.js";
import { register } from "./recorded-workflows.js";

const folder = mkdtempSync(join(tmpdir(), "mesh-export"));
const file = join(folder, "open.jsonl");
const effects: string[] = [];
after(() => rmSync(folder, { recursive: true }));

function write(...lines: object[]): string {
  writeFileSync(file, [{ meshExport: 1 }, ...lines].map((it) => `${JSON.stringify(it)}\n`).join(""));
  return file;
}

function task(id: string, history: Record<string, string>, signals: string[] = []): object {
  const steps = Object.entries(history).map(([name, value]) => ({ name, value }));
  return { claim: { id, kind: "order", payload: "1", attempt: 1, token: 1, notes: true, level: 3, steps }, begun: steps.length > 0, signals };
}

function kitWith(step: string, signal: string): WorkflowKit {
  const kit = new WorkflowKit();
  kit.worker.handle("order", async (_, task) => {
    await task.step(step, () => effects.push(step));
    await task.signal(signal);
    await task.step("ship", () => effects.push("ship"));
  });
  return kit;
}

const waiting = task("waiting", { "begun:": "", pay: "1", "note:": "signal:go" }, ["go"]);
const woken = task("woken", { "begun:": "", pay: "1", "note:": "signal:go", "signal:go": "1" });

test("the same code stops no task, and runs no step", async () => {
  assert.equal(await kitWith("pay", "go").replay(write(waiting, woken)), 2);
  assert.deepEqual(effects, []);
});

test("a replay has the kit's interceptors and the task's headers", async () => {
  const { claim, ...rest } = woken as { claim: Claimed };
  const seen: unknown[] = [];
  const kit = new WorkflowKit({ interceptors: [{ run: (it, next) => next().then(() => seen.push(it.headers)), step: () => seen.push("a step") }] });
  assert.equal(await kit.use(kitWith("pay", "go").worker).replay(write({ claim: { ...claim, taskHeaders: { user: "ada" } }, ...rest })), 1);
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
  assert.equal(await kit.replay(write(task("new", {}))), 1);
  assert.deepEqual(effects, []);
});

test("no recorded history stops, or runs a step", async () => {
  const text = readFileSync(new URL("../../../recordings/dc99c2f7/typescript.json", import.meta.url), "utf8");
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
  assert.equal(await kit.replay(write(...lines)), runs.length);
  assert.deepEqual(effects, []);
});

test("other files are refused", async () => {
  for (const text of ["", "{}", '{"meshExport":1}\n{"claim":']) {
    writeFileSync(file, text);
    await assert.rejects(new WorkflowKit().replay(file), /no whole export/);
  }
  await assert.rejects(new WorkflowKit().replay(join(folder, "missing")), /ENOENT/);
});
