// The list of tasks. Its filter and its page are in the address.

import { call, exactJson, hasRole, team } from './api.js';
import { forFilter, forSelection } from './bulk.js';
import { ago, badge, el, field, fill, form, number, preview, table, time } from './dom.js';
import { headline } from './output.js';
import {
  ID_PATTERN, OPEN, between, isOfAnyOwner, isOrderedById, listAddress, listPath, stateWord, tagLinks, taskAddress, taskLink, withTag,
} from './taskapi.js';

export { task } from './task.js';

const ENDS = ['completed', 'failed', 'cancelled', 'expired'];
const FILTERS = ['status', 'kind', 'group', 'idPrefix', 'since', 'until', 'withState', 'withoutChildren'];
const SWITCHES = ['withState', 'withoutChildren'];
const PAGE = 50;
const CUT_SHORT = 'The search has stopped after many hidden children. It goes on with the next page.';

export function tasks({ query, live }) {
  const filter = Object.fromEntries(FILTERS.map(name => [name, query.get(name) || null]));
  SWITCHES.forEach(name => filter[name] = filter[name] === 'false' ? null : filter[name]);
  filter.tag = query.getAll('tag');
  const after = query.get('after');
  if (query.get('stuck') === 'true') return stuckTasks(after, live);
  const rows = selectableRows(filter, after);
  return [
    el('h1', 'Tasks'),
    tabs(filter, live),
    filters(filter),
    tagsAndSwitches(filter),
    hasRole('work') && el('div.row.actions', rows.actions, forFilter(filter)),
    rows.element,
    live(listPath({ ...filter, newestFirst: !isOrderedById(filter), after, limit: PAGE }), rows.update),
    hasRole('work') && submitForm(),
  ];
}

const submitForm = () => [
  el('h2', 'Submit a task'),
  form('Submit', async values => location.assign(taskAddress((await call('POST', '/v1/tasks', values)).id)),
    field('Kind', { name: 'kind', value: 'echo', required: true }),
    field('Payload', { name: 'payload' })),
];

function stuckTasks(after, live) {
  const rows = selectableRows({ stuck: true }, after);
  return [
    el('h1', 'Stuck tasks'),
    hasRole('work') && el('div.row.actions', rows.actions),
    rows.element,
    live(listPath({ stuck: true, after, limit: PAGE }), rows.update),
  ];
}

/** Makes a tab for each state. The mesh has counts for a kind or for a group, and for no other filter. */
function tabs(filter, live) {
  const { kind, group, tag, idPrefix, since, until, withoutChildren } = filter;
  const element = el('nav.tabs', { 'aria-label': 'States' });
  function show(counts = {}) {
    fill(element, [null, ...OPEN, ...ENDS].map(status => el('span',
      el('a', { href: listAddress({ ...filter, status }), 'aria-current': status === filter.status }, status ?? 'all'),
      ' ',
      el('span.count', number(counts[status ?? 'all'])))),
    counts.open > 0 && el('span.quiet', `${number(counts.open)} open`));
  }
  const showWithSum = counts => show({
    ...counts,
    running: counts.running && counts.running - counts.awarded, // the mesh counts the awarded tasks in both
    all: ['open', 'queued', 'running', ...ENDS].reduce((sum, state) => sum + (counts[state] ?? 0), 0),
  });
  show();
  if (tag.length > 0 || idPrefix || since || until || withoutChildren || kind && group) return element;
  if (team() && !group && !isOfAnyOwner(filter)) return element; // the mesh does not count a team's ids
  return [element, el('div', { hidden: true }, group
    ? live(`/v1/groups/${encodeURIComponent(group)}`, showWithSum, () => show())
    : live('/v1/counts', it => showWithSum(kind ? it.kinds.find(one => one.kind === kind) ?? {} : it.all), () => show()))];
}

function filters(filter) {
  const name = (label, key) => field(label, { name: key, value: filter[key], pattern: ID_PATTERN });
  const moment = (label, key) => field(label, { name: key, value: filter[key], placeholder: '2h, or a date' });
  const apply = ({ ofKind, group, tag, idPrefix, since, until }) => location.assign(
    listAddress({ ...withTag(filter, tag), kind: ofKind, group, idPrefix, since: toUtc(since), until: toUtc(until) }));
  return el('div.row.filters',
    form('Filter', apply,
      field('Kind', { name: 'ofKind', value: filter.kind, pattern: ID_PATTERN }),
      name('Group', 'group'),
      field('Tag', { name: 'tag', placeholder: 'name=value', title: 'name=value', pattern: '[A-Za-z0-9._\\-]+=.+' }),
      name('Id starts with', 'idPrefix'),
      moment('Submitted since', 'since'),
      moment('and before', 'until')));
}

