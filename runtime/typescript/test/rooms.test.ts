/** Holds the order of the folders that the README shows. Imports of types count, too. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { posix, sep } from "node:path";
import { test } from "node:test";

const SOURCES = new URL("../../src/", import.meta.url);
/** From the bottom up. All other folders stand above these. */
const ROOMS = ["values", "workflow", "replay/host", "replay/history", "replay/flow", "replay/calls", "replay/endings", "release05", "replay"];

const files = readdirSync(SOURCES, { recursive: true, encoding: "utf8" }).filter((it) => it.endsWith(".ts")).map((it) => it.replaceAll(sep, "/"));
const imports = files.flatMap((file) => {
  const found = readFileSync(new URL(file, SOURCES), "utf8").matchAll(/(?:from |import[ (])["'](\.[^"']*)\.js["']/g);
  return Array.from(found, (it) => ({ file, target: posix.join(posix.dirname(file), `${it[1]}.ts`) }));
});

function importsWhere(matches: (file: string, target: string) => boolean): string[] {
  return imports.filter((it) => matches(it.file, it.target)).map((it) => `${it.file} -> ${it.target}`).sort();
}

function filesWith(pattern: RegExp, among = files): string[] {
  return among.filter((it) => pattern.test(readFileSync(new URL(it, SOURCES), "utf8")));
}

function floorOf(file: string): number {
  const floor = ROOMS.findIndex((it) => file.startsWith(`${it}/`));
  return floor < 0 ? ROOMS.length : floor;
}

test("a room uses only the rooms before it", () => {
  assert.equal(new Set(files.map(floorOf)).size, ROOMS.length + 1, "a room has no files; correct ROOMS");
  assert.deepEqual(importsWhere((file, target) => floorOf(target) > floorOf(file)), []);
});

test("no file imports itself through others", () => {
  const reaches = (start: string, goal: string): boolean => {
    const found = new Set([start]);
    for (const file of found) for (const it of imports) if (it.file === file) found.add(it.target);
    return found.has(goal);
  };
  assert.deepEqual(importsWhere((file, target) => reaches(target, file)), []);
});

test("only three files plug in the guesses of release 0.5", () => {
  assert.deepEqual(importsWhere((file, target) => target.includes("release05/") && posix.dirname(file) !== posix.dirname(target)), [
    "ai-sdk/index.ts -> ai-sdk/release05/index.ts",
    "client/memory.ts -> release05/index.ts",
    "replay/execution.ts -> release05/index.ts",
  ]);
});

test("only the file that puts a run together decides its mode, and knows the endings of older kinds", () => {
  assert.deepEqual(filesWith(/\b(Cleanups|OlderTasks)\b/).filter((it) => !it.startsWith("release05/")), ["replay/execution.ts"]);
  assert.deepEqual(filesWith(/kind\.exact|\.isUntyped|\.mode = /).filter((it) => /^(replay|release05)\//.test(it)), ["replay/execution.ts"]);
});

test("the files of the exact ending ask for no mode", () => {
  const shared = ["calls/course", "calls/undos", "flow/cancellation", "flow/endings", "flow/flow", "flow/listeners", "flow/lost-tries", "flow/settling", "history/key-state"];
  const ending = [...files.filter((it) => it.startsWith("replay/endings/")), ...shared.map((it) => `replay/${it}.ts`)];
  assert.deepEqual(filesWith(/\b(mode|RunMode\.|isExact|isAs04)\b|kind\.exact/, ending), []);
});

test("the core does not load the SDK, and the adapter uses only the core's public names and its marks of defects", () => {
  const isAdapter = (file: string): boolean => file.startsWith("ai-sdk/");
  assert.deepEqual(importsWhere((file, target) => isAdapter(file) !== isAdapter(target) && !["index.ts", "workflow/defects.ts"].includes(target)), []);
  assert.deepEqual(files.filter((it) => readFileSync(new URL(it, SOURCES), "utf8").includes('from "ai"')), ["ai-sdk/sdk.ts"]);
});

test("the adapter of exact runs uses no internal module and no private name of the SDK", () => {
  const internal = /["'](ai|@ai-sdk)\/|node:(inspector|v8|vm)|\b_[a-z]\w*|Symbol\.for/;
  const adapter = files.filter((it) => it.startsWith("ai-sdk/") && !it.includes("release05/"));
  assert.deepEqual(filesWith(internal, adapter), []);
});
