/** Registers, drops and runs the undos of steps and children. See "Undos" in docs/internals/histories.md. */

import { AsyncResource } from "node:async_hooks";
import { InvalidValue } from "../../values/errors.js";
import { describe, WrongVersion } from "../../workflow/errors.js";
import type { CallId, Undone } from "../../workflow/task.js";
import type { Unwinding } from "../flow/endings.js";
import type { Flow } from "../flow/flow.js";
import { type Door, Started } from "../flow/pending.js";
import { OLD_WAY } from "../history/history.js";
import { type Source, Step, type Undo } from "../history/sources.js";
import { ANNOUNCED, STANDS } from "../host/entries.js";
import { readAnnouncement } from "../host/entry-values.js";
import { runIn, undoScope } from "../host/scope.js";
import { childIdIn } from "./handles.js";
import { refuseInListener, refuseInUndo } from "./refusals.js";
import { remedyAfter } from "./undo-advice.js";

/** Leaves room for the remedy in the error of a task. */
const MAX_CAUSE = 1200;

/** Returns the id of a call. Inside an undo, that of the undone call is the default. */
export function idOf({ host }: Flow, id: CallId | undefined): CallId | undefined {
  return id === undefined ? host.scope?.id : id;
}

function checkMayUndo(flow: Flow, what: string): Unwinding {
  const unwinding = flow.endings.requireUndos(what);
  refuseInUndo(flow, what);
  return unwinding;
}

/** Checks the undo of a call against its kind and its announcement. */
export function checkUndo(flow: Flow, entry: string, undo: unknown): void {
  if (undo !== undefined) {
    checkMayUndo(flow, `'${entry}' has an undo`);
    if (typeof undo !== "function") throw new InvalidValue(`the undo of '${entry}' is no function; pass (was) => task.step(...)`);
  } else if (readAnnouncement(flow.history.text(ANNOUNCED.of(entry))).hasUndo) {
    throw flow.host.wrongVersion(`'${entry}' has no undo, but an earlier run has begun it with one; ${OLD_WAY}`);
  }
}

/** Opens an undo, unless an earlier run has dropped it. */
export function addUndo({ history, host, undos }: Flow, source: Source, id: CallId | undefined, run: Undo["run"]): void {
  source.stands = history.has(STANDS.of(source.entry));
  if (!source.stands) undos.set(source, { source, id, run, carried: host.scope && new AsyncResource("mesh.undo") });
}

/** @param given the arguments of the call, because an undefined handle must not drop all undos */
export function dropUndos(door: Door, given: readonly unknown[]): void {
  door.call(() => {
    const { undos } = door.flow;
    const unwinding = checkMayUndo(door.flow, "the handler calls dropUndos");
    if (given.length === 0) return unwinding.drop([...undos.keys()]);
    const [handle] = given;
    // Only steps and children have `cancel`, also those that the task's cancel has kept from starting.
    if (given.length > 1 || !(handle instanceof Started && handle.door === door && "cancel" in handle)) {
      throw new InvalidValue("dropUndos has got something other than one step or child of this run; pass the result of task.step or task.child without await, or nothing");
    }
    unwinding.drop(handle.source instanceof Error || !undos.has(handle.source) ? [] : [handle.source]);
  });
}

/** Returns whether an undo runs even if the task completes: its call has failed, or has lost. */
export function isOfLoser({ source }: Undo): boolean {
  return !source.hasGivenResult && (source.isSeen || !source.isWanted);
}

/** Runs an undo as code of the handler. The promise stays pending if the undo fails. */
export function runUndo(door: Door, undo: Undo, onUndone?: (entry: string) => void): Promise<void> {
  return runIn(undoScope(door.flow.host, undo), () => callUndo(door, undo, onUndone));
}

async function callUndo(door: Door, undo: Undo, onUndone?: (entry: string) => void): Promise<void> {
  const { flow, turns } = door;
  const { entry } = undo.source;
  const calls: Source[] = [];
  flow.undoing = { undo, calls };
  try {
    await undo.run(await door.promise(() => turns.chore(() => undoneOf(flow, undo.source))));
    await door.promise(() => turns.getAll(() => flow.notGot(calls), flow.cancels.scope));
  } catch (cause) {
    await door.promise(() => {
      if (cause instanceof WrongVersion) throw flow.host.wrongVersion(cause.message);
      flow.undoing = { undo, calls, failure: { error: cause } };
      throw flow.stick(`the undo of '${entry}' has failed (${describe(cause).slice(0, MAX_CAUSE)}); ${remedyAfter(flow, calls, cause)}`, cause);
    });
  }
  if (onUndone) await door.promise(() => Promise.resolve(onUndone(entry)));
  flow.undoing = undefined;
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

/** The calls of `unwind` in one run. A call joins the one that is under way, so that neither stops the branch of the other. */
export class Unwinds {
  private current: Promise<void> | undefined;
  /** How many failures the handler had got at the latest call. */
  private failures = 0;

  constructor(private readonly door: Door) {}

  unwind(): Promise<void> {
    const { door } = this;
    return door.promiseAfterListener(() => {
      const { history, host, mismatch } = door.flow;
      const unwinding = checkMayUndo(door.flow, "the handler calls unwind");
      refuseInListener(door, "the handler calls unwind");
      if (mismatch && history.isReplayed) throw host.wrongVersion(mismatch.message);
      this.failures = door.flow.failedSources.size;
      door.flow.besideUnwind = [];
      return (this.current ??= this.lead(unwinding));
    });
  }

  private async lead(unwinding: Unwinding): Promise<void> {
    const { flow: { cancels }, turns } = this.door;
    cancels.stops++;
    try {
      await unwinding.undo(await turns.chore(() => this.settle(unwinding), true));
    } finally {
      cancels.stops--;
      this.current = undefined;
    }
  }

  private async settle(unwinding: Unwinding): Promise<Undo[]> {
    const { flow } = this.door;
    flow.besideUnwind = [...flow.failedSources.values()].slice(this.failures).map((it) => it.entry);
    await unwinding.stopWork();
    const undos = [...flow.undos.values()];
    flow.undos.clear();
    return undos;
  }
}
