/** The calls for other tasks: children, votes, winners and predecessors. */

import { inspect } from "node:util";
import { type Data, field, sizeOf } from "../../values/data.js";
import { millis } from "../../values/durations.js";
import { InvalidValue } from "../../values/errors.js";
import type { Schema } from "../../values/schema.js";
import type { Soon } from "../../values/soon.js";
import { refusal } from "../../workflow/defects.js";
import { checkOptions, checkRange, isJob, type Kind, kindOf, type Signal } from "../../workflow/kinds.js";
import { taskFields, type TaskOptions } from "../../workflow/options.js";
import { checkPolicy } from "../../workflow/policies.js";
import type { CallOptions, ChildHandle, ExactChildOptions, Pending, Vote } from "../../workflow/task.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { OLD_WAY } from "../history/history.js";
import { ChildTask, Source } from "../history/sources.js";
import { unsent } from "../history/unsent-requests.js";
import { AFTER, ANNOUNCED, CHILD, ENDED, START } from "../host/entries.js";
import { readChildStart, writeAnnouncement } from "../host/entry-values.js";
import type { StepRequest } from "../host/run.js";
import { scopes } from "../host/scope.js";
import { cancelCall, childIdIn, signalChild } from "./handles.js";
import { requireExact } from "./refusals.js";
import { addUndo, checkUndo, idOf } from "./undos.js";

export const VOTE = "mesh.vote";
/** The built-in kind that waits for another task, and ends as that task does. */
export const WINNER_KIND = "mesh.winner";

export function startChild<P, R>(door: Door, name: string, kind: Kind<P, R> | string, payload: P, options: ExactChildOptions<R>): ChildHandle<R> {
  const child = door.start<R>(() => {
    if (typeof name !== "string") throw new InvalidValue('a child needs a name before its kind; write task.child("ship", kind, payload)');
    const its = kindOf(kind);
    const { detached = false, id: ownId, taskId, undo, ...fields } = options;
    const id = name === WINNER_KIND ? ownId : idOf(door.flow, ownId);
    const { history, host, names, values } = door.flow;
    const entry = names.named(CHILD, name, id, [its.name, payload], values.rules.isStrict);
    host.run.noteCall?.(entry, payload);
    checkPolicy(kind, (it) => host.run.warn(it));
    const rules = { admitsMisfit: true, isStrict: values.rules.isStrict || its.strict === true, projects: values.rules.projects === true || its.exact === true };
    const data = (): Soon<Data> => values.write(`the payload of child '${name}'`, payload, its.payload, rules);
    checkUndo(door.flow, entry, undo);
    if (undo && detached) throw new InvalidValue(`'${entry}' has an undo, but its parent does not wait for a detached child; remove one of these options`);
    const isNew = !history.has(START.of(entry));
    const source = new ChildTask(entry, its.result, !detached, wholeId(door.flow, entry, taskId, fields.key));
    requestChild(door.flow, source, its.name, fields, data, taskId);
    if (undo && isNew && host.mode.isExact) {
      history.store(ANNOUNCED.of(entry), writeAnnouncement({ hasUndo: true, isAtMostOnce: false, isJob: host.isAtLevel5 && isJob(its) }));
    }
    door.flow.addStarted(source, source.isOwned);
    if (undo) addUndo(door.flow, source, id, undo);
    return source;
  });
  const id = (): Promise<string> => door.promise(() => door.turns.chore(() => childId(door.flow, door.sourceOf(child))));
  const signal = (it: Signal | string, value: unknown): Promise<void> => door.promise(() => Promise.resolve(signalChild(door.flow, door.sourceOf(child), it, value)));
  const cancel = (): Promise<void> => door.promise(() => Promise.resolve(cancelCall(door.flow, door.sourceOf(child))));
  return Object.assign(child, { id, signal, cancel });
}

/** Checks the option `taskId`, and returns the id that the child's task gets from it. */
function wholeId(flow: Flow, entry: string, taskId: string | undefined, key: string | undefined): string | undefined {
  if (taskId === undefined) return undefined;
  requireExact(flow, `'${entry}' has a taskId`);
  if (typeof taskId !== "string" || !taskId) throw new InvalidValue(`the taskId of '${entry}' is ${inspect(taskId).slice(0, 120)}; give a text like "invoice-7"`);
  return key === undefined || taskId.startsWith(`${key}~`) ? taskId : `${key}~${taskId}`;
}

