/**
 * FROZEN: the guesses of release 0.5 about what a handler means, and its endings. Programs and stored tasks depend on their results.
 * Add no guess, and change one only where it harms a correct program. Other folders import only this file.
 *
 * | Guess | Interface | Files |
 * |---|---|---|
 * | which call of a name this is | `CallNaming` | names.ts, fingerprint.ts |
 * | the order of branches, and the losers of races | `BranchObserver` | branches.ts, points.ts |
 * | a signal is swallowed, a branch is forgotten, or an ended run holds a permit | `CallObserver` | suspicions.ts, leftovers.ts |
 * | whose unknown fields these are | `PartMatcher` | merger.ts, doubts.ts |
 *
 * cleanups.ts and older-tasks.ts implement `Endings`. They get mends of wrong results, and no new feature or warning.
 */

import type { CallNaming, CallObserver, Plugins } from "../replay/flow/plugins.js";
import type { History } from "../replay/history/history.js";
import type { Warnings } from "../replay/history/warnings.js";
import type { Host } from "../replay/host/host.js";
import type { PartMatcher } from "../values/part-matcher.js";
import type { Kind } from "../workflow/kinds.js";
import { Branches, hasHooks } from "./branches.js";
import { Merger } from "./merger.js";
import { Names } from "./names.js";
import { Suspicions } from "./suspicions.js";

export { Cleanups } from "./cleanups.js";
export { OlderTasks } from "./older-tasks.js";

export const matchByResemblance: PartMatcher = (root, ids, { value, trace, schema }) => new Merger(root, ids).merge(value, trace, schema);

/** The guesses about one run. */
export class Guesses implements Plugins {
  readonly branches = new Branches();
  readonly matchParts = matchByResemblance;

  createNaming(host: Host, history: History): CallNaming {
    return new Names(host, history, this.branches, host.mode.hasExactKind);
  }

  createObserver(host: Host, history: History, warnings: Warnings, kind: Kind): CallObserver {
    if (!hasHooks()) {
      warnings.log(
        `${process.versions["bun"] ? "Bun" : "this runtime"} has no promise hooks, so the worker notices neither swapped calls nor swallowed signals` +
          ` in those tasks of '${kind.name}' that are not exact; give the kind { exact: true } and test it, or run these tasks in Node`,
      );
    }
    return new Suspicions(host, history, warnings, kind, this.branches);
  }
}
