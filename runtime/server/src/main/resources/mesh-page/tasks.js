// The list of tasks, and the page of one task.

import { call } from './api.js';
import { badge, el, field, form, table, time } from './dom.js';

const OPEN = ['queued', 'awarded', 'running'];
const STATES = [...OPEN, 'completed', 'failed', 'cancelled', 'expired'];
const PAGE = 50;
const ID = '[A-Za-z0-9._:\\-]+';

const search = filter => new URLSearchParams(Object.entries(filter).filter(([, value]) => value));
const listPath = filter => `/v1/tasks?${search({ limit: PAGE, ...filter })}`;
const taskPath = id => `/v1/tasks/${encodeURIComponent(id)}`;
const address = filter => `#/tasks?${search(filter)}`;
const cancel = async id => (await call('DELETE', taskPath(id))).status === 'cancelled';
const retry = async id => OPEN.includes((await call('POST', `${taskPath(id)}/retry`)).status);

export function tasks({ query, live }) {
  const filter = { status: query.get('status'), group: query.get('group') };
  const tab = status =>
    el('a', { href: address({ ...filter, status }), 'aria-current': status === filter.status }, status ?? 'all');
  return [
    el('h1', 'Tasks'),
    el('nav', { 'aria-label': 'States' }, [null, ...STATES].map(tab)),
    el('div.row.spread',
      form('Filter', ({ group }) => location.assign(address({ ...filter, group })),
        field('Group', { name: 'group', value: filter.group, pattern: ID })),
      form('Open', open, field('Task id', { name: 'id', required: true, pattern: ID })),
      bulk('Cancel', filter, OPEN, cancel),
      bulk('Re-run', filter, ['failed'], retry)),
    live(listPath({ ...filter, after: query.get('after') }), (page, more) => [
      list(page),
      more && el('p', el('a', { href: address({ ...filter, after: page.at(-1).id }) }, 'Next page')),
    ]),
    el('h2', 'Submit a task'),
    form('Submit', async values => open(await call('POST', '/v1/tasks', values)),
      field('Kind', { name: 'kind', value: 'echo', required: true }),
      field('Payload', { name: 'payload' })),
  ];
}

const open = ({ id }) => location.assign(`#/tasks/${id}`);

const list = page => table(page, 'No task matches.', {
  Task: it => el('a', { href: `#/tasks/${it.id}` }, it.id),
  Status: it => badge(it.status),
  Kind: it => it.kind,
  Peer: it => it.peer,
  Note: it => (it.why ?? it.progress ?? it.error)?.slice(0, 200),
});

/** Makes a button that changes the tasks of the filter, on all pages. Only tasks in `states` can be changed. */
function bulk(verb, filter, states, change) {
  const chosen = states.filter(status => !filter.status || status === filter.status);
  const scope = `${chosen.join(', ')} tasks of ${filter.group ? `the group ${filter.group}` : 'the whole mesh'}`;
  async function changeAll(values, report) {
    const found = await tasksOf(filter, chosen);
    if (!confirm(`${verb} ${found.size} ${scope}?`)) return '';
    let changed = 0;
    for (const ids of batches(found)) {
      const outcomes = await Promise.allSettled(ids.map(change));
      changed += outcomes.filter(it => it.value).length;
      const refusal = outcomes.find(it => it.reason && ![404, 410].includes(it.reason.status));
      if (refusal) throw new Error(`Stopped after ${changed} of ${found.size}: ${refusal.reason.message}`);
      report(`${changed} so far…`);
    }
    return `Done: ${changed} of ${found.size}`;
  }
  return chosen.length > 0 && form(`${verb} all ${chosen.length > 1 ? 'open' : chosen[0]}`, changeAll);
}

/** Yields the ids in batches. A task comes after the tasks that it needs, or it would fail again. */
function* batches(needs) {
  const left = new Set(needs.keys());
  while (left.size > 0) {
    const free = [...left].filter(id => !needs.get(id).some(it => left.has(it)));
    const next = free.length > 0 ? free : [...left];
    next.forEach(id => left.delete(id));
    for (let i = 0; i < next.length; i += PAGE) yield next.slice(i, i + PAGE);
  }
}

/** Maps the id of each task to the tasks that it needs, if it has failed: its predecessors and its children. */
async function tasksOf(filter, states) {
  const needs = new Map();
  for (const status of states) {
    const pageAfter = last => call('GET', listPath({ ...filter, status, limit: 500, after: last?.id }));
    for (let page = await pageAfter(); page.length > 0; page = await pageAfter(page.at(-1))) {
      page.forEach(it => needs.set(it.id, status === 'failed' && it.after || []));
    }
  }
  for (const [id, earlier] of states.includes('failed') ? needs : []) {
    const parent = /^(.+):\d+$/.exec(id)?.[1];
    if (!earlier.includes(parent)) needs.get(parent)?.push(id);
  }
  return needs;
}

export function task({ id: encoded, live }) {
  const id = encoded.replace(/%3A/gi, ':');
  return [
    el('h1', `Task ${id}`),
    live(taskPath(id), it => [
      summary(it),
      OPEN.includes(it.status) && form('Cancel', async () => confirm(`Cancel ${id}?`) && await cancel(id) && ''),
      it.status === 'failed' && form('Re-run', async () => await retry(id) && ''),
      block('Payload', it.payloadDropped ? '(no longer kept)' : it.payload),
      block('Payload, in Base64', it.payloadBase64),
      block('Result', it.result),
      block('Result, in Base64', it.resultBase64),
      block(it.status === 'failed' ? 'Error' : 'Error of an earlier attempt', it.error),
      el('h2', 'Timeline'),
      timeline(it),
    ]),
    live(`${taskPath(id)}/handler`, ({ output, stack }) => [
      block('Output so far', output),
      block('Stack of the running handler', stack.join('\n')),
    ], () => ''),
  ];
}

const block = (title, text) => text && [el('h2', title), el('pre.card', text)];

const summary = it => el('div.card',
  el('p.large', badge(it.status)),
  it.why && el('p', el('strong', 'Why it waits: '), it.why),
  it.progress && el('p', el('strong', 'Progress: '), it.progress),
  el('p.quiet', `Kind ${it.kind}`, it.peer && ` · attempt ${it.attempt} at ${it.peer} · token ${it.token}`));

function timeline({ history, steps = [] }) {
  // Among equal times, a step comes after the start of its attempt and before the end.
  const rank = it => it.name ? 1 : it.note === 'submitted' || ['awarded', 'running'].includes(it.status) ? 0 : 2;
  const events = [...history, ...steps].sort((a, b) => Date.parse(a.time) - Date.parse(b.time) || rank(a) - rank(b));
  return el('ol.timeline', events.map(it => el('li',
    it.name ? badge(`step ${it.name}`, 'good') : badge(it.status),
    it.attempt > 0 && `${it.status === 'queued' ? ' after' : ','} attempt ${it.attempt}`,
    it.peer && ` at ${it.peer}`,
    el('div.quiet.small', time(it.time), ` · +${(Date.parse(it.time) - Date.parse(events[0].time)) / 1000} s`),
    el('pre', it.note ?? it.preview))));
}
