/** Replays a file of `mesh export`, as docs/internals/histories.md says. */

import { AssertionError } from "node:assert";
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { dryRun } from "../checks/dry-replay.js";
import { execute } from "../replay/execution.js";
import { stackOf } from "../replay/history/stacks.js";
import { ASIDE, EXACT, HEARD, isAnyOf, isSignalOf, MORE, RETRIED, SIGNAL, STACK, STANDS, STEP, TAKEN, VERSION } from "../replay/host/entries.js";
import type { Claimed, End, Run } from "../replay/host/run.js";
import { type Data, dataOf } from "../values/data.js";
import { InvalidValue } from "../values/errors.js";
import { decodeStrictly } from "../values/text-files.js";
import type { Registered } from "../worker/remote-run.js";
import { type Finding, PAYLOAD, UnreadValues } from "./unread.js";

const FORMAT = 1;
const MAX_NAMED = 1000;
const NO_HANDLER: Finding = { stops: true, why: "its kind has no handler; register one, or export only other kinds" };

/** The parts that all runs of a kit share. */
export type RunSettings = Pick<Run, "interceptors" | "isAs04">;

interface Exported {
  readonly claim: Claimed;
  readonly begun: boolean;
  readonly signals: readonly string[];
}

type Line = Exported | { readonly large: string; readonly base64: string };

/** The result of a replay that has found no task that would stop. */
export interface ReplayResult {
  /** The number of tasks whose whole history fits the handlers. */
  readonly passed: number;
  /** The number of tasks of which the replay cannot know whether they would stop. */
  readonly unchecked: number;
  /** Has both numbers, names up to 1,000 unchecked tasks, and says why. */
  readonly report: string;
}

/** Counts tasks, and keeps the reasons of the first ones. */
class Findings {
  count = 0;
  private named = "";

  add({ id, kind }: Claimed, why: string): void {
    if (++this.count <= MAX_NAMED) this.named += `\n  task '${id}' of kind '${kind}': ${why}`;
  }

  list(): string {
    return this.named + (this.count > MAX_NAMED ? `\n  and ${this.count - MAX_NAMED} more` : "");
  }
}

/** Rejects if any task would stop. */
export async function replayExport(file: string | URL, handlers: ReadonlyMap<string, Registered>, settings: RunSettings): Promise<ReplayResult> {
  const values = new Map<string, Uint8Array>();
  const [stopped, unchecked] = [new Findings(), new Findings()];
  let tasks = 0;
  for await (const line of linesOf(file)) {
    if ("large" in line) {
      values.set(line.large, Buffer.from(line.base64, "base64"));
      continue;
    }
    const registered = handlers.get(line.claim.kind);
    const finding = registered ? await check(line, values, registered, settings) : NO_HANDLER;
    values.clear();
    tasks++;
    if (finding) (finding.stops ? stopped : unchecked).add(line.claim, finding.why);
  }
  const among = `of ${tasks} tasks in '${String(file)}'`;
  const doubts = unchecked.count > 0 ? `\nthe replay cannot know whether ${unchecked.count} would stop:${unchecked.list()}` : "";
  if (stopped.count > 0) throw new AssertionError({ message: `${stopped.count} ${among} would stop:${stopped.list()}${doubts}` });
  const passed = tasks - unchecked.count;
  const report = `${passed} ${among} have passed${doubts}`;
  if (doubts) console.warn(`mesh: ${report}`);
  return { passed, unchecked: unchecked.count, report };
}

