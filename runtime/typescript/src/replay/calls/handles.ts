/** The calls of a child's handle. */

import { MAX_VALUE_BYTES } from "../../values/data.js";
import { InvalidValue } from "../../values/errors.js";
import { checkName, type Signal, signalOf } from "../../workflow/kinds.js";
import type { Flow } from "../flow/flow.js";
import type { Source } from "../history/sources.js";

export function cancelChild(flow: Flow, child: Source): void {
  const entry = `stop:${child.entry}`;
  if (isNew(flow, entry, `cancels '${child.entry}'`)) flow.history.store(entry);
  child.isWanted = false;
}

export function signalChild(flow: Flow, child: Source, signal: Signal | string, value: unknown): void {
  const declared = signalOf(signal);
  const entry = flow.nextName(`send:${child.entry}:${checkName(declared.name)}:`);
  if (!isNew(flow, entry, `signals '${child.entry}'`)) return;
  const what = `the signal '${declared.name}' for '${child.entry}'`;
  flow.history.store(entry, flow.values.write(what, value, declared.value, { admitsMisfit: true, maxBytes: MAX_VALUE_BYTES }));
}

/** Returns whether no earlier run has made this call, so that the caller has to store it. */
function isNew(flow: Flow, entry: string, what: string): boolean {
  if (!flow.host.rules.settles) {
    throw new InvalidValue(`the handler ${what}, but its task is not exact; declare the kind with { exact: true }, and ask task.isExact in older tasks`);
  }
  flow.cancels.checkMayStart();
  flow.cancels.replay(entry);
  flow.history.meetCall(entry);
  if (flow.history.has(entry)) return false;
  flow.beginNew(entry);
  return true;
}
