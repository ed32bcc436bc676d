/** Runs the tests of exact runs in a copy of the build whose frozen folders are deleted. Only the names that their importers need are left. */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const PACKAGE = fileURLToPath(new URL("../../", import.meta.url));
/** The names of the tests that have only exact runs, by their files. */
const TESTS = {
  histories: "^exact run",
  concurrent: "of an exact kind",
  "exact-drawn": "exact",
  "ai-sdk/exact": "^callbacks",
};

test("exact runs need nothing of release05", (t) => {
  const root = mkdtempSync(join(tmpdir(), "mesh-exact-"));
  t.after(() => rmSync(root, { recursive: true }));
  const copy = join(root, "typescript");
  const filter = (it: string): boolean => basename(it) !== "release05" && !it.endsWith(".d.ts");
  for (const it of ["dist/src", "dist/test", "package.json"]) cpSync(join(PACKAGE, it), join(copy, it), { recursive: true, filter });
  for (const it of ["node_modules", "../conformance"]) symlinkSync(join(PACKAGE, it), join(copy, it), "junction");
  for (const it of ["dist/src/release05", "dist/src/ai-sdk/release05"]) {
    mkdirSync(join(copy, it));
    writeFileSync(join(copy, it, "index.js"), "export let Cleanups, Guesses, OlderTasks, adapterOf05, matchByResemblance;");
  }
  const env = { SEEDS: "20", ...process.env, NODE_TEST_CONTEXT: undefined };
  for (const [file, names] of Object.entries(TESTS)) {
    const args = ["--test-reporter=tap", `--test-name-pattern=${names}`, `dist/test/${file}.test.js`];
    const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: copy, env, encoding: "utf8" });
    assert.match(stdout, /# pass [1-9]\d*\n# fail 0\n# cancelled 0/, stdout + stderr);
  }
});