async function* linesOf(file: string | URL): AsyncGenerator<Line> {
  const unreadable = new InvalidValue(`'${String(file)}' is no whole export that this kit can read; write it with 'mesh export' of the kit's release`);
  const input = createReadStream(file);
  let [hasBegun, hasEnded, tasks] = [false, false, 0];
  try {
    for await (const text of createInterface({ input: Readable.from(decodeStrictly(input, unreadable)), crlfDelay: Infinity })) {
      if (hasEnded && text.trim() === "") continue;
      const line = objectIn(text);
      if (hasEnded) throw unreadable;
      if (!hasBegun && "meshExport" in line && line.meshExport === FORMAT) hasBegun = true;
      else if (hasBegun && "tasks" in line && line.tasks === tasks) hasEnded = true;
      else if (hasBegun && ("claim" in line || "large" in line)) yield line as Line;
      else throw unreadable;
      if ("claim" in line) tasks++;
    }
  } finally {
    input.destroy();
  }
  if (!hasEnded) throw unreadable;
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
async function check(
  { claim, begun, signals }: Exported,
  values: ReadonlyMap<string, Uint8Array>,
  { kind, handler }: Registered,
  settings: RunSettings,
): Promise<Finding | undefined> {
  const unread = new UnreadValues(values);
  if (begun || kind.payload) unread.read.add(PAYLOAD);
  let noted: readonly string[] = [];
  let hasFailedAtEnd = false;
  let misfit: Finding | undefined;
  const stored = new Set<string>();
  const halt = (): void => execution.abort();
  const run: Run = {
    ...dryRun(claim, async (name) => values.get(name) ?? Promise.reject(new Error("the export lacks this value")), halt),
    ...settings,
    noteSchema: (entry, schema) => unread.schemas.set(entry, schema),
    noteAwaited: (entries) => (noted = entries),
    noteRead: (entry) => unread.read.add(entry),
    noteAside: (entry, reason) => (misfit ??= { stops: true, why: `the handler would set '${entry}' aside: ${reason}` }),
    noteFailureAtEnd: () => (hasFailedAtEnd = true),
    store: async (steps) => {
      for (const { name } of steps) stored.add(name);
    },
    warn: (message) => console.warn(`mesh: task '${claim.id}': ${message}`),
  };
  // The handler of a task that has not begun may work without steps, so only its payload is read.
  const execution = execute(run, kind, begun ? handler : halt);
  const end = await execution.report;
  // A run that passes an added undo over leaves the rest to the next one.
  const standing = end ? [] : [...stored].filter((it) => STANDS.has(it)).map((name) => ({ name }));
  if (standing.length > 0) return check({ claim: { ...claim, steps: [...(claim.steps ?? []), ...standing] }, begun, signals }, values, { kind, handler }, settings);
  if (misfit) return misfit;
  for (const { name } of end?.steps ?? []) stored.add(name);
  const awaited = !end || end.waitFor?.some((it) => MORE.has(it)) ? [...noted, ...(end?.waitFor ?? [])] : (end.waitFor ?? []);
  const lost = signals.find((name) => !awaited.some((it) => isSignalOf(it, name)));
  if (end?.error !== undefined) {
    const mayBeOld = hasFailedAtEnd && !end.wrongVersion && lost === undefined;
    return mayBeOld ? newFailure(claim, execution.thrown, end.error) : { stops: true, why: end.error };
  }
  if (lost === undefined) return (await unread.check(valuesLeft(claim, end))) ?? (begun ? openVersion(claim, signals, stored) : unreplayedCall(claim));
  const why = `it waits for the signal '${lost}', which the handler no longer awaits at that point; keep that wait for older tasks (task.version tells them apart)`;
  return { stops: true, why };
}

/** Returns nothing if the handler fails as its last attempt did, like a saga that has compensated. */
function newFailure({ steps = [] }: Claimed, thrown: unknown, error: string): Finding | undefined {
  const [before] = (steps.findLast((it) => it.name === STACK.entry)?.value ?? "").split("\n");
  const [now] = stackOf(thrown).split("\n");
  if (before) return before === now ? undefined : { stops: true, why: error };
  const hasFailed = steps.at(-1)?.name === RETRIED.entry;
  return hasFailed ? { stops: false, why: `it fails again (${error}), and its history lacks the earlier error` } : { stops: true, why: error };
}

/** Returns the values that a later run could still read. */
function valuesLeft(claim: Claimed, end: End | undefined): Map<string, Data> {
  const entries = [{ name: PAYLOAD, data: dataOf(claim, "payload") }, ...(claim.steps ?? []).map((it) => ({ name: it.name, data: dataOf(it, "value") }))];
  const left = entries.filter((it) => !end || end.waitFor !== undefined || (end.continueAsNew !== undefined && isAnyOf(it.name, SIGNAL, ASIDE)));
  return new Map(left.map((it) => [it.name, it.data]));
}

/** An export lacks the wait that a signal has just ended, and a version depends on that wait. */
function openVersion(claim: Claimed, signals: readonly string[], stored: ReadonlySet<string>): Finding | undefined {
  const names = new Set(claim.steps?.map((it) => it.name));
  const mayBeWoken = signals.length === 0 && [...names].some((it) => SIGNAL.has(it) && ![TAKEN, HEARD, ASIDE].some((mark) => names.has(mark.of(it))));
  if (!mayBeWoken || ![...stored].some((it) => VERSION.has(it))) return undefined;
  return { stops: false, why: "a signal may just have woken it, so its answer to a version is open" };
}

function unreplayedCall(claim: Claimed): Finding | undefined {
  const call = claim.steps?.find((it) => it.name !== EXACT && isAnyOf(it.name, STEP, VERSION));
  return call && { stops: false, why: `it has '${call.name}', but no step or wait of its own, so its handler was not called` };
}
