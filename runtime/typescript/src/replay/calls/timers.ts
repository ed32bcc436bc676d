/** The calls that start a timer. */

import { type Duration, millis } from "../../values/durations.js";
import { checkOptions } from "../../workflow/kinds.js";
import type { CallOptions, Pending } from "../../workflow/task.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { Source } from "../history/sources.js";
import { unsent } from "../history/unsent-requests.js";
import { SLEEP, START, TAKEN, TIMER } from "../host/entries.js";
import { idOf } from "./undos.js";

export function sleep(door: Door, span: Duration): Pending<void> {
  return door.start(() => startUnnamedTimer(door.flow, door.flow.unnamed(SLEEP.prefix), millis(span)));
}

export function timer(door: Door, name: string, span: Duration, options?: CallOptions): Pending<void> {
  return door.start(() => {
    const { host, names } = door.flow;
    if (host.mode.hasExactKind && options !== undefined) checkOptions(`timer '${name}'`, options, ["id"]);
    names.countWait();
    return startTimer(door.flow, names.named(TIMER, name, idOf(door.flow, options?.id)), millis(span));
  });
}

export function startUnnamedTimer(flow: Flow, name: string, timerMillis: number): Source {
  flow.names.countWait();
  const isAfterNewSignal = [...flow.marks.keys()].some((it) => TAKEN.has(it));
  const isLate = flow.history.isLateTimer(name, isAfterNewSignal);
  return Object.assign(startTimer(flow, name, timerMillis), { isLate });
}

function startTimer(flow: Flow, name: string, timerMillis: number): Source {
  if (flow.isNew(name)) flow.history.add(unsent(START.of(name), { name, timerMillis }));
  return new Source(name);
}
