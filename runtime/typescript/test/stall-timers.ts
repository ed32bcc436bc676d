import type { TestContext } from "node:test";
import { stallTimers } from "../src/release05/leftovers.js";
import { until } from "./peer.js";

/** Holds back the timers that watch for stalls. Returns a function that fires them until a condition is true. */
export function holdStallTimers(t: TestContext): (condition: () => boolean) => Promise<void> {
  const actions = new Set<() => void>();
  t.mock.method(stallTimers, "repeat", (action: () => void) => {
    actions.add(action);
    return () => actions.delete(action);
  });
  return (condition) => until(() => condition() || [...actions].forEach((it) => it()));
}
