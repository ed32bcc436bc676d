/** The calls that open a listener, and that wait for a condition. */

import { AsyncResource } from "node:async_hooks";
import { millis } from "../../values/durations.js";
import { InvalidValue } from "../../values/errors.js";
import { checkOptions, type Signal, signalOf } from "../../workflow/kinds.js";
import type { ExactRequest, Listening, SignalListener } from "../../workflow/task.js";
import type { Listener } from "../flow/listeners.js";
import type { Door } from "../flow/pending.js";
import { UntilWait } from "../flow/waits.js";
import { TIMER, UNTIL } from "../host/entries.js";
import { refuseInListener, refuseInUndo, requireExact } from "./refusals.js";
import { nextRequest, type Within } from "./signals.js";
import { startUnnamedTimer } from "./timers.js";

export function listen<T, R>(door: Door, signal: Signal<T, R> | string, onSignal: SignalListener<T, R>): Listening {
  const { open } = door.turns.listeners;
  const listener = door.call(() => openListener(door, signalOf(signal), onSignal));
  return { close: () => void door.call(() => listener && open.get(listener.next.signal) === listener && open.delete(listener.next.signal)) };
}

function openListener<T, R>(door: Door, signal: Signal<T, R>, onSignal: SignalListener<T, R>): Listener {
  const { flow, turns } = door;
  const what = `the handler listens to '${signal.name}'`;
  requireExact(flow, what);
  refuseInUndo(flow, what);
  if (typeof onSignal !== "function") throw new InvalidValue(`${what} without a function; pass (value, request) => ...`);
  if (turns.listeners.open.has(signal.name)) throw new InvalidValue(`${what} twice; close the first listener before you open another`);
  const call = async (request: ExactRequest<T, R>): Promise<unknown> => await onSignal(request.value, request);
  const listener: Listener = {
    next: nextRequest(door, signal),
    follow: () => nextRequest(door, signal),
    isShielded: flow.cancels.scope.isShielded,
    carried: new AsyncResource("mesh.listener"),
    call: (request) => call(request as ExactRequest<T, R>),
  };
  if (turns.hasRival(listener.next)) throw new InvalidValue(`${what} while it waits for that signal; let the listener set a variable, and wait with task.until`);
  if (signal.value) flow.host.run.noteSchema?.(listener.next.name, signal.value);
  turns.listeners.open.set(signal.name, listener);
  return listener;
}

export async function until(door: Door, condition: () => unknown, options: Partial<Within> = {}): Promise<boolean> {
  const { flow, turns } = door;
  const plan = door.call(() => {
    const what = "the handler calls until";
    requireExact(flow, what);
    refuseInUndo(flow, what);
    refuseInListener(door, what);
    if (typeof condition !== "function") throw new InvalidValue(`${what} without a function; pass () => isPaid, not its value`);
    checkOptions("until", options, ["timeout"]);
    return { call: flow.nextName(UNTIL.prefix), timeoutMillis: options.timeout === undefined ? undefined : millis(options.timeout) };
  });
  if (!plan) return door.park();
  const holds = (): boolean => {
    const answer = condition();
    if (!(answer instanceof Object && "then" in answer)) return Boolean(answer);
    flow.host.refuse("the condition of until returns a promise; let it only read variables of the handler");
    return false;
  };
  if (holds()) return true;
  return door.promise(() => {
    const { call, timeoutMillis } = plan;
    const timers = timeoutMillis === undefined ? [] : [startUnnamedTimer(flow, TIMER.of(`mesh.${call}`), timeoutMillis)];
    const wait = new UntilWait(flow, call, timers, AsyncResource.bind(holds));
    // The wait for a Pending opens one microtask after its `await`. This one does, too, so that branches keep their order.
    return Promise.resolve().then(() => door.promise(() => turns.wait(wait)));
  });
}
