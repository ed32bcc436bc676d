/** The calls that wait for several outcomes. */

import { checkName, checkRange } from "../../workflow/kinds.js";
import type { Pending } from "../../workflow/task.js";
import type { Door } from "../flow/pending.js";
import { AllWait, FirstWait, MAX_AWAITED } from "../flow/waits.js";
import { Step } from "../history/sources.js";
import { ALL, FIRST } from "../host/entries.js";

export function awaitAll<const T extends readonly Pending<unknown>[]>(door: Door, pending: T): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  const { flow } = door;
  return door.promise(() => {
    const sources = Array.from(pending, (it) => door.sourceOf(it));
    const wait = new AllWait(flow, flow.nextName(ALL.prefix), sources, async () => {
      const results = [];
      for (const source of sources) results.push(await flow.resultOf(source));
      return results as { -readonly [K in keyof T]: Awaited<T[K]> };
    });
    if (wait.isBarred()) flow.cancels.checkMayStart();
    for (const source of sources) {
      door.turns.checkNoRival(source);
      if (!flow.host.mode.setsAside) flow.take(source);
      if (source instanceof Step) flow.steps.want(source);
    }
    return door.turns.wait(wait);
  });
}

export async function awaitFirst(door: Door, name: string, pending: object): Promise<unknown> {
  const winner = await door.promise(() => {
    checkName(name);
    const sources = Object.values(pending).map((it) => door.sourceOf(it));
    checkRange(`the number of outcomes at '${name}'`, sources.length, 1, MAX_AWAITED);
    return door.turns.wait(new FirstWait(door.flow, door.flow.names.named(FIRST, name), sources));
  });
  return Array.isArray(pending) ? winner : Object.keys(pending)[winner];
}
