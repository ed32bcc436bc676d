/** A drawn value arrives as it was, or with a warning. MESH_SEEDS=FIRST,COUNT draws other values. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { Client } from "../src/index.js";
import { execute } from "../src/replay/execution.js";
import type { Claimed, Run } from "../src/replay/host/run.js";
import { Door } from "../src/testing/door.js";
import { Ledger } from "../src/testing/ledger.js";
import { Scheduler } from "../src/testing/scheduler.js";
import { encode } from "../src/values/encoding.js";
import { stringifyJson } from "../src/values/writer.js";
import { draw, picture } from "./drawn-values.js";
import { seedCount } from "./timing.js";

/** Runs the workflow of a seed on the parts of the kit. Returns its last claim, and what that run has seen. */
async function play(seed: string): Promise<[Claimed, Record<string, string>]> {
  const { value, isSafe, parent, echo, asked, handler, seen } = draw(seed);
  let last: Claimed | undefined;
  const start = (run: Run) => {
    if (run.claimed.kind === "parent") {
      last = run.claimed;
      return execute(run, parent, handler);
    }
    return execute(run, echo, (payload) => {
      seen["payload of the child"] = picture(payload);
      return value;
    });
  };
  const ledger = new Ledger();
  const logged: string[] = [];
  const scheduler = new Scheduler(ledger, () => (run) => ({ execution: start(run) }), false);
  const client = new Client({ transport: new Door(ledger, scheduler), log: (it) => logged.push(it) });
  const task = await client.start(parent, value, { key: "k" });
  await scheduler.runFor(0);
  const reply = picture(await task.ask(asked, value));
  const all = { reply, result: picture(await task.result()), ...seen, "state for the client": picture((await client.key("k", parent.payload)).state) };
  const { warnings = [] } = await task.describe();

  assert.equal(Object.keys(all).length, 9);
  const changed = Object.entries(all).filter(([, it]) => it !== picture(value));
  if (isSafe || changed.length === 0) {
    assert.deepEqual({ changed, warnings, logged }, { changed: [], warnings: [], logged: [] });
  } else {
    for (const place of ["step 'step'", "payload of child", "reply", "the result", "state of the key", "new payload"]) {
      assert.ok(warnings.some((it) => it.includes(place) || it.includes("did not fit")), `no warning names ${place}`);
    }
    assert.match(logged.join("\n"), /payload of 'parent' changes.*signal 'asked' changes/s);
  }
  delete seen["payload of the child"];
  return [last!, seen];
}

test("with the behaviour of 0.4, a drawn value is written as usual, or as plain JSON without a warning", async () => {
  const [first = 0, count = seedCount(50)] = process.env["MESH_SEEDS"]?.split(",").map(Number) ?? [];
  for (let seed = first; seed < first + count; seed++) {
    const { value, parent } = draw(String(seed));
    const written = async (isAs04: boolean): Promise<string> => {
      const warnings: string[] = [];
      const data = await encode("it", value, parent.payload, { isAs04, isStrict: false, keepsTypes: true, warn: (it) => warnings.push(it) });
      return [data, ...warnings].join();
    };
    const as04 = await written(true);
    if (as04 !== (await written(false))) assert.equal(as04, stringifyJson(value), `seed ${seed}`);
  }
});

test("a drawn value arrives as it was or with a warning, also in a new process", async (context) => {
  const [first = 0, count = seedCount(50)] = process.env["MESH_SEEDS"]?.split(",").map(Number) ?? [];
  context.mock.method(console, "warn", () => {});
  const claims: [string, Claimed][] = [];
  const seen: Record<string, string>[] = [];
  for (let seed = first; seed < first + count; seed++) {
    const [claim, places] = await play(String(seed)).catch((cause: unknown) => {
      throw new Error(`seed ${seed}, with ${picture(draw(String(seed)).value)}`, { cause });
    });
    claims.push([String(seed), claim]);
    seen.push(places);
  }
  const program = fileURLToPath(new URL("drawn-values.js", import.meta.url));
  const printed = execFileSync(process.execPath, [program], { input: JSON.stringify(claims), maxBuffer: 1 << 30 });
  assert.deepEqual(JSON.parse(printed.toString()), seen);
});