function requestChild(flow: Flow, child: ChildTask, kind: string, options: TaskOptions, payload: () => Soon<Data>, taskId: string | undefined): void {
  const name = child.entry;
  const fields = taskFields(options);
  if (!flow.isNew(name)) {
    const { id, check } = readChildStart(flow.history.text(START.of(name)));
    if (check === kind) return;
    throw flow.host.wrongVersion(
      `the handler asks for a task of kind '${kind}' as '${name}', but an earlier run has started` +
        ` task '${id}' there, with the kind '${check}'; ${OLD_WAY}`,
    );
  }
  if (Object.keys(fields["tags"] ?? {}).length > 0) flow.host.requireNotes(`'${name}' has tags`);
  checkHeaders(flow, name, fields);
  // The mesh has one word for each child that no cancel reaches. Only the run knows that it still waits for a shielded one.
  const detached = !child.isOwned || flow.cancels.scope.isShielded;
  const owned = detached && child.isOwned && flow.host.hasFixMark && flow.host.isAtLevel5;
  const request = (it: Data, all = fields): StepRequest => ({ name, task: { kind, ...all, ...field("payload", it) }, check: kind, detached, ...(owned && { owned }), ...(taskId && { taskId }) });
  const data = flow.host.upload(`the payload of '${name}'`, payload());
  const size = sizeOf(JSON.stringify(fields)) + (data instanceof Promise ? 0 : sizeOf(data));
  if (flow.cancels.scope.isShielded) flow.history.requests.late?.expect(name);
  const interception = kind === VOTE || kind === WINNER_KIND ? undefined : flow.interception;
  const changed = interception?.child(child, kind, options, (it) => checkHeaders(flow, name, { ...fields, tracestate: undefined, ...taskFields(it) }));
  if (!changed) return flow.history.add(unsent(START.of(name), data instanceof Promise ? data.then(request) : request(data), size));
  // The request keeps its place while the interceptors work.
  flow.history.add(scopes.run(undefined, () => unsent(START.of(name), Promise.all([data, changed]).then((it) => request(...it)), size)));
}

/** Returns the fields of a child, unless the mesh would drop its headers. */
function checkHeaders(flow: Flow, name: string, fields: Record<string, unknown>): Record<string, unknown> {
  if (flow.host.isAtLevel3 || !("taskHeaders" in fields)) return fields;
  throw refusal(`'${name}' has headers, for which all peers need release 0.5; finish the upgrade, and retry this task`);
}

async function childId(flow: Flow, child: Source): Promise<string> {
  if (!childIdIn(flow, child)) {
    await flow.history.flush();
    await flow.history.refresh();
  }
  return childIdIn(flow, child);
}

/** Checks a vote, and returns the payload of its child. */
export function votePayload(door: Door, name: string, vote: Vote, options?: CallOptions): object | undefined {
  return door.call(() => {
    const what = `vote '${name}'`;
    door.flow.host.requireNotes(`the handler asks for the ${what}`);
    checkOptions(what, vote, ["question", "voters", "needed", "within"]);
    if (door.flow.host.mode.hasExactKind && options !== undefined) checkOptions(what, options, ["id"]);
    const { question, voters, needed, within } = vote;
    if (typeof voters !== "object" || new Set(voters).size !== voters.length) {
      throw new InvalidValue(`${what} has the voters '${String(voters)}'; give an array that names each voter once`);
    }
    checkRange(`the needed approvals of ${what}`, needed, 1, voters.length);
    return { question, voters, needed, withinMillis: checkRange(`the time of ${what} in ms`, millis(within), 1, Infinity) };
  });
}

/** Checks the id of a winner, and returns the kind of the child that waits for that task. */
export function followerKind<P, R>(door: Door, kind: Kind<P, R> | string, id: string): Kind<unknown, R> | undefined {
  return door.call((): Kind<unknown, R> => {
    if (typeof id !== "string" || !id) throw new InvalidValue(`the winner '${String(id)}' is no id of a task; pass the error's supersededBy`);
    if (!door.flow.host.isAtLevel3) {
      throw new InvalidValue(`the handler waits for the winner '${id}', for which all peers need release 0.5; finish the upgrade, and retry this task`);
    }
    return { ...kindOf<unknown, R>(WINNER_KIND), result: kindOf(kind).result };
  });
}

export function resultOf<T>(door: Door, id: string, schema?: Schema<T>): Pending<T> {
  return door.start(() => {
    const { history } = door.flow;
    const entry = AFTER.of(id);
    if (!history.has(entry) && !history.has(ENDED.of(entry))) {
      throw new InvalidValue(`the handler asks for the result of task '${id}', which its task has not waited for; name it in 'after'`);
    }
    history.meet(entry);
    return new Source(entry, schema);
  });
}