const tagsAndSwitches = filter => el('p.row',
  filter.tag.map(tag => el('a.tag',
    { href: listAddress({ ...filter, tag: filter.tag.filter(it => it !== tag) }), 'aria-label': `Remove the filter ${tag}` },
    `${tag} ✕`)),
  el('a.small', { href: listAddress({ ...filter, withoutChildren: !filter.withoutChildren }) },
    `${filter.withoutChildren ? 'Show' : 'Hide'} children`),
  el('a.small', { href: listAddress({ ...filter, withState: !filter.withState }) },
    `${filter.withState ? 'Hide' : 'Show'} the published states`),
  el('a.small', { href: listAddress({ stuck: true }) }, 'Show all stuck tasks'));

/** Converts a date, which is local unless it names a zone. Leaves a duration to the peer. */
function toUtc(typed) {
  const text = typed.trim();
  if (/^(\d+[a-z]+)*$/.test(text)) return text;
  const [, year, month, day, hour, zone] = /^(\d{4})-(\d\d?)-(\d\d?)(?:[T ]+(\d\d?):[\d:.]+\s*(.*))?$/i.exec(text) ?? [];
  const date = hour ? new Date(text) : new Date(year, month - 1, day);
  // JavaScript moves a day that its month lacks, and an hour that the change to summer time skips.
  const exists = new Date(Date.UTC(year, month - 1, day)).getUTCMonth() === month - 1 && (!hour || zone || date.getHours() === hour % 24);
  if (!exists || isNaN(date)) {
    throw new Error(`"${text}" is no time; write a duration before now like 2h, or a date like 2030-01-31 12:00`);
  }
  return date.toISOString();
}

/** Makes the table and the buttons for its selection. Rows keep their places while any of them is selected. */
function selectableRows(filter, after) {
  const element = el('div.tasks');
  const selected = new Set();
  let latest = { page: [] };
  let shown = latest;

  function show() {
    const fresh = new Map(latest.page.map(it => [it.id, it]));
    shown = selected.size === 0 ? latest : { ...shown, page: shown.page.map(it => fresh.get(it.id) ?? it) };
    const { page, next } = shown;
    const box = (label, ids) => el('input', { type: 'checkbox', name: label, 'aria-label': label, onchange: select(ids) });
    const pages = () => el('span.pages',
      after && el('a', { href: listAddress(filter) }, 'First page'),
      next && el('a', { href: listAddress({ ...filter, after: next }) }, 'Next page'));
    fill(element,
      page.length > 0 && el('p.row.quiet',
        el('label.inline', box('Select all rows', page.map(it => it.id)), 'Select all rows'),
        el('span.small', { role: 'status' }, selected.size > 0
          ? `${selected.size} selected. The rows stay in place meanwhile.`
          : filter.stuck || isOrderedById(filter) ? 'In the order of ids' : 'Newest first'),
        pages()),
      next && page.length > 0 && page.length < PAGE && el('p.quiet', CUT_SHORT),
      table(page, next ? CUT_SHORT : 'No task matches.', {
        Task: it => el('div.pick', box(`Select ${it.id}`, [it.id]), taskLink(it.id)),
        ...COLUMNS,
        ...page.some(it => tagLinks(it)) && { Tags: it => tagLinks(it, filter) },
        ...filter.withState && { State: it => it.state !== undefined && preview('pre', exactJson(it, 'state')) },
      }),
      el('p.row', pages()));
    const checks = [selected.size === page.length, ...page.map(it => selected.has(it.id))];
    element.querySelectorAll('input').forEach((input, i) => input.checked = checks[i]);
  }

  const select = ids => ({ target }) => {
    ids.forEach(id => target.checked ? selected.add(id) : selected.delete(id));
    show();
  };
  function clear() {
    selected.clear();
    show();
  }
  function update(page, more, next) {
    latest = { page, next };
    show();
  }
  return { element, update, actions: forSelection(() => shown.page.filter(it => selected.has(it.id)), clear) };
}

/** A list has only the start of the latest run. So a task with several runs shows the time from its submission. */
function runTime({ attempt, submitted, started, ended }) {
  if (attempt > 1) return ended && [between(submitted, ended), ' ', el('span.quiet', 'from submission')];
  return started && (ended ? between(started, ended) : ['since ', time(started)]);
}

const COLUMNS = {
  Status: it => badge(stateWord(it)),
  Kind: it => it.kind,
  Submitted: it => ago(it.submitted),
  'Run time': runTime,
  Note: it => headline(it.why ?? it.progress ?? (it.status === 'completed' ? '' : it.error))
    || it.peer && el('span.quiet', `at ${it.peer}`),
};
