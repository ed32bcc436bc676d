/** Reads a signal before the handler gets it. See "Signals that do not fit" in docs/internals/histories.md. */

import { decode } from "../../values/encoding.js";
import { messageOf } from "../../values/errors.js";
import { bytes, type Schema } from "../../values/schema.js";
import { describe } from "../../workflow/errors.js";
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

/** Sets a signal aside unless it fits its schema. Resolves with whether it fits. In a run that waits for a fix, a schema that throws ends the run. */
export async function check(flow: Flow, signal: NextSignal): Promise<boolean> {
  const { entry } = signal;
  const data = await flow.host.download(`the value of '${entry}'`, flow.history.value(entry));
  const thrown: unknown[] = [];
  try {
    await decode("the value", data, flow.host.waitsForFix ? watched(signal.schema, thrown) : signal.schema);
    signal.checked = { entry, data };
    return true;
  } catch (error) {
    if (thrown.length > 0) throw flow.host.wrongVersion(`the schema of '${entry}' has thrown ${describe(thrown[0])}; fix that schema, or drop the signal`);
    const reason = messageOf(error).slice(0, MAX_REASON).replace(/\p{Surrogate}/gu, "?") || "the value does not fit its schema";
    flow.marks.set(ASIDE.of(entry), reason);
    flow.mailbox.setAside(signal.signal, signal.ordinal);
    flow.host.run.noteAside?.(entry, reason);
    return false;
  }
}

/** Returns a schema that adds its exceptions to a list, because `decode` takes some of them for issues. */
function watched(schema: Schema<unknown> | undefined, thrown: unknown[]): Schema<unknown> | undefined {
  if (!schema || schema === bytes) return schema;
  const standard = schema["~standard"];
  const validate = async (value: unknown) => {
    try {
      return await standard.validate(value);
    } catch (error) {
      thrown.push(error);
      throw error;
    }
  };
  return { "~standard": { version: 1, vendor: standard.vendor, validate } };
}
