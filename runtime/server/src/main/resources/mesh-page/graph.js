// Draws a task with its predecessors and parent to the left, and its successors and children to the right.

import { pause } from './api.js';
import { badge, el, symbolOf, toneOf } from './dom.js';
import { describe, isOpen, list, listAddress, parentOf, stateWord, taskAddress, taskLink } from './taskapi.js';

const MAX_IN_COLUMN = 10;
const MAX_CHILDREN = 100;

/** A task names up to so many successors that still wait for it. */
const MAX_AWAITED_BY = 100;

/** The mesh has no index of the other successors, so they are looked for among so many later tasks. */
const MAX_LATER = 200;
const PAUSE_MILLIS = 2000;
const REFRESH_MILLIS = 10_000;

const BOX = { width: 176, height: 44, gapX: 44, gapY: 10, chars: 22 };

/**
 * Reads the relatives of a task for as long as `element` is on the page: when the task has moved on, and now and then
 * while a relative is open. Returns the function that takes each new state of the task.
 */
export function followRelatives(element, onFound) {
  const stateOf = it => [it.status, it.why, it.steps?.length, it.awaitedBy].join();
  const settled = new Map();
  let task;
  let dueAt;
  async function follow() {
    while (element.isConnected) {
      if (!document.hidden && Date.now() >= dueAt) {
        dueAt = Infinity;
        const found = await relativesOf(task, settled).catch(failure => ({ problem: failure.message }));
        if (found.problem || found.columns.flat().some(it => it.id !== task.id && isOpen(it))) {
          dueAt = Math.min(dueAt, Date.now() + REFRESH_MILLIS);
        }
        onFound(found);
      }
      await pause(PAUSE_MILLIS);
    }
  }
  return next => {
    const before = task;
    task = next;
    if (!before || stateOf(before) !== stateOf(next)) dueAt = 0;
    if (!before) follow();
  };
}

/** Reads two generations on each side. `settled` remembers the tasks that cannot change any more. */
async function relativesOf(task, settled) {
  async function read(id) {
    const [first] = settled.has(id) ? [settled.get(id)] : await list({ idPrefix: id, limit: 1 });
    if (first?.id !== id) return { id, status: 'not kept', isGone: true };
    if (!mayRun(first)) settled.set(id, first);
    return first;
  }
  const seen = new Set([task.id]);
  let isCut = false;
  function column(candidates) {
    const fresh = [...new Map(candidates.map(it => [it.id, it])).values()].filter(it => !seen.has(it.id));
    isCut ||= fresh.length > MAX_IN_COLUMN;
    return fresh.slice(0, MAX_IN_COLUMN).filter(it => seen.add(it.id));
  }
  const before = (tasks, others = []) =>
    Promise.all(column([...others, ...tasks.flatMap(it => it.after ?? []).map(id => ({ id }))]).map(it => read(it.id)));
  const [derived, later, parent] = await Promise.all([
    list({ idPrefix: `${task.id}:`, limit: MAX_CHILDREN }),
    list({ since: task.submitted, limit: MAX_LATER }),
    parentOf(task.id) && read(parentOf(task.id)),
  ]);
  const mayLackSuccessors = later.length === MAX_LATER;
  const ofGroup = mayLackSuccessors && task.group ? await list({ group: task.group, since: task.submitted, limit: MAX_LATER }) : [];
  const known = new Map([...derived, ...later, ...ofGroup].map(it => [it.id, it]));
  const withWaiters = it => mayLackSuccessors && it !== task && mayRun(it) ? describe(it.id) : it;
  async function behind(tasks) {
    const waiting = (await Promise.all(tasks.map(withWaiters))).flatMap(it => it.awaitedBy ?? []).map(id => ({ id }));
    const found = [...known.values()].filter(it => tasks.some(earlier => linkOf(earlier, it)));
    return Promise.all(column([...found, ...waiting]).map(it => known.get(it.id) ?? read(it.id)));
  }
  const left = await before([task], parent && !parent.isGone ? [parent] : []);
  const right = await behind([task]);
  const columns = [await before(left), left, [task], right, await behind(right)].filter(it => it.length > 0);
  const children = derived.filter(it => parentOf(it.id) === task.id);
  return { columns, children, isCut: isCut || derived.length === MAX_CHILDREN, mayLackSuccessors };
}

