/** Replays what released workers have written, as docs/histories.md says. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { WorkflowKit } from "../src/testing/index.js";
import { execute } from "../src/workflow/execution.js";
import type { Claimed, End, Run, StepRequest } from "../src/workflow/run.js";
import { register } from "./recorded-workflows.js";

const RECORDINGS = new URL("../../../recordings/", import.meta.url);
const PADDING = " ".repeat(262_144);

interface Recorded {
  claim: Claimed;
  works: string[];
  requests: StepRequest[];
  end: End;
}

/** Describes a run, without the words of an error. */
function summary({ works, requests, end }: Recorded): object {
  const { result, resultBase64, error, permanent = false, wrongVersion = false, waitFor, continueAsNew } = end;
  const effects = requests
    .filter((it) => it.task !== undefined || it.timerMillis !== undefined || /^(reply:.*|note:key|note:chunk:\d+:.+)$/.test(it.name))
    .map(({ name, value, task }) => [name.replace(/chunk:\d+/, "chunk"), value, task?.["kind"], task?.["payload"]]);
  return { works, effects, result, resultBase64, hasFailed: error !== undefined, permanent, wrongVersion, waitFor, continueAsNew };
}

/** Runs a handler once on a mesh in memory, in which nothing else happens. */
async function replay(claim: Claimed, stored: Record<string, string>): Promise<Recorded> {
  const works: string[] = [];
  const requests: StepRequest[] = [];
  const values = new Map<string, Uint8Array>(Object.entries(stored).map(([name, it]) => [name, Buffer.from(it.replace("*", PADDING))]));
  const run: Run = {
    claimed: claim,
    isSerial: true,
    store: async (steps) => void requests.push(...steps),
    read: async () => ({}),
    upload: async (data) => {
      const name = `${createHash("sha256").update(data).digest("hex")}-${data.length}`;
      values.set(name, data);
      return name;
    },
    download: async (name) => values.get(name)!,
    later: () => () => {},
    progress: () => {},
    warn: () => {},
  };
  const { kind, handler } = register(new WorkflowKit().worker, (step) => works.push(step), true).handlers.get(claim.kind)!;
  const end = await execute(run, kind, handler).report;
  assert.ok(end);
  return { claim, works, requests: [...requests, ...end.steps], end };
}

const releases = readdirSync(RECORDINGS).filter((it) => /^[0-9a-f]{8}$/.test(it));
assert.ok(releases.length > 0);
for (const release of releases) {
  test(`each history of ${release} goes on as in that release`, async () => {
    const text = readFileSync(new URL(`${release}/typescript.json`, RECORDINGS), "utf8");
    const { values, runs } = JSON.parse(text) as { values: Record<string, string>; runs: Recorded[] };
    assert.ok(runs.length > 0);
    for (const [number, recorded] of runs.entries()) {
      const replayed = await replay(recorded.claim, values);
      const where = { number, task: recorded.claim.id };
      assert.deepEqual({ ...where, ...summary(replayed) }, { ...where, ...summary(recorded) });
    }
  });
}
