// The shared memory: its namespaces, and the entries of one. Reads are stale, so they need no majority.

import { ago, el, lines, number, preview, table } from './dom.js';
import { withoutNotes } from './json.js';
import { pageLinks, prefixFilter, withQuery } from './paging.js';

const ADDRESS = '#/memory';
const PAGE_SIZE = 50;
const MIB = 1024 * 1024;

export function memory({ query, live }) {
  const filter = { prefix: query.get('prefix'), after: query.get('after') };
  const namespace = query.get('namespace');
  return namespace ? entries(namespace, filter, live) : namespaces(filter, live);
}

const namespaces = (filter, live) => [
  el('h1', 'Memory'),
  el('p.quiet', 'The namespaces of the shared memory. Those that begin with “mesh” belong to the mesh itself.'),
  prefixFilter('Name begins with', ADDRESS, filter),
  live(withQuery('/v1/memory', { ...filter, consistency: 'stale' }), page => [
    page.namespaces.length === 0
      ? el('p.card.quiet', filter.prefix || filter.after ? 'No namespace matches.' : 'The memory is empty. “mesh kv put” writes a value.')
      : el('ul.card.names', [...page.namespaces].sort().map(namespace =>
        el('li', el('a', { href: withQuery(ADDRESS, { namespace }) }, namespace)))),
    page.after && el('p.quiet', 'Longer names are on later pages.'),
    pageLinks(ADDRESS, filter, page.after),
  ]),
];

function entries(namespace, filter, live) {
  const path = `/v1/memory/${encodeURIComponent(namespace)}`;
  return [
    el('h1', `Namespace ${namespace}`),
    prefixFilter('Key begins with', ADDRESS, { namespace, ...filter }),
    live(withQuery(path, { ...filter, limit: PAGE_SIZE, consistency: 'stale' }), page => [
      table(page.entries.map(it => ({ ...it, name: it.key })), 'No entry matches.', {
        Key: it => it.key,
        Value: value,
        Version: it => String(it.version),
        Ends: it => lines([it.expires && ago(it.expires), it.session && 'with its session'].filter(Boolean)),
      }),
      pageLinks(ADDRESS, { namespace, ...filter }, page.after),
    ]),
    live(`${path}?usage=true`, it => el('p.quiet',
      `Raft group ${it.group} keeps this namespace, among others. It holds ${number(it.keys)} of `
      + `${number(it.maxKeys)} keys, and ${number(it.bytes / MIB)} of ${number(it.maxBytes / MIB)} MiB.`)),
  ];
}

const value = ({ value: text, valueBase64 }) =>
  [preview('pre', withoutNotes(text ?? valueBase64)), text === undefined && el('div.quiet.small', 'in Base64')];