const mayRun = task => isOpen(task) || task.status === 'failed';
const linkOf = (from, to) => to.after?.includes(from.id) ? 'waits' : parentOf(to.id) === from.id && 'started';

export function graph(task, { problem, columns, children, isCut, mayLackSuccessors }) {
  if (problem) return [el('h2', 'Related tasks'), el('p.card', badge(problem, 'bad'))];
  const later = `the next ${MAX_LATER} tasks${task.group ? ' of the mesh and of its group' : ''}`;
  const isDrawn = columns.length > 1;
  const all = (title, ids = []) => isCut && ids.length > 0 && el('p.small', title, ids.map(id => [' ', taskLink(id)]));
  return (isDrawn || mayLackSuccessors && !isOpen(task)) && [
    el('h2', 'Related tasks'),
    isDrawn && el('div.card.relatives', drawing(task, columns)),
    el('p.quiet.small',
      isDrawn ? 'A task waits for those to its left. A dashed line leads to a child.' : 'None was found.',
      mayLackSuccessors && ` Successors that no longer wait were looked for only among ${later}.`,
      isCut && ' Not all related tasks are drawn.',
      children.length > 0 && [' ', el('a', { href: listAddress({ idPrefix: `${task.id}:` }) }, 'List all children')]),
    all('All predecessors:', task.after),
    all(`${task.awaitedBy?.length === MAX_AWAITED_BY ? `The first ${MAX_AWAITED_BY}` : 'All'} waiting successors:`, task.awaitedBy),
  ];
}

function drawing(task, columns) {
  const [stepX, stepY] = [BOX.width + BOX.gapX, BOX.height + BOX.gapY];
  const rows = Math.max(...columns.map(it => it.length));
  const nodes = columns.flatMap((tasks, column) => tasks.map((it, row) =>
    ({ ...it.id === task.id ? task : it, x: 4 + column * stepX, y: 4 + (row + (rows - tasks.length) / 2) * stepY })));
  const edges = nodes.flatMap(from => nodes.filter(to => to.x > from.x && linkOf(from, to)).map(to => edge(from, to)));
  const size = { width: 8 + columns.length * stepX - BOX.gapX, height: 8 + rows * stepY - BOX.gapY };
  return el('svg', { ...size, role: 'group', 'aria-label': 'Related tasks' }, edges, nodes.map(it => node(it, task)));
}

function edge(from, to) {
  const [x, y, endY] = [from.x + BOX.width, from.y + BOX.height / 2, to.y + BOX.height / 2];
  const bend = to.x - BOX.gapX / 2;
  return el(`path.${linkOf(from, to)}`, { d: `M${x} ${y}C${bend} ${y} ${bend} ${endY} ${to.x} ${endY}` });
}

function node(relative, task) {
  const { id, kind, x, y, isGone } = relative;
  const status = stateWord(relative);
  const short = text => text.length > BOX.chars ? `${text.slice(0, 8)}…${text.slice(9 - BOX.chars)}` : text;
  const state = [`${symbolOf(status)} ${status}`, kind].filter(Boolean).join(' · ');
  const shape = el(`g.${toneOf(status)}${id === task.id ? '.self' : ''}`,
    el('title', `${id}, ${state}`),
    el('rect', { x, y, width: BOX.width, height: BOX.height, rx: 6 }),
    el('text.id', { x: x + 8, y: y + 18 }, short(id)),
    el('text', { x: x + 8, y: y + 35 }, state.length > BOX.chars + 2 ? `${state.slice(0, BOX.chars + 1)}…` : state));
  if (isGone || id === task.id) return shape;
  const link = document.createElementNS(shape.namespaceURI, 'a');
  link.setAttribute('href', taskAddress(id));
  link.append(shape);
  return link;
}
