// Keeps the timeline of a task up to date. spans.js finds its spans, loops.js folds them, and bars.js draws them.

import { call, pause } from './api.js';
import { chart } from './bars.js';
import { EXACT } from './calls.js';
import { badge, el, fill } from './dom.js';
import { foldLoops } from './loops.js';
import { spansOf } from './spans.js';
import { entriesOf, isOpen, taskAddress, taskPath } from './taskapi.js';
import { largeBytesOf } from './values.js';

const PAUSE_MILLIS = 1000;

/** The pause after reading a long history is so many times as long as that read. */
const PAUSE_FACTOR = 5;

/**
 * Draws the timeline until `signal` aborts. Returns the function that takes the `task` (if there is one), its `children`
 * and the ids of the `peers`, whenever one of them changes.
 */
export function followTimeline(element, signal) {
  let latest = {};
  let read;
  let isFollowing = false;
  const replyTo = replyReader(() => read.task, draw, signal);

  function draw() {
    if (latest.task && read && (!read.rows || read.children !== latest.children)) {
      const spans = spansOf(read.task, read.entries, latest.children ?? []);
      Object.assign(read, { children: latest.children, spans, rows: foldLoops(spans) });
    }
    fill(element, latest.task && read && timeline(read, latest.peers, replyTo));
  }
  async function follow() {
    isFollowing = true;
    while (!signal.aborted && latest.task && (read?.task !== latest.task || isOpen(latest.task) || read.mayMend)) {
      const began = performance.now();
      if (!document.hidden) {
        // The start of a step does not change the task, so the history of a running task is read again in any case.
        if (read?.task !== latest.task || read.mayMend || latest.task.status === 'running') read = await historyOf(latest.task);
        draw();
      }
      await pause(Math.max(PAUSE_MILLIS, PAUSE_FACTOR * (performance.now() - began)));
    }
    isFollowing = false;
  }
  return next => {
    latest = next;
    draw();
    if (!isFollowing) follow();
  };
}

/** Falls back on the previews in the task, which have the latest entries and the beginnings of their values. */
async function historyOf(task) {
  try {
    return { task, entries: task.attempt > 0 || task.steps?.length > 0 ? await entriesOf(task.id) : [] };
  } catch (failure) {
    // These entries lack the lengths of their steps, so they must not pass for an exact history.
    const entries = (task.steps ?? []).filter(it => it.name !== EXACT).map(({ name, time, peer, preview = '' }) =>
      ({ name, at: time, peer, text: preview, largeBytes: largeBytesOf(preview) }));
    return { task, entries, problem: failure.message, mayMend: !(failure.status < 500) };
  }
}

/** Returns the function that gives the reply to a request. It reads each reply once, one at a time, and then calls `onRead`. */
function replyReader(taskOf, onRead, signal) {
  const replies = new Map();
  let queue = Promise.resolve();
  let waiting = 0;
  return ({ name, id }) => {
    if (id === undefined) return { problem: 'not kept, because the signal had no id' };
    const path = `${taskPath(taskOf().id)}/signals/${encodeURIComponent(name)}/reply?id=${encodeURIComponent(id)}`;
    if (!replies.has(path)) {
      replies.set(path, { problem: '…' });
      waiting++;
      queue = queue.then(() => call('GET', path, undefined, signal)).then(
        ({ reply, replyBase64 }) => ({ entry: { text: reply, base64: replyBase64 } }),
        ({ status, message }) => ({ problem: status === 409 || status === 410 ? 'no longer kept' : `cannot be read: ${message}` }),
      ).then(found => {
        replies.set(path, found);
        if (--waiting === 0) onRead();
      });
    }
    return replies.get(path);
  };
}

function timeline({ task, spans, rows, problem }, peers, replyTo) {
  const end = Math.max(spans.at(-1)?.from ?? 0, task.ended ? Date.parse(task.ended) : Date.now());
  return [
    el('h2', 'Timeline'),
    el('p.quiet', el('a', { href: `${taskAddress(task.id)}?view=history` }, 'Full history and repairs')),
    el('div.card.timeline',
      spans.length > 0 && chart(rows, { id: task.id, isOpen: isOpen(task), end, peers, replyTo }),
      spans.some(it => it.isDerived) && el('p.quiet.small.legend',
        '≈ and a pale bar mark a derived start. The mesh stores when a step or a wait for a signal ends, so its bar begins at the ',
        'event before it. That includes any wait for a worker, and work that ran beside other work may have begun earlier.'),
      problem && el('p.small', badge(`Entries may be missing, and values may be cut: ${problem}`, 'warn'))),
  ];
}
