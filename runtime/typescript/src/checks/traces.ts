/** The calls and the end of a run, and how those of a replay differ. */

import { MORE, NEXT_KEY_STATE } from "../replay/host/entries.js";
import type { End, Report } from "../replay/host/run.js";
import { type Input, isChangeable, isShared } from "./inputs.js";

const WORLD = "rule 1 (only steps touch the world)";
const MEMORY = "rule 2 (a step speaks only by its result)";
const WAITS = "rule 5 (outside steps, wait only for your task)";
const MAX_EXCERPT = 200;

export interface Call {
  readonly entry: string;
  inputs: readonly Input[];
}

export interface Trace {
  /** The steps and children, in the order of their calls. */
  readonly calls: readonly Call[];
  /** Undefined if a replay has halted before a step, or lacks a value. */
  readonly end: Report | undefined;
}

/** Returns the first difference, with its rule; undefined if none is certain. */
export async function findingOf(id: string, run: Trace, replay: Trace, secondReplay: () => Promise<Trace>): Promise<string | undefined> {
  let second: Promise<Trace> | undefined;
  const found = await difference(run, replay, () => (second ??= secondReplay()));
  return found && `task '${id}' breaks ${found}. Let a step return each value that can differ between runs; see runtime/docs/start/rules.md`;
}

async function difference(run: Trace, replay: Trace, secondReplay: () => Promise<Trace>): Promise<string | undefined> {
  for (let index = 0; index < Math.max(run.calls.length, replay.calls.length); index++) {
    const [mine, its] = [run.calls[index], replay.calls[index]];
    if ((!mine && run.end?.waitFor) || (!its && !replay.end)) return undefined; // a new event lets a replay go further
    if (!mine || mine.entry !== its?.entry) {
      return `${WORLD}, ${MEMORY} or ${WAITS}: as call ${index + 1}, the handler ${move(run, index)}, but in a replay it ${move(replay, index)}`;
    }
    for (const first of mine.inputs) {
      const again = otherValue(first, its);
      // No step runs in a replay, so two replays differ only by the handler's own fault.
      if (!again || (isChangeable(first) && !otherValue(again, (await secondReplay()).calls[index]))) continue;
      const rules = isChangeable(first) ? WORLD : `${WORLD} or ${MEMORY}`;
      return `${rules}: the input '${first.path}' of '${mine.entry}' was ${excerpts(first.text, again.text).join(", but in a replay it was ")}`;
    }
  }
  if (!replay.end || run.end?.waitFor || inWords(run) === inWords(replay)) return undefined;
  return `${WORLD} or ${MEMORY}: the handler ${excerpts(inWords(run), inWords(replay)).join(", but in a replay it ")}`;
}

function otherValue(input: Input, call: Call | undefined): Input | undefined {
  const other = call?.inputs.find((it) => it.path === input.path);
  return other && other.text !== input.text && !isShared(input, other) ? other : undefined;
}

function move(trace: Trace, index: number): string {
  const call = trace.calls[index];
  return call ? `called '${call.entry}'` : inWords(trace).slice(0, MAX_EXCERPT);
}

function inWords({ end }: Trace): string {
  const state = end?.steps.findLast((it) => it.name === NEXT_KEY_STATE.entry);
  return describeEnd(end ?? {}) + (state ? ` and left the state ${state.valueBase64 ?? state.value}` : "");
}

export function describeEnd({ error, waitFor, continueAsNew: next, result, resultBase64 }: End): string {
  if (error !== undefined) return `failed (${error})`;
  if (waitFor) return `waited for '${waitFor.filter((it) => !MORE.has(it)).sort().join("' or '")}'`;
  return next ? `continued with ${next.payloadBase64 ?? next.payload}` : `returned ${resultBase64 || result || "nothing"}`;
}

/** Cuts long texts down to the place where they differ. */
function excerpts(one: string, other: string): string[] {
  let same = 0;
  while (same < one.length && one[same] === other[same]) same++;
  const start = Math.max(0, same - MAX_EXCERPT / 2);
  return [one, other].map((it) => (start > 0 ? "..." : "") + it.slice(start, start + MAX_EXCERPT) + (it.length > start + MAX_EXCERPT ? "..." : ""));
}
