/** The calls that take a signal or a request, and the answers to a request. */

import { inspect } from "node:util";
import { type Data, MAX_VALUE_BYTES } from "../../values/data.js";
import { type Duration, millis } from "../../values/durations.js";
import { InvalidValue } from "../../values/errors.js";
import type { Soon } from "../../values/soon.js";
import { TimedOut } from "../../workflow/errors.js";
import { checkName, checkOptions, type Signal, signalOf } from "../../workflow/kinds.js";
import type { ExactRequest } from "../../workflow/task.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { FirstWait } from "../flow/waits.js";
import { NextSignal } from "../history/sources.js";
import { type EntryKind, FIRST, REJECTED, REPLY, TIMER } from "../host/entries.js";
import { requireExact } from "./refusals.js";
import { startUnnamedTimer } from "./timers.js";

export interface Within {
  readonly timeout: Duration;
}

export function takeSignal<T>(door: Door, signal: Signal<T> | string, options?: Within): Promise<T> {
  return take(door, () => nextSignal(door, signalOf(signal)), options);
}

export function takeRequest<T, R>(door: Door, signal: Signal<T, R> | string, options?: Within): Promise<ExactRequest<T, R>> {
  return take(door, () => nextRequest(door, signalOf(signal)), options);
}

export function nextRequest(door: Door, signal: Signal): NextSignal {
  const { mailbox, values } = door.flow;
  const next = nextSignal(door, signal);
  const encoded = (reply: unknown): Soon<Data> => values.write(`the reply to '${next.entry}'`, reply, signal.reply, { admitsMisfit: true, maxBytes: MAX_VALUE_BYTES });
  next.wrap = (value): ExactRequest<unknown, unknown> => ({
    value,
    headers: mailbox.headersOf(next.signal, next.number),
    reply: (it) => door.promise(() => answer(door, REPLY, next.entry, () => encoded(it))),
    reject: (reason) => door.promise(() => reject(door, next.entry, reason)),
  });
  return next;
}

function nextSignal(door: Door, signal: Signal): NextSignal {
  return new NextSignal(checkName(signal.name), signal.value, door.flow.mailbox);
}

function take<T>(door: Door, create: () => NextSignal, options: Within | undefined): Promise<T> {
  const { flow } = door;
  const ask = (): NextSignal => {
    const next = create();
    flow.names.countWait();
    flow.history.noteAsked(next.entry);
    return next;
  };
  if (options === undefined) return door.start(ask);
  return door.promise(() => {
    flow.host.branches.noteStart();
    const next = ask();
    if (next.schema) flow.host.run.noteSchema?.(next.name, next.schema);
    checkOptions(`the wait for '${next.signal}'`, options, ["timeout"]);
    const call = flow.nextName(FIRST.of(`${next.signal}:`));
    const timer = startUnnamedTimer(flow, flow.unnamed(TIMER.of(`${next.signal}:`)), millis(options.timeout));
    return door.turns.wait(new FirstWait(flow, call, [next, timer])).then((winner) => {
      if (winner === 0) return door.promise(() => door.get<T>(next));
      const error = new TimedOut(`the signal '${next.signal}' has not come in time`);
      flow.timeouts.set(error, timer.entry);
      throw error;
    });
  });
}

function reject(door: Door, signal: string, reason: string): Promise<void> {
  requireExact(door.flow, `the handler rejects '${signal}'`);
  if (typeof reason !== "string" || !reason) throw new InvalidValue(`the handler rejects '${signal}' with ${inspect(reason).slice(0, 120)}; give the reason as a text`);
  return answer(door, REJECTED, signal, () => reason.replace(/\p{Surrogate}/gu, "?"));
}

function answer({ flow, turns }: Door, kind: EntryKind, signal: string, data: () => Soon<Data>): Promise<void> {
  // A listener has acted on its request, so no cancel keeps the answer back.
  const isShielded = turns.listeners.isInside && flow.host.isAtLevel5;
  if (!beginAnswer(flow, kind.of(signal), signal, isShielded)) return turns.chore(() => undefined);
  flow.history.store(kind.of(signal), data());
  return turns.chore(() => flow.history.flush());
}

/** Returns whether an answer is new, so that the caller has to store it. */
function beginAnswer(flow: Flow, entry: string, signal: string, isShielded: boolean): boolean {
  flow.host.requireNotes(`the handler replies to '${signal}'`);
  if (flow.replies.has(signal)) throw flow.host.refuse(`the handler replies to '${signal}' twice; reply once to each request`);
  const wasLeftOut = !flow.history.has(entry) && !flow.history.isReplayed; // below level 5, by the sticky cancel
  if (flow.host.mode.isExact && (!isShielded || wasLeftOut)) flow.cancels.checkMayStart();
  flow.cancels.replay(entry);
  flow.history.meet(entry);
  const isNew = !flow.history.has(entry);
  if (isNew) {
    if (isShielded) flow.cross(entry);
    else flow.beginNew(entry);
    flow.history.addState(); // the caller may read it right after the reply
  }
  flow.replies.add(signal);
  return isNew;
}
