/** The dry replay, for the test kit and for workers with MESH_CHECK=1. traces.ts has the comparison, and inputs.ts its data. */

import { createHash } from "node:crypto";
import { CANCEL, CHILD, FAILED, HEARD, isAnyOf, isReplacing, KEY_STATE, NEXT_KEY_STATE, NOTE, START, STEP, TAKEN } from "../replay/host/entries.js";
import { writeChildStart } from "../replay/host/entry-values.js";
import { ignore } from "../replay/host/host.js";
import type { WireEntry } from "../replay/host/pages.js";
import type { Claimed, Execution, Report, Run, StepRequest } from "../replay/host/run.js";
import { dataOf, textOf } from "../values/data.js";
import { InvalidValue } from "../values/errors.js";
import { variable } from "../workflow/compat.js";
import { inputsOf } from "./inputs.js";
import { type Call, findingOf, type Trace } from "./traces.js";

/** A replay that waits for something outside its task is given up after this time. */
const PATIENCE_MILLIS = 10_000;

/** Calls a handler with the interceptors of its worker. */
export type Begin = (run: Run) => Execution;

/** The name of a call, with the path of an input; without a path, all inputs. */
export type Exemption = readonly [call: string, path: string | undefined];

/** A run that has passed its check, with all that another replay needs. */
export interface Recording extends Trace {
  readonly claimed: Claimed;
  readonly values: ReadonlyMap<string, Uint8Array>;
}

export function isCheckChosen(): boolean {
  const text = variable("MESH_CHECK") || "0";
  if (text !== "0" && text !== "1") throw new InvalidValue(`MESH_CHECK is '${text}'; choose 1 to check each run, or 0`);
  return text === "1";
}

/** Returns a run that stores nothing, and calls `halt` in the place of any step's work. */
export function dryRun(claimed: Claimed, download: Run["download"], halt: () => void): Run {
  return {
    claimed,
    isSerial: true,
    work: halt,
    store: async () => {},
    read: () => Promise.reject(new Error("the replay has come to the end of the history")),
    upload: async (data) => `${createHash("sha256").update(data).digest("hex")}-${data.length}`,
    download,
    later: () => ignore,
    progress: ignore,
    warn: ignore,
  };
}

/** @param load resolves with a large value, if there is one */
export async function replay(claimed: Claimed, begin: Begin, load: (name: string) => Promise<Uint8Array | undefined>): Promise<Trace> {
  const calls: Call[] = [];
  const halt = (): void => execution.abort();
  const download = async (name: string): Promise<Uint8Array> => {
    const value = await load(name);
    if (!value) halt();
    return value ?? Promise.reject(new Error("the replay lacks this value"));
  };
  const execution = begin({ ...dryRun(claimed, download, halt), isDry: true, noteCall: (entry, given) => calls.push(callOf(entry, given)) });
  const timer = setTimeout(halt, PATIENCE_MILLIS);
  const end = await execution.report;
  clearTimeout(timer);
  return { calls, end };
}

/** A handler without such an entry may do its work without steps. */
function isOwnCall(entry: string): boolean {
  return STEP.has(entry) ? !entry.startsWith("mesh.") : isAnyOf(entry, START, FAILED, TAKEN, HEARD);
}

function callOf(entry: string, given: unknown): Call {
  return { entry, inputs: inputsOf(CHILD.has(entry) ? "payload" : "args", given) };
}

/** Watches a run under one claim, and compares it with a replay. */
export class DryReplay {
  recording: Recording | undefined;
  #calls: Call[] = [];
  #firstClaim: Claimed | undefined;
  readonly #values = new Map<string, Uint8Array>();

  constructor(private readonly run: Run, private readonly begin: Begin, private readonly exemptions: readonly Exemption[] = []) {}

  readonly noteCall = (entry: string, given: unknown): void => {
    const call = callOf(entry, given);
    const name = CHILD.subject(entry).replace(/~.*/, "");
    for (const [exempt, path] of this.exemptions) {
      if ([name, name.replace(/\.\d+$/, "")].includes(exempt)) call.inputs = call.inputs.filter((it) => path && !`${it.path}.`.startsWith(`${path}.`));
    }
    this.#calls.push(call);
  };

  /** Follows a kept run. It has a token, an attempt and tags for each claim, and its inputs may rightly show any of them. */
  takeOver(earlier: DryReplay): void {
    this.#calls = earlier.#calls.map(({ entry }) => ({ entry, inputs: [] }));
    this.#firstClaim = earlier.#firstClaim ?? earlier.run.claimed;
  }

  /**
   * Resolves with a finding, if there is one. Call it before the mesh gets this report.
   *
   * @param later moves the clocks during a replay
   */
  async check(end: Report, later = (work: () => Promise<Trace>) => work()): Promise<string | undefined> {
    const steps = end.error === undefined ? await this.#historyAfter(end).catch(() => []) : [];
    if (!steps.some((it) => isOwnCall(it.name))) return undefined;
    if (end.continueAsNew && steps.some((it) => it.name === CANCEL.entry)) return undefined; // only the replay would see this cancel
    const trace = { calls: this.#calls, end: withoutStoredState(end, steps) };
    const history = { steps, moreSteps: false };
    const findUnder = async (claim: Claimed): Promise<string | undefined> => {
      const again = (): Promise<Trace> => replay({ ...claim, ...history }, this.begin, (name) => this.#load(name));
      return findingOf(claim.id, trace, await later(again), again);
    };
    const { claimed } = this.run;
    const found = await findUnder(claimed);
    if (!found) this.recording = { ...trace, claimed: { ...claimed, ...history }, values: this.#values };
    const isDueToClaim = found && this.#firstClaim && (await findUnder(this.#firstClaim)) !== found && (await findUnder(claimed)) === found;
    return isDueToClaim ? undefined : found;
  }

  async #load(name: string): Promise<Uint8Array | undefined> {
    await this.run.download(name).then((it) => this.#values.set(name, it), ignore);
    return this.#values.get(name);
  }

  async #historyAfter(end: Report): Promise<WireEntry[]> {
    const entries: WireEntry[] = [];
    for (;;) {
      const { steps = [], moreSteps } = await this.run.read(entries.length);
      entries.push(...steps);
      if (!moreSteps) break;
    }
    // The run has gone on from the noted wait.
    return [...entries.filter((it) => it.name !== NOTE.entry), ...end.steps.filter((it) => !isReplacing(it.name)).map(entryOf)];
  }
}

/** Drops the states of a run that has come back to the stored one, because a replay requests none of them. */
function withoutStoredState(end: Report, history: readonly WireEntry[]): Report {
  const isState = (it: WireEntry): boolean => it.name === NEXT_KEY_STATE.entry;
  const [left, stored] = [end.steps.findLast(isState), history.find(isState) ?? history.find((it) => it.name === KEY_STATE.entry)];
  return left && stored && textOf(dataOf(left, "value")) === textOf(dataOf(stored, "value")) ? { ...end, steps: end.steps.filter((it) => !isState(it)) } : end;
}

function entryOf(request: StepRequest): WireEntry {
  if (request.task) return { name: START.of(request.name), value: writeChildStart({ id: "unborn", check: String(request.check), isAttached: true }) };
  return request.timerMillis === undefined ? request : { name: START.of(request.name), value: "" };
}
