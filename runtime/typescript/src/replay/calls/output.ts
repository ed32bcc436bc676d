/** The calls that show something to the readers of a task. */

import { encode } from "../../values/encoding.js";
import { InvalidValue } from "../../values/errors.js";
import { refusal } from "../../workflow/defects.js";
import { checkName } from "../../workflow/kinds.js";
import type { Door } from "../flow/pending.js";
import { RunEnded } from "../host/host.js";
import { runIn } from "../host/scope.js";
import { requireExact } from "./refusals.js";

const MAX_STATE_BYTES = 32 * 1024;

export function publish(door: Door, state: unknown): void {
  door.call(() => {
    if (state === undefined) throw new InvalidValue("the published state is undefined; publish null for none");
    // The peers show this state as JSON of their own, without tags. No handler reads it, so a lost type fails no task.
    const rules = { ...door.flow.values.rules, isStrict: false, keepsTypes: false, admitsTimesAsText: true, maxBytes: MAX_STATE_BYTES };
    door.flow.history.state = encode("the published state", state, undefined, rules);
  });
}

export function tag(door: Door, name: string, value: string): void {
  door.call(() => {
    door.flow.host.requireNotes(`the handler sets the tag '${checkName(name)}'`);
    if (typeof value !== "string" || !/^\P{Surrogate}{1,200}$/u.test(value)) {
      throw new InvalidValue(`the tag '${name}' has the value '${String(value).slice(0, 220)}'; give it a text of 1 to 200 characters`);
    }
    door.flow.history.tags.set(name, value);
  });
}

export function untag(door: Door, name: string): void {
  door.call(() => {
    requireExact(door.flow, `the handler removes the tag '${checkName(name)}'`);
    door.flow.history.tags.set(name, "");
  });
}

export function emit(door: Door, chunk: string | Uint8Array): Promise<void> {
  const { chunks, host } = door.flow;
  if (host.scope?.step) return host.scope.step.emit(chunk);
  if (!host.isOver && door.turns.isOutOfTurn) {
    const why = "a callback emits while the handler waits, and its step is unknown; use the 'emit' that the step's work gets";
    host.refuse(why);
    return rejection(door, refusal(why));
  }
  host.branches.addCall();
  const room = chunks.emit("", chunk);
  if (!host.isOver) return door.turns.chore(() => room);
  return host.scope ? door.park() : rejection(door, new RunEnded("a callback emits after the end of its run; let this error leave the callback"));
}

/** Rejects the call of a callback, which may hold up a queue that all tasks share. A dropped rejection belongs to this run. */
function rejection(door: Door, reason: Error): Promise<never> {
  return runIn(door.flow.host.main, () => Promise.reject(reason));
}
