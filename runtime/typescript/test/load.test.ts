import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test, type TestContext } from "node:test";
import { ProcessorLoad, processorTimes } from "../src/worker/load.js";

type Files = Record<string, string>;

/** Makes up files of Linux. Returns a function that writes some of them, and gives the header at a time. */
function machine(t: TestContext): (millis: number, files: Files) => string {
  const root = mkdtempSync(join(tmpdir(), "mesh-load-"));
  t.after(() => rmSync(root, { recursive: true }));
  const load = new ProcessorLoad((now) => processorTimes(now, root));
  return (millis, files) => {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), `${text}\n`);
    }
    return load.header(8, millis);
  };
}

test("the load is the mean of the machine over the last seconds", (t) => {
  const at = machine(t);
  const readings = [[0, 0, 0], [1_000, 10, 90], [1_500, 60, 90], [2_000, 110, 90], [63_000, 999, 90]] as const;
  const headers = readings.map(([millis, used, idle]) =>
    at(millis, { "sys/fs/cgroup/cpu.max": "max 100000", "proc/stat": `cpu  ${used} 0 0 ${idle} 0 0 0 0 0 0` }));
  assert.deepEqual(headers, ["slots=8", "slots=8, cpu=10", "slots=8, cpu=10", "slots=8, cpu=40", "slots=8"]);
});

test("the load in a cgroup is the used share of the lowest quota", (t) => {
  const text = readFileSync(new URL("../../../conformance/loads.json", import.meta.url), "utf8");
  for (const it of JSON.parse(text) as { name: string; files: Files; afterOneSecond: Files; percent: number }[]) {
    const at = machine(t);
    assert.deepEqual([at(0, it.files), at(1_000, it.afterOneSecond)], ["slots=8", `slots=8, cpu=${it.percent}`], it.name);
  }
});
