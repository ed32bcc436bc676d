/** Repeats the dry replays of a kit in a process with fresh modules and a later clock. */

import { fail } from "node:assert";
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { deserialize, serialize } from "node:v8";
import { type Recording, replay } from "../checks/dry-replay.js";
import { isChangeable } from "../checks/inputs.js";
import { findingOf, type Trace } from "../checks/traces.js";
import { execute } from "../replay/execution.js";
import { InvalidValue } from "../values/errors.js";
import type { Registered } from "../worker/remote-run.js";
import { withLaterClock } from "./clocks.js";
import type { RunSettings } from "./exports.js";

const PATIENCE_MILLIS = 120_000;
/** The symbol under which a kit offers `replayRecordings` to the script. */
export const ENTRY = "mesh.replayRecordings";
/** The user's module brings the kit along, so this works for each layout of packages, and for CommonJS. */
const SCRIPT = `const [module, file] = process.argv.slice(-2);
import(module).then(async (it) => {
  await (it.kit ?? it.default?.kit)[Symbol.for("${ENTRY}")](file);
  process.exit(0);
});`;

/** Resolves with the number of replayed tasks. Rejects with an AssertionError that has all findings. */
export async function replayInNewProcess(module: string | URL, recordings: Iterable<Recording>): Promise<number> {
  const url = String(String(module).startsWith("file:") ? module : pathToFileURL(String(module)));
  const folder = await mkdtemp(join(tmpdir(), "mesh-"));
  const file = join(folder, "recordings");
  try {
    await writeFile(file, serialize(Array.from(recordings, portable)));
    const errors = await new Promise<string>((resolve) => {
      execFile(process.execPath, ["-e", SCRIPT, url, file], { timeout: PATIENCE_MILLIS, maxBuffer: Infinity }, (...ends) => resolve(ends[2]));
    });
    const answer = await readFile(`${file}.json`, "utf8").catch(() => {
      throw new InvalidValue(`a new process cannot use '${url}'; name a module that exports a WorkflowKit with your handlers as 'kit':\n${errors}`);
    });
    const findings = JSON.parse(answer) as (string | null)[];
    if (findings.length === 0) throw new InvalidValue(`the kit has checked no task of a kind of '${url}'; run a task of an exact kind first`);
    if (findings.some(Boolean)) fail(findings.flatMap((it) => (it ? `in a new process, ${it}` : [])).join("\n"));
    return findings.length;
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Keeps only the inputs that no step can change, because another process cannot tell which are shared. */
function portable(recording: Recording): Recording {
  const calls = recording.calls.map(({ entry, inputs }) => ({ entry, inputs: inputs.filter((it) => !isChangeable(it)).map((it) => ({ ...it, holders: [] })) }));
  return { ...recording, calls };
}

/** Does the work of the new process. */
export async function replayRecordings(file: string, handlers: ReadonlyMap<string, Registered>, settings: RunSettings): Promise<void> {
  const findings: (string | undefined)[] = [];
  for (const recording of deserialize(await readFile(file)) as Recording[]) {
    const { claimed, values } = recording;
    const found = handlers.get(claimed.kind);
    if (!found) continue;
    const again = (): Promise<Trace> => replay(claimed, (run) => execute({ ...run, ...settings }, found.kind, found.handler), async (name) => values.get(name));
    findings.push(await findingOf(claimed.id, recording, await withLaterClock(again), again));
  }
  await writeFile(`${file}.json`, JSON.stringify(findings));
}
