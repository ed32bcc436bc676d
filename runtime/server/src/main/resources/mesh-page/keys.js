// The blocked keys, and the state, the head and the queue of one key.

import { badge, el, field, figure, form, number, table, time } from './dom.js';
import { keyAddress, keyLink, listAddress, retry, skip, taskLink } from './taskapi.js';

export function keys({ live }) {
  function open({ name }) {
    location.hash = keyAddress(name);
  }
  return [
    el('h1', 'Keys'),
    form('Show key', open, field('Key', { name: 'name', required: true, pattern: '[A-Za-z0-9._\\-]{1,100}' })),
    el('h2', 'Blocked keys'),
    live('/v1/blocked-keys', ({ count, keys: blocked }) => [
      table(blocked.map(it => ({ ...it, id: it.head })), 'No key is blocked.', {
        Key: it => keyLink(it.key),
        'Failed head': it => taskLink(it.head),
      }),
      unlisted(count - blocked.length),
    ]),
  ];
}

export function key({ id, live }) {
  return el('div.task',
    el('h1', `Key ${id}`),
    live(`/v1/serial-keys/${encodeURIComponent(id)}`, it => [summary(it), unblocking(it), state(it), queue(it)]),
    el('p', el('a', { href: listAddress({ idPrefix: `${id}~` }) }, 'All tasks of this key')));
}

const unlisted = count => count > 0 && el('p.quiet', `Not listed: ${number(count)} more.`);

const summary = it => el('div.grid',
  figure('Status', it.blocked ? badge('blocked', 'bad') : it.head ? badge('busy', 'busy') : badge('idle')),
  figure('Head', it.head && taskLink(it.head)),
  figure('Waiting', number(it.waiting)),
  figure('State expires', time(it.expires)));

function unblocking({ blocked, head }) {
  const confirmSkip = async () => confirm(`Skip ${head}? It cannot run again afterwards.`) ? await skip(head) && '' : '';
  return el('section', { 'data-key': head }, blocked && el('div.card.alert.is-bad',
    el('p', 'The head has failed, so no later task runs. Fix the cause and run it again, or go on without it.'),
    el('div.row', form('Run again', async () => await retry(head) && ''), form('Skip', confirmSkip))));
}

function state({ state: text, stateBase64 }) {
  const shown = text ?? stateBase64;
  return el('section',
    el('h2', stateBase64 ? 'State, in Base64' : 'State'),
    shown ? el('div.card.text', { tabindex: 0 }, el('pre', shown)) : el('p.card.quiet', 'The key has no state.'));
}

const queue = ({ next, waiting }) => el('section',
  el('h2', 'Queue'),
  table(next.map((id, i) => ({ id, place: i + 1 })), 'No task waits for the key.', {
    Place: it => number(it.place),
    Task: it => taskLink(it.id),
  }),
  unlisted(waiting - next.length));
