import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test, type TestContext } from "node:test";
import { ProcessorLoad, processorTimes } from "../src/worker/load.js";

/** Makes up files of Linux. Returns a function that changes the file `counter`, and gives the header at a time. */
function machine(t: TestContext, counter: string, cgroup: Record<string, string>): (millis: number, text: string) => string {
  const root = mkdtempSync(join(tmpdir(), "mesh-load-"));
  t.after(() => rmSync(root, { recursive: true }));
  const load = new ProcessorLoad((now) => processorTimes(now, root));
  function write(path: string, text: string): void {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  }
  for (const [file, text] of Object.entries(cgroup)) write(`sys/fs/cgroup/${file}`, text);
  return (millis, text) => {
    write(counter, text);
    return load.header(8, millis);
  };
}

test("the load is the mean of the machine over the last seconds", (t) => {
  const at = machine(t, "proc/stat", { "cpu.max": "max 100000" });
  const readings = [[0, 0, 0], [1_000, 10, 90], [1_500, 60, 90], [2_000, 110, 90], [63_000, 999, 90]] as const;
  const headers = readings.map(([millis, used, idle]) => at(millis, `cpu  ${used} 0 0 ${idle} 0 0 0 0 0 0`));
  assert.deepEqual(headers, ["slots=8", "slots=8, cpu=10", "slots=8, cpu=10", "slots=8, cpu=40", "slots=8"]);
});

test("the load of a container is the share of its quota", (t) => {
  const v2 = machine(t, "sys/fs/cgroup/cpu.stat", { "cpu.max": "50000 100000" });
  assert.deepEqual([v2(0, "usage_usec 0"), v2(1_000, "usage_usec 450000"), v2(2_000, "")], ["slots=8", "slots=8, cpu=90", "slots=8"]);
  const v1 = machine(t, "sys/fs/cgroup/cpuacct/cpuacct.usage", { "cpu/cpu.cfs_quota_us": "200000", "cpu/cpu.cfs_period_us": "100000" });
  assert.deepEqual([v1(0, "0"), v1(1_000, "500000000")], ["slots=8", "slots=8, cpu=25"]);
});
