// The locks, their holders and their queues.

import { el, lines, table, time } from './dom.js';

export const locks = ({ live }) => [
  el('h1', 'Locks'),
  live('/v1/locks', all => table(all, 'Nobody holds or waits for a lock.', {
    Lock: it => [it.name, it.permits && ` (${it.permits} permits)`],
    Holders: it => [lines(it.holders.map(holder => [claim(holder), `, token ${holder.token}`])), rest(it.moreHolders)],
    Waiting: it => [lines(it.waiting.map((waiter, i) => [`${i + 1}. `, claim(waiter)])), rest(it.moreWaiting)],
  })),
];

const rest = count => count && el('div.quiet', `and ${count} more`);
const claim = ({ owner, mode, since }) => [owner, mode === 'shared' && ' (shared)', ' since ', time(since)];
