// The schedules, with their last runs.

import { call, hasRole } from './api.js';
import { ago, badge, el, figure, fill, form, table, time } from './dom.js';
import { withoutNotes } from './json.js';
import { pageLinks, withQuery } from './paging.js';
import { stateWord, taskLink } from './taskapi.js';

const ADDRESS = '#/schedules';
const PAGE_SIZE = 50;
const POLL_MILLIS = 2000;

/** The ids of this many tasks fit into the address of one request. */
const IDS_AT_ONCE = 20;
const OPEN = ['queued', 'awarded', 'running'];
const MISSED = { latest: 'run once', all: 'all run', none: 'left out' };
const OUTCOMES = {
  pending: { tone: 'busy', note: 'The mesh has not accepted the task yet, and tries again.' },
  skipped: { tone: 'warn', note: 'The task of an earlier run was still open.' },
  missed: { tone: 'warn', note: 'This time was left out, and so were the times up to the next run.' },
  refused: { tone: 'bad' },
};

const schedulePath = name => `/v1/schedules/${encodeURIComponent(name)}`;
const kindLink = ({ kind }) => el('a', { href: withQuery('#/tasks', { kind }) }, kind);
const nextTime = it => it.paused ? badge('paused', 'warn') : ago(it.next);

export function schedules({ query, live }) {
  const filter = { after: query.get('after') };
  return [
    el('h1', 'Schedules'),
    withOutcomes(outcome => live(withQuery('/v1/schedules', { ...filter, limit: PAGE_SIZE }), (all, more) => [
      table(all, filter.after ? 'There are no further schedules.' : 'There are no schedules. “mesh schedule add” makes one.', {
        Schedule: it => el('a', { href: `${ADDRESS}/${encodeURIComponent(it.name)}` }, it.name),
        When: it => [el('code', it.when), el('div.quiet.small.zone', it.zone)],
        Kind: it => kindLink(it.task),
        'Last run': ({ runs: [last] }) => last && [outcome(last), ' ', ago(last.time)],
        'Next run': nextTime,
        Actions: actions,
      }),
      pageLinks(ADDRESS, filter, more && all.at(-1).name),
    ])),
  ];
}

export const schedule = ({ id, live }) => [
  el('h1', `Schedule ${id}`),
  withOutcomes(outcome => live(schedulePath(id), it => [
    el('div.grid',
      figure('When', it.when),
      figure('Time zone', it.zone),
      figure('Next run', nextTime(it)),
      figure('Kind', kindLink(it.task)),
      figure('Missed times', MISSED[it.missed]),
      figure('Runs may overlap', it.overlap === 'skip' ? 'no' : 'yes')),
    actions(it),
    el('h2', 'Last runs'),
    table(it.runs, 'The schedule has not run yet.', {
      Time: run => time(run.time),
      Outcome: outcome,
      Details: run => run.outcome === 'submitted' ? taskLink(run.task) : run.error ?? OUTCOMES[run.outcome].note,
    }),
    payload('Payload', it.task.payload),
    payload('Payload, in Base64', it.task.payloadBase64),
  ])),
];

const payload = (title, text) => text && [el('h2', title), el('pre.card', withoutNotes(text))];

function actions({ name, paused }) {
  const post = action => call('POST', `${schedulePath(name)}/${action}`);
  async function toggle() {
    await post(paused ? 'resume' : 'pause');
  }
  // The label alone changes, so that the button keeps the focus.
  const pause = form(paused ? 'Resume' : 'Pause', toggle);
  pause.ariaLabel = `Pause or resume ${name}`;
  return hasRole('work') && el('div.actions', pause, form('Run now', async () => taskLink((await post('run')).task, 'started')));
}

/**
 * Builds a part of a view with a function that shows the outcome of a run. A schedule knows only that it has submitted
 * a task, so this asks for the shown tasks until they have ended.
 */
function withOutcomes(build) {
  const states = new Map();
  let timer;
  const state = id => badge(states.has(id) ? stateWord(states.get(id)) : 'submitted');
  const isOpen = id => !states.has(id) || OPEN.includes(states.get(id).status);

  function outcome(run) {
    if (run.outcome !== 'submitted') return badge(run.outcome, OUTCOMES[run.outcome].tone);
    if (!states.has(run.task)) pollAfter(0);
    return taskLink(run.task, el('span', { 'data-task': run.task }, state(run.task)));
  }

  function pollAfter(millis) {
    clearTimeout(timer);
    timer = setTimeout(poll, millis);
  }

  async function poll() {
    if (!part.isConnected) return;
    const cells = () => [...part.querySelectorAll('[data-task]')];
    const shown = cells().map(it => it.dataset.task);
    [...states.keys()].filter(id => !shown.includes(id)).forEach(id => states.delete(id));
    const ids = document.hidden ? [] : shown.filter(isOpen);
    while (ids.length > 0) {
      // After a failure, the run stays "submitted" until the next poll.
      const tasks = await call('GET', withQuery('/v1/tasks', { ids: ids.splice(0, IDS_AT_ONCE).join() })).catch(() => []);
      tasks.forEach(({ id, status = 'no longer kept', attempt }) => states.set(id, { status, attempt }));
    }
    cells().forEach(it => fill(it, state(it.dataset.task)));
    pollAfter(POLL_MILLIS);
  }

  const part = build(outcome);
  return part;
}
