/** Replays what released workers have written, as docs/internals/histories.md says. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import type { Worker } from "../src/index.js";
import { execute } from "../src/replay/execution.js";
import type { Claimed, End, Run, StepRequest } from "../src/replay/host/run.js";
import { WorkflowKit } from "../src/testing/index.js";
import { registerAll } from "./recorded-worker.js";

const RECORDINGS = new URL("../../../conformance/recordings/", import.meta.url);
const PADDING = " ".repeat(262_144);
const EFFECT = /^((reply|rejected|heard|aside|announced|undone|unwind|stop|send|note:untag):.*|note:(key|counts|settled)|note:chunk:\d+:.+)$/;
/** The effects whose values have the words of an error. */
const WORDED = /^(aside|unwind):/;
/** One run stalls for 10 s, until the worker frees its limiters. */
const PATIENCE_MILLIS = 60_000;

interface Recorded {
  claim: Claimed;
  own?: string[];
  works: string[];
  requests: StepRequest[];
  end: End;
}

/** Describes a run, without the words of an error. */
function summary({ works, requests, end }: Recorded): object {
  const { result, resultBase64, error, permanent = false, wrongVersion = false, waitFor, continueAsNew } = end;
  const effects = requests
    .filter((it) => it.task !== undefined || it.timerMillis !== undefined || EFFECT.test(it.name))
    .map(({ name, value, task, taskId }) => [name.replace(/chunk:\d+/, "chunk"), WORDED.test(name) || value, taskId, task?.["kind"], task?.["payload"]]);
  return { works, effects, result, resultBase64, hasFailed: error !== undefined, permanent, wrongVersion, waitFor, continueAsNew };
}

/** Returns the claim of a run with the entries that today's library has written in place of the release's. */
function withOwnEntries({ claim, own }: Recorded, written: Map<string, StepRequest>): Claimed {
  return { ...claim, steps: claim.steps?.flatMap((it) => (own?.includes(it.name) ? (written.get(`${claim.id} ${it.name}`) ?? []) : it)) };
}

/** Runs a handler once on a mesh in memory, in which nothing else happens. */
async function replay(worker: Worker, claim: Claimed, stored: Record<string, string>): Promise<Omit<Recorded, "works">> {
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
  const { kind, handler } = worker.handlers.get(claim.kind)!;
  const execution = execute(run, kind, handler);
  const timer = setTimeout(() => execution.abort(), PATIENCE_MILLIS);
  const end = await execution.report;
  clearTimeout(timer);
  assert.ok(end, `the run of '${claim.id}' has not ended`);
  return { claim, requests: [...requests, ...end.steps], end };
}

const releases = readdirSync(RECORDINGS).filter((it) => /^[0-9a-f]{8}$/.test(it));
assert.ok(releases.length > 0);
for (const release of releases) {
  test(`each history of ${release} goes on as in that release`, async () => {
    const text = readFileSync(new URL(`${release}/typescript.json`, RECORDINGS), "utf8");
    const { values, runs } = JSON.parse(text) as { values: Record<string, string>; runs: Recorded[] };
    assert.ok(runs.length > 0);
    const works: string[] = [];
    const worker = registerAll(new WorkflowKit().worker, (step) => works.push(step), true);
    const written = new Map<string, StepRequest>(); // by task and entry
    for (const [number, recorded] of runs.entries()) {
      const check = async (claim: Claimed): Promise<StepRequest[]> => {
        const replayed = { ...(await replay(worker, claim, values)), works: works.splice(0) };
        const where = { number, task: claim.id, hasOwnEntries: claim !== recorded.claim };
        assert.deepEqual({ ...where, ...summary(replayed) }, { ...where, ...summary(recorded) });
        return replayed.requests;
      };
      let sent = await check(recorded.claim);
      if (recorded.own?.length) sent = await check(withOwnEntries(recorded, written));
      if (recorded.own) for (const it of sent) written.set(`${recorded.claim.id} ${it.name}`, it);
    }
  });
}
