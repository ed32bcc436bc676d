// The locks, their holders and their queues.

import { el, firstLines, number, table, time } from './dom.js';
import { pageLinks, prefixFilter } from './paging.js';

const ADDRESS = '#/locks';
const PAGE_SIZE = 100;

export function locks({ query, live }) {
  const filter = { prefix: query.get('prefix') ?? '', after: query.get('after') ?? '' };
  return [
    el('h1', 'Locks'),
    prefixFilter('Name begins with', ADDRESS, filter),
    live('/v1/locks', all => page(all.filter(({ name }) => name.startsWith(filter.prefix) && name > filter.after), filter)),
  ];
}

const page = (found, filter) => [
  table(found.slice(0, PAGE_SIZE), filter.prefix || filter.after ? 'No lock matches.' : 'Nobody holds or waits for a lock.', {
    Lock: it => [it.name, it.permits && ` (${it.permits} permits)`],
    Holders: it => [firstLines(it.holders.map(holder => claim(holder, `, token ${holder.token}`))), rest(it.moreHolders)],
    Waiting: it => [firstLines(it.waiting.map((waiter, i) => [`${i + 1}. `, claim(waiter)])), rest(it.moreWaiting)],
  }),
  pageLinks(ADDRESS, filter, found.length > PAGE_SIZE && found[PAGE_SIZE - 1].name),
];

const rest = count => count && el('div.quiet', `and ${number(count)} that are not listed`);

const claim = ({ owner, mode, since }, token) => [
  owner ? el('bdi', owner) : el('em', 'no name'),
  el('span.quiet', mode === 'shared' && ' (shared)', ' since ', time(since), token),
];
