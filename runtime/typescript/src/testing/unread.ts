/** Checks the stored values that a handler has not come to in the replay of an export. */

import { Buffer } from "node:buffer";
import { AFTER, ASIDE, CHECKPOINTS, CHILD, FAILED, isAnyOf, KEY_STATE, partOf, RUN, SIGNAL, signalEntry, STEP } from "../replay/host/entries.js";
import { readCheckpoints } from "../replay/host/entry-values.js";
import { bytesOf, type Data, referenceIn } from "../values/data.js";
import { decode } from "../values/encoding.js";
import { messageOf } from "../values/errors.js";
import type { Schema } from "../values/schema.js";

/** Stands for the payload among the names of entries. */
export const PAYLOAD = "";
const FOR_HANDLER = [STEP, SIGNAL, CHILD, RUN, AFTER, KEY_STATE];

/** The reason why a task would stop, or why the replay cannot know that. */
export interface Finding {
  readonly stops: boolean;
  readonly why: string;
}

/** The schemas that one run has named, and the entries that it has read. */
export class UnreadValues {
  /** All signals of a name share the schema of the first one's entry. */
  readonly schemas = new Map<string, Schema<unknown>>();
  readonly read = new Set<string>();

  constructor(private readonly large: ReadonlyMap<string, Uint8Array>) {}

  /** Returns the first value that does not fit its schema, or else the first one without a schema. */
  async check(entries: ReadonlyMap<string, Data>): Promise<Finding | undefined> {
    let unknown: Finding | undefined;
    for (const [name, value] of entries) {
      if (!isAnyOf(name, ...FOR_HANDLER) || this.read.has(name) || name.startsWith("mesh.") || entries.has(FAILED.of(name)) || entries.has(ASIDE.of(name))) continue;
      const isSignal = SIGNAL.has(name);
      const schema = this.schemas.get(isSignal ? signalEntry(partOf(name), 1) : name);
      try {
        if (schema) await decode(`the value of '${name}'`, this.large.get(referenceIn(value) ?? "") ?? value, schema);
      } catch (error) {
        return { stops: true, why: messageOf(error) };
      }
      if (!schema && (isSignal || !["", "null"].includes(textOf(value)))) {
        unknown ??= { stops: false, why: `the handler has not read ${placeOf(name)} yet, and has named no schema for it` };
      }
    }
    return unknown ?? openCheckpoint(entries);
  }
}

function textOf(data: Data): string {
  return Buffer.from(bytesOf(data)).toString();
}

function placeOf(name: string): string {
  return name === PAYLOAD ? "its payload" : name === KEY_STATE.entry ? "the state of its key" : `'${name}'`;
}

/** Only the work of a step names the schema of its checkpoint. */
function openCheckpoint(entries: ReadonlyMap<string, Data>): Finding | undefined {
  const steps = [...readCheckpoints(textOf(entries.get(CHECKPOINTS.entry) ?? "")).keys()];
  const open = steps.find((it) => !entries.has(it) && !entries.has(FAILED.of(it)));
  return open === undefined ? undefined : { stops: false, why: `only the work of step '${open}' can read its checkpoint` };
}
