/** Reads a signal before the handler gets it. See "Signals that do not fit" in docs/internals/histories.md. */

import { decode } from "../../values/encoding.js";
import { messageOf } from "../../values/errors.js";
import { NextSignal, type Source } from "../history/sources.js";
import { ASIDE } from "../host/entries.js";
import type { Flow } from "./flow.js";

/** At three bytes for each, these characters fit into 1 KiB. */
const MAX_REASON = 340;

/** Returns whether a source is a signal that has come, and that may still be set aside. */
export function isUnchecked(flow: Flow, source: Source): source is NextSignal {
  if (!(source instanceof NextSignal) || !source.schema || source.number > 0 || !flow.host.mode.setsAside) return false;
  return source.checked?.entry !== source.entry && flow.position(source) < Infinity && !flow.mailbox.isMarked(source.entry);
}

/** Sets a signal aside unless it fits its schema. Resolves with whether it fits. */
export async function check(flow: Flow, signal: NextSignal): Promise<boolean> {
  const { entry } = signal;
  const data = await flow.host.download(`the value of '${entry}'`, flow.history.value(entry));
  try {
    await decode("the value", data, signal.schema);
    signal.checked = { entry, data };
    return true;
  } catch (error) {
    const reason = messageOf(error).slice(0, MAX_REASON).replace(/\p{Surrogate}/gu, "?") || "the value does not fit its schema";
    flow.marks.set(ASIDE.of(entry), reason);
    flow.mailbox.setAside(signal.signal, signal.ordinal);
    flow.host.run.noteAside?.(entry, reason);
    return false;
  }
}
