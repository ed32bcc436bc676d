/** The calls that steer the course of a task: past a cancel, or into a fresh start. */

import { type Data, field } from "../../values/data.js";
import { InvalidValue } from "../../values/errors.js";
import type { Soon } from "../../values/soon.js";
import { Cancelled } from "../../workflow/errors.js";
import { STOPPED } from "../flow/cancellation.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { untilRejectionsAreKnown } from "../flow/turns.js";
import { ignore } from "../host/host.js";
import type { End } from "../host/run.js";
import { innerScope, runIn } from "../host/scope.js";
import { refuseInListener, refuseInUndo } from "./refusals.js";

export function uncancellable<T>(door: Door, block: () => T | PromiseLike<T>): Promise<T> {
  return door.promise(() => {
    const { cancels, history, host, mismatch } = door.flow;
    // Other code may succeed, so nothing is compensated.
    if (mismatch && history.isReplayed) throw host.wrongVersion(mismatch.message);
    if (typeof block !== "function") throw new InvalidValue("uncancellable has no function; pass () => task.step(...)");
    return runIn(innerScope(cancels.scope, cancels.canShield), async () => await block());
  });
}

export async function continueAsNew(door: Door, payload?: unknown): Promise<never> {
  const { endings, kind, values } = door.flow;
  return await door.promiseAfterListener(() => {
    refuseInListener(door, "the handler continues as new");
    refuseInUndo(door.flow, "the handler continues as new");
    const encoded = values.write("the new payload", payload, kind.payload, { admitsMisfit: true });
    if (encoded instanceof Promise) encoded.catch(ignore); // the refusal has ended the run
    return endings.continueAsNew(encoded);
  });
}

/** Returns the end of a run that continues as new. */
export async function sequelOf({ endings, host, mailbox }: Flow, payload: Soon<Data>): Promise<End> {
  await endings.finishKeyState();
  const taken = [...mailbox.taken].map(([name, count]) => mailbox.entryOf(name, count));
  return { continueAsNew: { ...field("payload", await host.upload("the new payload", payload)), taken } };
}

/** Halts the handler, so that the task continues as new after the undos of its losers. */
export async function haltForSequel(flow: Flow, payload: Soon<Data>): Promise<never> {
  await untilRejectionsAreKnown(flow.host);
  for (const error of flow.host.unhandled.values()) if (!(error instanceof Cancelled)) throw error;
  if (flow.cancels.stops > 0) throw new Cancelled(STOPPED);
  flow.sequel = () => sequelOf(flow, payload);
  throw flow.halt();
}
