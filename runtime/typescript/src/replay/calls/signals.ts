/** The calls that take a signal or a request, and the reply to a request. */

import { MAX_VALUE_BYTES } from "../../values/data.js";
import { type Duration, millis } from "../../values/durations.js";
import type { Schema } from "../../values/schema.js";
import { TimedOut } from "../../workflow/errors.js";
import { checkName, checkOptions, type Signal, signalOf } from "../../workflow/kinds.js";
import type { Request } from "../../workflow/task.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { FirstWait } from "../flow/waits.js";
import { NextSignal } from "../history/sources.js";
import { startUnnamedTimer } from "./timers.js";

export interface Within {
  readonly timeout: Duration;
}

export function takeSignal<T>(door: Door, signal: Signal<T> | string, options?: Within): Promise<T> {
  return take(door, () => nextSignal(door, signalOf(signal)), options);
}

export function takeRequest<T, R>(door: Door, signal: Signal<T, R> | string, options?: Within): Promise<Request<T, R>> {
  return take(door, () => {
    const declared = signalOf(signal);
    const next = nextSignal(door, declared);
    next.wrap = (value) => ({ value, reply: (it: R) => reply(door, next.entry, it, declared.reply) });
    return next;
  }, options);
}

function nextSignal(door: Door, signal: Signal): NextSignal {
  door.flow.names.countWait();
  const next = new NextSignal(checkName(signal.name), signal.value, door.flow.signalsTaken);
  door.flow.history.noteAsked(next.entry);
  return next;
}

function take<T>(door: Door, create: () => NextSignal, options: Within | undefined): Promise<T> {
  const { flow } = door;
  if (options === undefined) return door.start(create);
  return door.promise(() => {
    flow.host.branches.noteStart();
    const next = create();
    if (next.schema) flow.host.run.noteSchema?.(next.name, next.schema);
    checkOptions(`the wait for '${next.signal}'`, options, ["timeout"]);
    const call = flow.nextName(`first:${next.signal}:`);
    const timer = startUnnamedTimer(flow, `timer:${next.signal}:`, millis(options.timeout));
    return door.turns.wait(new FirstWait(flow, call, [next, timer])).then((winner) => {
      if (winner === 1) throw new TimedOut(`the signal '${next.signal}' has not come in time`);
      return door.promise(() => door.get<T>(next));
    });
  });
}

function reply(door: Door, signal: string, value: unknown, schema: Schema<unknown> | undefined): Promise<void> {
  return door.promise(() => {
    const { history, values } = door.flow;
    const { turns } = door;
    if (!beginReply(door.flow, signal)) return turns.chore(() => undefined);
    const data = values.write(`the reply to '${signal}'`, value, schema, { admitsMisfit: true, maxBytes: MAX_VALUE_BYTES });
    history.store(`reply:${signal}`, data);
    return turns.chore(() => history.flush());
  });
}

/** Returns whether a reply is new, so that the caller has to store it. */
function beginReply(flow: Flow, signal: string): boolean {
  const entry = `reply:${signal}`;
  flow.host.requireNotes(`the handler replies to '${signal}'`);
  if (flow.replies.has(entry)) throw flow.host.refuse(`the handler replies to '${signal}' twice; reply once to each request`);
  if (flow.host.rules.settles) flow.cancels.checkMayStart();
  flow.cancels.replay(entry);
  flow.history.meet(entry);
  const isNew = !flow.history.has(entry);
  if (isNew) {
    flow.beginNew(entry);
    flow.history.addState(); // the caller may read it right after the reply
  }
  flow.replies.add(entry);
  return isNew;
}
