// Cancels many tasks, or runs them again: the selected rows of a list, or all tasks of its filter.

import { readPage } from './api.js';
import { byKey, cancelOrder } from './cancels.js';
import { confirmed, form, number } from './dom.js';
import { OPEN, cancel, describe, isOrderedById, listPath, parentOf, retry } from './taskapi.js';

const ACTIONS = [
  { words: what => `Cancel ${what}`, states: OPEN, change: cancel, order: cancelOrder, complete: withRestOfKeys },
  { words: what => `Run ${what} again`, states: ['failed'], change: retryUnlessHandled, order: tasks => retryOrder(needsOf(tasks)) },
];
const HANDLED = Symbol('a parent has gone on from the failure');
const MAX_TASKS = 10_000;
const PAGE = 500;
const AT_ONCE = 50;

/** The answers for a task that is gone, or whose state has changed since it was listed. */
const OUTDATED = [404, 409, 410];

/** Makes the buttons for the tasks that `selected` returns. Calls `onDone` after a change. */
export const forSelection = (selected, onDone) => ACTIONS.map(action =>
  form(action.words('selected'), async (values, report) => {
    const tasks = selected().filter(it => action.states.includes(it.status));
    if (tasks.length === 0) return `No selected task is ${nameOf(action.states)}.`;
    if (!confirmed(`${action.words(count(tasks, action.states))}?`)) return '';
    return changeAll(tasks, action, report).finally(onDone);
  }));

/** Makes the buttons for the tasks of a filter, on all pages. One click changes about `max` tasks at most. */
export const forFilter = (filter, max = MAX_TASKS) => ACTIONS.map(action => {
  const states = action.states.filter(status => !filter.status || status === filter.status);
  return states.length > 0 && form(action.words(`all ${nameOf(states)}`), async (values, report) => {
    const found = await find(filter, states, max);
    const isCut = found.length > max;
    const tasks = isCut && action.complete ? await action.complete(found.slice(0, max), filter) : found.slice(0, max);
    const rest = isCut ? ' More tasks match; press the button again for them.' : '';
    if (tasks.length === 0) return `No task of this filter is ${nameOf(states)}.`;
    if (!confirmed(`${action.words(`${count(tasks, states)} ${scopeOf(filter)}`)}?${rest}`)) return '';
    return await changeAll(tasks, action, report) + rest;
  });
});

const nameOf = states => states.length > 1 ? 'open' : states[0];
const count = (tasks, states) => `${number(tasks.length)} ${nameOf(states)} ${tasks.length === 1 ? 'task' : 'tasks'}`;

const scopeOf = ({ kind, group, tag, idPrefix, since, until, withoutChildren }) => ([
  kind && `of the kind ${kind}`,
  group && `of the group ${group}`,
  tag?.length > 0 && `with ${tag.join(' and ')}`,
  idPrefix && `whose ids start with ${idPrefix}`,
  (since || until) && 'of the chosen time',
].filter(Boolean).join(' ') || 'of the whole mesh') + (withoutChildren ? ', not counting children' : '');

/** Reads the first tasks of a filter, and stops when it has more than one click may change. */
async function find(filter, states, max) {
  const found = new Map();
  const since = isOrderedById(filter) ? null : filter.since ?? new Date(0).toISOString(); // orders the list by time
  for (const status of states) {
    for (let after, hasMore = true; hasMore && found.size <= max;) {
      const { page, next } = await readPage(listPath({ ...filter, status, since, after, withState: null, limit: PAGE }));
      page.forEach(it => found.set(it.id, it));
      hasMore = Boolean(next); // even an empty page may have a successor
      after = next;
    }
  }
  return [...found.values()];
}

/** Adds the other waiting tasks that the filter has of the same keys. They would otherwise run before the next click. */
async function withRestOfKeys(tasks, filter) {
  const all = new Map(tasks.map(it => [it.id, it]));
  for (const key of (filter.status || 'queued') === 'queued' ? byKey(tasks).keys() : []) {
    const idPrefix = filter.idPrefix?.startsWith(`${key}~`) ? filter.idPrefix : `${key}~`;
    (await find({ ...filter, idPrefix }, ['queued'], Infinity)).forEach(it => all.set(it.id, it));
  }
  return [...all.values()];
}

/** Leaves out a child whose parent has gone on from its failure, and the descendants of such a child. */
async function retryUnlessHandled(id) {
  for (let next = id; parentOf(next) && !/:(cleanup(\.\d+)?|notify)$/.test(next); next = parentOf(next)) {
    const task = await describe(next).catch(failure => OUTDATED.includes(failure.status) ? {} : Promise.reject(failure));
    if (task.status === 'failed' && task.steps?.some(it => it.name === 'handled:')) return HANDLED;
  }
  return retry(id);
}

async function changeAll(tasks, { change, order }, report) {
  let changed = 0;
  let handled = 0;
  const conflicts = [];
  const progress = () => `${number(changed)} of ${number(tasks.length)}`;
  for (const ids of batches(await order(tasks))) {
    const outcomes = await Promise.allSettled(ids.map(change));
    changed += outcomes.filter(it => it.value === true).length;
    handled += outcomes.filter(it => it.value === HANDLED).length;
    conflicts.push(...outcomes.filter(it => it.reason?.status === 409));
    const refusal = outcomes.find(it => it.reason && !OUTDATED.includes(it.reason.status));
    if (refusal) throw new Error(`Stopped after ${progress()}: ${refusal.reason.message}`);
    report(`${progress()}…`);
  }
  const leftOut = handled > 0 ? ` Left out: ${number(handled)} whose failure a parent has handled.` : '';
  const refused = conflicts.length > 0 ? ` Refused: ${number(conflicts.length)}, such as: ${conflicts[0].reason.message}.` : '';
  const hasOthers = changed + handled + conflicts.length < tasks.length;
  return `Done: ${progress()}.${leftOut}${refused}${hasOthers ? ' The others had changed in the meantime.' : ''}`;
}

/** Maps the id of each task to the tasks that it needs, if it has failed: its predecessors and its children. */
function needsOf(tasks) {
  const needs = new Map(tasks.map(it => [it.id, it.status === 'failed' ? [...it.after ?? []] : []]));
  for (const { id, after = [] } of tasks.filter(it => it.status === 'failed')) {
    if (!after.includes(parentOf(id))) needs.get(parentOf(id))?.push(id);
  }
  return needs;
}

/** Cuts each list of ids into batches. */
function* batches(lists) {
  for (const ids of lists) {
    for (let i = 0; i < ids.length; i += AT_ONCE) yield ids.slice(i, i + AT_ONCE);
  }
}

/** Yields lists of ids. A task comes after the tasks that it needs, or it would fail again. */
function* retryOrder(needs) {
  const left = new Set(needs.keys());
  while (left.size > 0) {
    const free = [...left].filter(id => !needs.get(id).some(it => left.has(it)));
    const next = free.length > 0 ? free : [...left];
    next.forEach(id => left.delete(id));
    yield next;
  }
}
