/** Registers and runs the undos of steps and children. See "Undos" in docs/internals/histories.md. */

import { InvalidValue } from "../../values/errors.js";
import { describe, WrongVersion } from "../../workflow/errors.js";
import type { CallId, Undone } from "../../workflow/task.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { OLD_WAY } from "../history/history.js";
import { ChildTask, type Source, Step, type Undo } from "../history/sources.js";
import { scopes } from "../host/scope.js";
import { childIdIn } from "./handles.js";
import { refuseInListener, refuseInUndo } from "./refusals.js";

/** Returns the id of a call. Inside an undo, that of the undone call is the default. */
export function idOf({ host }: Flow, id: CallId | undefined): CallId | undefined {
  return id === undefined ? host.scope?.undo?.id : id;
}

function checkMayUndo(flow: Flow, what: string): void {
  if (!flow.kind.exact) throw new InvalidValue(`${what}, but the kind '${flow.kind.name}' is not exact; declare it with { exact: true }`);
  refuseInUndo(flow, what);
}

/** Checks the undo of a call against its kind and its announcement. */
export function checkUndo(flow: Flow, entry: string, undo: unknown): void {
  if (undo !== undefined) {
    checkMayUndo(flow, `'${entry}' has an undo`);
    if (typeof undo !== "function") throw new InvalidValue(`the undo of '${entry}' is no function; pass (was) => task.step(...)`);
  } else if (flow.history.text(`announced:${entry}`).includes(" undo")) {
    throw flow.host.wrongVersion(`'${entry}' has no undo, but an earlier run has begun it with one; ${OLD_WAY}`);
  }
}

/** Returns whether a call may have had an effect. A task with the rules of 0.5 announces nothing, so each of its steps may. */
export function hasEffect({ history, host }: Flow, source: Source): boolean {
  if (history.has(source.entry)) return true;
  const hasFailed = history.has(source.failedEntry) && !history.has(`stop:${source.entry}`); // a stopped step may never have begun
  return source instanceof Step && (!host.rules.settles || history.has(`announced:${source.entry}`) || hasFailed);
}

/** Runs undos one by one, as code of the handler. The promise stays pending if one of them fails. */
export async function runUndos(door: Door, undos: readonly Undo[]): Promise<void> {
  const { flow } = door;
  const positionOf = ({ source: { entry } }: Undo): number =>
    ["announced:", "", "failed:"].map((it) => flow.history.position(it + entry)).find((it) => it >= 0) ?? -1;
  const due = undos.filter((it) => hasEffect(flow, it.source));
  if (flow.host.rules.settles) due.sort((a, b) => positionOf(a) - positionOf(b));
  for (const undo of due.reverse()) await scopes.run({ owner: flow.host, isShielded: true, undo }, runUndo, door, undo);
}

async function runUndo(door: Door, undo: Undo): Promise<void> {
  const { flow, turns } = door;
  const { entry } = undo.source;
  try {
    await undo.run(await door.promise(() => turns.chore(() => undoneOf(flow, undo.source))));
    await door.promise(() => turns.getAll(() => flow.notGot().filter((it) => it.undoing === undo), true));
  } catch (cause) {
    await door.promise(() => {
      if (cause instanceof WrongVersion) throw flow.host.wrongVersion(cause.message);
      const failed = flow.failedSources.get(cause);
      const first = failed instanceof ChildTask ? `its '${failed.entry}' and then ` : "";
      throw flow.stick(`the undo of '${entry}' has failed (${describe(cause)}); remove the cause and retry ${first}this task, or terminate it`, cause);
    });
  }
  if (flow.host.rules.settles) await door.promise(() => Promise.resolve(meetOrStore(flow, `undone:${entry}`)));
}

async function undoneOf(flow: Flow, source: Source): Promise<Undone<unknown>> {
  const hasResult = flow.history.has(source.entry);
  return {
    hasResult,
    result: hasResult ? await flow.resultOf(source) : undefined,
    get key() {
      return source instanceof Step ? flow.steps.tries.keyOf(source.name) : childIdIn(flow, source);
    },
  };
}

function meetOrStore(flow: Flow, entry: string): void {
  flow.history.meetCall(entry);
  if (flow.history.has(entry)) return;
  flow.cross(entry);
  flow.history.store(entry);
}

/** The calls of `unwind` in one run. A call joins the one that is under way, so that neither stops the branch of the other. */
export class Unwinds {
  private current: Promise<void> | undefined;

  constructor(private readonly door: Door) {}

  unwind(): Promise<void> {
    const { door } = this;
    return door.promiseAfterListener(() => {
      const { history, host, mismatch } = door.flow;
      checkMayUndo(door.flow, "the handler calls unwind");
      refuseInListener(door, "the handler calls unwind");
      if (mismatch && history.isReplayed) throw host.wrongVersion(mismatch.message);
      return (this.current ??= this.lead());
    });
  }

  private async lead(): Promise<void> {
    const { flow: { cancels }, turns } = this.door;
    cancels.stops++;
    try {
      await runUndos(this.door, await turns.chore(() => this.settle(), true));
    } finally {
      cancels.stops--;
      this.current = undefined;
    }
  }

  private async settle(): Promise<Undo[]> {
    const { flow, turns } = this.door;
    if (flow.host.rules.settles) meetOrStore(flow, flow.nextName("unwind:"));
    await turns.settling.stopAll();
    return flow.undos.splice(0);
  }
}
