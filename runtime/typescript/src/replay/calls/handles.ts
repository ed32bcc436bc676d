/** The calls of the handle of a child or a step. */

import { MAX_VALUE_BYTES } from "../../values/data.js";
import { checkName, type Signal, signalOf } from "../../workflow/kinds.js";
import type { Flow } from "../flow/flow.js";
import { ChildTask, type Source, Step } from "../history/sources.js";
import { SEND, START, STOP } from "../host/entries.js";
import { readChildStart } from "../host/entry-values.js";
import { requireExact } from "./refusals.js";

export function cancelCall(flow: Flow, source: Source): void {
  const entry = STOP.of(source.entry);
  if (isNew(flow, entry, `cancels '${source.entry}'`)) flow.history.store(entry);
  if (source instanceof Step) flow.steps.stop(source);
  else [source.isStopped, source.isWanted] = [true, false];
}

/** Returns the id of a child's task; empty while the run has yet to read it. */
export function childIdIn(flow: Flow, child: Source): string {
  return (child instanceof ChildTask && child.ownId) || readChildStart(flow.history.text(START.of(child.entry))).id;
}

export function signalChild(flow: Flow, child: Source, signal: Signal | string, value: unknown): void {
  const declared = signalOf(signal);
  const entry = flow.nextName(SEND.of(`${child.entry}:${checkName(declared.name)}:`));
  if (!isNew(flow, entry, `signals '${child.entry}'`)) return;
  const what = `the signal '${declared.name}' for '${child.entry}'`;
  flow.history.store(entry, flow.values.write(what, value, declared.value, { admitsMisfit: true, maxBytes: MAX_VALUE_BYTES }));
}

/** Returns whether no earlier run has made this call, so that the caller has to store it. */
function isNew(flow: Flow, entry: string, what: string): boolean {
  requireExact(flow, `the handler ${what}`);
  flow.cancels.checkMayStart();
  flow.cancels.replay(entry);
  flow.history.meetCall(entry);
  if (flow.history.has(entry)) return false;
  flow.beginNew(entry);
  return true;
}
