// The keys and their space, the blocked ones, and the state, the head and the queue of one key.

import { call, hasRole, isScoped, lookUp } from './api.js';
import { badge, confirmed, el, field, figure, form, number, table, time } from './dom.js';
import { formatted } from './json.js';
import { pageLinks, prefixFilter, withQuery } from './paging.js';
import { keyAddress, keyLink, keyPath, listAddress, retry, skip, taskLink, tasksPath } from './taskapi.js';

const ADDRESS = '#/keys';
const PAGE_SIZE = 100;

const size = bytes => bytes < 1 << 20 ? `${number(bytes)} bytes` : `${number(bytes / (1 << 20))} MiB`;
const status = it => it.blocked ? badge('blocked', 'bad') : it.head ? badge('busy', 'busy') : badge('idle');

export function keys({ query, live }) {
  function open({ name }) {
    location.hash = keyAddress(name);
  }
  return [
    el('h1', 'Keys'),
    !isScoped() && live('/v1/status', ({ tasks }) => tasks?.keys && space(tasks.keys), () => ''),
    form('Show key', open, field('Key', { name: 'name', required: true, pattern: '[A-Za-z0-9._\\-]{1,100}' })),
    el('h2', 'Blocked keys'),
    live('/v1/blocked-keys', ({ count, keys: blocked }) => [
      table(blocked.map(it => ({ ...it, id: it.head })), 'No key is blocked.', {
        Key: it => keyLink(it.key),
        'Failed head': it => taskLink(it.head),
      }),
      unlisted(count - blocked.length),
    ]),
    el('h2', 'Keys with a state or a head'),
    list(query, live),
  ];
}

const space = it => el('div.grid',
  figure('States', number(it.states)),
  figure('Size of the states', size(it.stateBytes)),
  figure('Size of the blocked heads', size(it.blockedBytes)),
  figure('Part of the space for tasks', `${number(100 * it.usedShare)}%`));

function list(query, live) {
  const filter = { prefix: query.get('prefix'), largestFirst: query.get('largestFirst'), after: query.get('after') };
  const tab = (label, largestFirst) => el('a', {
    href: withQuery(ADDRESS, { prefix: filter.prefix, largestFirst }),
    'aria-current': (filter.largestFirst === 'true') === Boolean(largestFirst) && 'page',
  }, label);
  return [
    el('nav', { 'aria-label': 'Order' }, tab('by name'), tab('largest first', 'true')),
    prefixFilter('Key begins with', ADDRESS, filter),
    live(withQuery('/v1/serial-keys', { ...filter, limit: PAGE_SIZE }), page => [
      table(page.keys.map(it => ({ ...it, id: it.key })), page.after ? 'No key on this page matches.' : 'No key matches.', {
        Key: it => keyLink(it.key),
        Status: status,
        State: it => it.stateBytes > 0 && size(it.stateBytes),
        Waiting: it => it.waiting > 0 && number(it.waiting),
        'State expires': it => time(it.expires),
      }),
      page.counting && el('p.quiet', 'The states of release 0.4 are still being counted, so some may be missing.'),
      pageLinks(ADDRESS, filter, page.after),
    ], message => el('p.card.quiet', `The keys cannot be listed: ${message}`)),
  ];
}

export function key({ id, live }) {
  return el('div.task',
    el('h1', `Key ${id}`),
    live(keyPath(id), async it => [summary(it), await unblocking(it), state(it), queue(it)]),
    live(withQuery('/v1/serial-keys', { prefix: id, limit: 1 }), ({ keys: [first] }) => first?.key === id && deleting(first), () => ''),
    el('p', el('a', { href: listAddress({ idPrefix: `${id}~` }) }, 'All tasks of this key')));
}

const unlisted = count => count > 0 && el('p.quiet', `Not listed: ${number(count)} more.`);

const summary = it => el('div.grid',
  figure('Status', status(it)),
  figure('Head', it.head && taskLink(it.head)),
  figure('Waiting', number(it.waiting)),
  figure('State expires', time(it.expires)));

async function unblocking({ blocked, head }) {
  const [{ stuck, retryRefusal } = {}] = blocked && await lookUp(tasksPath([head])) || [];
  const confirmSkip = async () => confirmed(`Skip ${head}? It cannot run again afterwards.`) ? await skip(head) && '' : '';
  return el('section', { 'data-key': head }, blocked && el('div.card.alert.is-bad',
    el('p', 'The head has failed, so no later task runs. Fix the cause and run it again, or go on without it.'),
    stuck && el('p.quiet', 'A stuck head cannot be skipped. To go on without it, open the head, and terminate it.'),
    retryRefusal && el('p.quiet', `The mesh refuses a retry: ${retryRefusal}.`),
    hasRole('work') && el('div.row',
      !retryRefusal && form('Run again', async () => await retry(head) && ''),
      !stuck && form('Skip', confirmSkip))));
}

function deleting({ key: name, head, stateVersion }) {
  async function remove() {
    if (confirmed(`Delete the state of ${name}? It cannot be brought back.`)) await call('DELETE', `${keyPath(name)}/state?version=${stateVersion}`);
    return '';
  }
  return stateVersion > 0 && !head && hasRole('admin') && el('section', { 'data-key': stateVersion }, form('Delete the state', remove));
}

function state({ state: text, stateBase64 }) {
  const shown = text ?? stateBase64;
  return el('section',
    el('h2', stateBase64 ? 'State, in Base64' : 'State'),
    shown ? el('div.card.text', { tabindex: 0 }, stateBase64 ? el('pre', shown) : formatted(shown)) : el('p.card.quiet', 'The key has no state.'));
}

const queue = ({ next, waiting }) => el('section',
  el('h2', 'Queue'),
  table(next.map((id, i) => ({ id, place: i + 1 })), 'No task waits for the key.', {
    Place: it => number(it.place),
    Task: it => taskLink(it.id),
  }),
  unlisted(waiting - next.length));
