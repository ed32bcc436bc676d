/** Runs the tests of exact agents in a copy of the build whose `ai` is the oldest supported release. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { seedCount } from "../timing.js";

const PACKAGE = fileURLToPath(new URL("../../../", import.meta.url));

test("exact agents work with the oldest supported release of the SDK", (t) => {
  const { supportedVersions, devDependencies } = JSON.parse(readFileSync(join(PACKAGE, "package.json"), "utf8")) as Record<string, Record<string, string>>;
  assert.equal(devDependencies?.["ai-oldest"], supportedVersions?.ai?.replace("^", "npm:ai@"));
  const copy = mkdtempSync(join(tmpdir(), "mesh-oldest-"));
  t.after(() => rmSync(copy, { recursive: true }));
  for (const it of ["dist/src", "dist/test", "package.json"]) cpSync(join(PACKAGE, it), join(copy, it), { recursive: true });
  mkdirSync(join(copy, "dist/node_modules"));
  symlinkSync(join(PACKAGE, "node_modules"), join(copy, "node_modules"), "junction");
  symlinkSync(join(PACKAGE, "node_modules/ai-oldest"), join(copy, "dist/node_modules/ai"), "junction");
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined, MESH_URL: undefined };
  const isLongRun = seedCount(1) > 1;
  for (const file of isLongRun ? ["parity", "exact"] : ["exact"]) {
    const { stdout, stderr } = spawnSync(process.execPath, ["--test-reporter=tap", `dist/test/ai-sdk/${file}.test.js`], { cwd: copy, env, encoding: "utf8" });
    assert.match(stdout, /# pass [1-9]\d*\n# fail 0\n# cancelled 0/, stdout + stderr);
  }
});
