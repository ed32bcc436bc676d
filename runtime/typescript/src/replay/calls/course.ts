/** The calls that steer the course of a task: past a cancel, past a deploy, or into a fresh start. */

import { type Data, field } from "../../values/data.js";
import { InvalidValue } from "../../values/errors.js";
import type { Soon } from "../../values/soon.js";
import { Cancelled } from "../../workflow/errors.js";
import { checkName } from "../../workflow/kinds.js";
import { STOPPED } from "../flow/cancellation.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { untilRejectionsAreKnown } from "../flow/turns.js";
import { RETIRED } from "../history/history.js";
import { ignore } from "../host/host.js";
import type { End } from "../host/run.js";
import { scopes } from "../host/scope.js";
import { refuseInListener, refuseInUndo, requireExact } from "./refusals.js";

export function uncancellable<T>(door: Door, block: () => T | PromiseLike<T>): Promise<T> {
  return door.promise(() => {
    const { cancels, history, host, mismatch } = door.flow;
    // Other code may succeed, so nothing is compensated.
    if (mismatch && history.isReplayed) throw host.wrongVersion(mismatch.message);
    if (typeof block !== "function") throw new InvalidValue("uncancellable has no function; pass () => task.step(...)");
    // The task of an exact clean-up has ended before any such block could begin.
    const isTooLate = host.rules.settles && cancels.isPending && host.run.claimed.id.startsWith(`${history.text("cancel:")}:cleanup`);
    return scopes.run({ owner: host, isShielded: !isTooLate, undo: host.scope?.undo, hearing: host.scope?.hearing }, async () => await block());
  });
}

export function version(door: Door, name: string): boolean {
  return door.call(() => decideVersion(door.flow, `version:${checkName(name)}`)) ?? false;
}

export function retireVersion(door: Door, name: string): void {
  const { flow } = door;
  door.call(() => {
    if (!flow.kind.exact) requireExact(flow, `the handler retires the version '${name}'`);
    decideVersion(flow, `version:${checkName(name)}`, flow.host.rules.settles ? RETIRED : "");
  });
}

function decideVersion(flow: Flow, mark: string, value = ""): boolean {
  const { history } = flow;
  if (!flow.versions.has(mark)) {
    flow.cancels.replay(mark);
    history.meetCall(mark);
    if (!history.has(mark) && history.isAtEnd) {
      flow.cross(mark);
      history.store(mark, value);
    }
    flow.versions.set(mark, history.has(mark));
  }
  return flow.versions.get(mark) === true;
}

export async function continueAsNew(door: Door, payload?: unknown): Promise<never> {
  const { cancels, host, kind, values } = door.flow;
  return await door.promiseAfterListener(() => {
    refuseInListener(door, "the handler continues as new");
    refuseInUndo(door.flow, "the handler continues as new");
    const encoded = values.write("the new payload", payload, kind.payload, { admitsMisfit: true });
    if (encoded instanceof Promise) encoded.catch(ignore); // the refusal has ended the run
    if (host.rules.settles) {
      cancels.isShielded = false;
      cancels.checkMayStart();
      return door.turns.leaveAlone(() => leave(door, encoded, false));
    }
    cancels.replay("continueAsNew:");
    return leave(door, encoded, cancels.isShielded);
  });
}

async function leave(door: Door, data: Soon<Data>, isShielded: boolean): Promise<never> {
  const { cancels, host, keyState, kind, mailbox } = door.flow;
  await door.turns.awaitStarted(isShielded);
  const sequel = async (): Promise<End> => {
    await keyState.finish(cancels);
    const taken = [...mailbox.taken].map(([name, count]) => mailbox.entryOf(name, count));
    return { continueAsNew: { ...field("payload", await host.upload("the new payload", data)), taken } };
  };
  return door.promise(() => {
    crossToContinue(door.flow);
    return door.turns.chore(async () => {
      await untilRejectionsAreKnown(host);
      for (const error of host.unhandled.values()) if (!(kind.exact && error instanceof Cancelled)) throw error;
      if (!kind.exact) throw host.leave(await sequel());
      if (cancels.stops > 0) throw new Cancelled(STOPPED);
      door.flow.sequel = sequel;
      throw door.flow.halt();
    });
  });
}

function crossToContinue(flow: Flow): void {
  const { cancels, history, host } = flow;
  if (host.rules.settles) {
    if (history.text("unwind:") === "return") return;
    if (history.has("cancel:")) throw cancels.refuse("continueAsNew:");
  } else if (flow.undos.length > 0 && !history.isReplayed) {
    return; // the ending meets the entries of undos
  }
  flow.beginNew("continueAsNew:");
  if (history.has("cancel:")) throw cancels.cancel();
}
