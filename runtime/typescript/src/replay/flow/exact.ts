/** The plugins of an exact run. They know a call by its name and its id, and watch nothing. */

import { inspect } from "node:util";
import { matchByIdentity } from "../../values/identities.js";
import { checkName } from "../../workflow/kinds.js";
import type { CallId } from "../../workflow/task.js";
import { nameWithId } from "../history/identities.js";
import { UNWATCHED } from "../host/branch-observer.js";
import { CHILD, type EntryKind, FIRST, STEP, TIMER } from "../host/entries.js";
import { type Host, ignore } from "../host/host.js";
import type { CallNaming, CallObserver, Plugins } from "./plugins.js";

/** The method of each sort of call, and its arguments between the name and the options. */
const SYNTAX = new Map([[STEP, ["step", "work"]], [CHILD, ["child", "kind, payload"]], [TIMER, ["timer", "span"]]]);

class ExactNaming implements CallNaming {
  private readonly uses = new Map<string, number>();

  constructor(private readonly host: Host) {}

  named(kind: EntryKind, name: string, id?: CallId): string {
    const entry = kind.of(nameWithId(checkName(name), id));
    const use = (this.uses.get(entry) ?? 0) + 1;
    this.uses.set(entry, use);
    if (use === 1) return entry;
    if (kind === FIRST) return `${entry}~${use}`;
    const [method, args] = SYNTAX.get(kind)!;
    throw this.host.refuse(
      `the handler calls the ${method} '${name}' twice${id === undefined ? "" : ` with the id ${inspect(id).slice(0, 120)}`},` +
        ` but each call needs a name of its own (rule 4); give each call its own id, as in task.${method}("${name}", ${args}, { id: item.id })`,
    );
  }

  load(): void {}
  store(): void {}
  noteUnnamed(): void {}
  noteSignal(): void {}
  countWait(): void {}
}

const UNOBSERVED: CallObserver = {
  beginTry: ignore,
  endTry: ignore,
  rest: ignore,
  watchPause: (pause) => pause,
  checkWait: ignore,
  noteOpenWaits: ignore,
  noteSuccess: ignore,
  noteSuspended: ignore,
  noteParked: () => undefined,
};

export const EXACT_PLUGINS: Plugins = {
  branches: UNWATCHED,
  matchParts: matchByIdentity,
  createNaming: (host) => new ExactNaming(host),
  createObserver: () => UNOBSERVED,
};
