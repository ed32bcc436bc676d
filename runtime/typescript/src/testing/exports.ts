/** Replays a file of `mesh export`, as docs/histories.md says. */

import { AssertionError } from "node:assert";
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import { InvalidValue } from "../values/errors.js";
import type { Registered } from "../worker/remote-run.js";
import { execute } from "../workflow/execution.js";
import type { Interceptors } from "../workflow/interceptors.js";
import type { Claimed, Run } from "../workflow/run.js";

const FORMAT = 1;
const MAX_NAMED = 1000;

interface Exported {
  readonly claim: Claimed;
  readonly begun: boolean;
  readonly signals: readonly string[];
}

type Line = Exported | { readonly large: string; readonly base64: string };

/** Returns the number of tasks, or rejects if any would stop. */
export async function replayExport(file: string | URL, handlers: ReadonlyMap<string, Registered>, interceptors?: Interceptors): Promise<number> {
  const values = new Map<string, Uint8Array>();
  const named: string[] = [];
  let tasks = 0;
  let stopped = 0;
  for await (const line of linesOf(file)) {
    if ("large" in line) {
      values.set(line.large, Buffer.from(line.base64, "base64"));
      continue;
    }
    const { id, kind } = line.claim;
    const registered = handlers.get(kind);
    const why = registered ? await whyStops(line, values, registered, interceptors) : "its kind has no handler; register one, or export only other kinds";
    values.clear();
    tasks++;
    if (why !== undefined && ++stopped <= MAX_NAMED) named.push(`\n  task '${id}' of kind '${kind}': ${why}`);
  }
  if (stopped === 0) return tasks;
  const more = stopped > MAX_NAMED ? `\n  and ${stopped - MAX_NAMED} more` : "";
  throw new AssertionError({ message: `${stopped} of ${tasks} tasks in '${String(file)}' would stop:${named.join("")}${more}` });
}

async function* linesOf(file: string | URL): AsyncGenerator<Line> {
  const unreadable = new InvalidValue(`'${String(file)}' is no whole export that this kit can read; write it with 'mesh export' of the kit's release`);
  const input = createReadStream(file);
  let isExport = false;
  try {
    for await (const text of createInterface({ input, crlfDelay: Infinity })) {
      const line = objectIn(text);
      if (!(isExport ? "claim" in line || "large" in line : "meshExport" in line && line.meshExport === FORMAT)) throw unreadable;
      if (isExport) yield line as Line;
      isExport = true;
    }
  } finally {
    input.destroy();
  }
  if (!isExport) throw unreadable;
}

/** Returns an empty object for a text that is no JSON. */
function objectIn(text: string): object {
  try {
    return Object(JSON.parse(text)) as object;
  } catch {
    return {};
  }
}

/** Runs a handler once. The run stores nothing, and ends before the work of any step. */
async function whyStops(
  { claim, begun, signals }: Exported,
  values: ReadonlyMap<string, Uint8Array>,
  { kind, handler }: Registered,
  interceptors: Interceptors | undefined,
): Promise<string | undefined> {
  let noted: readonly string[] = [];
  const halt = (): void => execution.abort();
  const run: Run = {
    claimed: claim,
    interceptors,
    isSerial: true,
    work: halt,
    store: async (steps) => {
      for (const { name, value = "" } of steps) if (name === "note:") noted = value.split(" ");
    },
    read: () => Promise.reject(new Error("the replay has come to the end of the history")),
    upload: async (data) => `${createHash("sha256").update(data).digest("hex")}-${data.length}`,
    download: async (name) => values.get(name) ?? Promise.reject(new Error("the export lacks this value")),
    later: () => () => {},
    progress: () => {},
    warn: (message) => console.warn(`mesh: task '${claim.id}': ${message}`),
  };
  // The handler of a task that has not begun may work without steps, so only its payload is read.
  const execution = execute(run, kind, begun ? handler : halt);
  const end = await execution.report;
  const awaited = end ? (end.waitFor ?? []) : noted;
  const lost = signals.find((name) => !awaited.some((it) => `${it}:`.startsWith(`signal:${name}:`)));
  if (end?.error !== undefined || lost === undefined) return end?.error;
  return `it waits for the signal '${lost}', which the handler no longer awaits at that point; keep that wait for older tasks (task.version tells them apart)`;
}
