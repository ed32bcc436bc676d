/** Makes a tool's result storable. The tool has had its effect by then, so nothing here throws. */

import { Copy } from "../copies.js";
import type { StoredChanges } from "./observer.js";

const FOR_MODEL = "mesh.modelOutput";
const CHANGES = "mesh.changes";

/** A result that has lost a part. The library stores its JSON, and names this class in its warning on the task. */
class ResultWithoutMethods {
  constructor(private readonly data: unknown) {}

  toJSON(): unknown {
    return this.data ?? null;
  }
}

/** @param toModelOutput is called here if the stored result would lack methods that it may need */
export async function pack(output: unknown, hasSchema: boolean, toModelOutput: (() => unknown) | undefined): Promise<unknown> {
  let stored = output;
  try {
    const { data, gaps, isNeeded } = new Copy(output, hasSchema);
    if (isNeeded) stored = new ResultWithoutMethods(data);
    return toModelOutput && gaps.length > 0 && !hasSchema ? { output: stored, [FOR_MODEL]: new Copy(await toModelOutput()).data } : stored;
  } catch {
    return stored; // the handler meets the same error, and the model is not told that the tool has failed
  }
}

export function withChanges(packed: unknown, changes: StoredChanges | undefined): unknown {
  return changes ? { packed, [CHANGES]: changes } : packed;
}

export function unpack(stored: unknown): { output: unknown; modelOutput?: unknown; changes?: StoredChanges } {
  const fields = Object(stored) as Record<string, unknown>;
  if (CHANGES in fields) return { ...unpack(fields.packed), changes: fields[CHANGES] as StoredChanges };
  return FOR_MODEL in fields ? { output: fields.output, modelOutput: fields[FOR_MODEL] } : { output: stored };
}
