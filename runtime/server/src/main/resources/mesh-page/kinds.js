// The kinds of tasks and their largest tenants on the overview, from the answers of /v1/activity and /v1/tenants.

import { call, hasRole, team } from './api.js';
import { badge, duration, el, field, figure, fill, firstLines, form, millisOf, number, table } from './dom.js';

const WIDTH = 120;
const HEIGHT = 26;
const MIN_MINUTES = 10;
const MAX_UNFOLDED_KINDS = 10;
const MAX_UNFOLDED_TENANTS = 5;
const MAX_NAMED_WORKERS = 3;
const MAX_AGENT_PAGES = 10;

const sum = values => values.reduce((a, b) => a + b, 0);
const tasksOf = (filter, content) => el('a', { href: `#/tasks?${new URLSearchParams(filter)}` }, content);

/** Follows the kinds. A ledger cannot tell agents from other programs, so each new name is looked up in the swarms. */
export function kinds(live, prefix, renderProblem) {
  let latest;
  let known = new Set();
  let agents = new Set();

  async function lookUp(names) {
    known = new Set(names);
    try {
      const present = await agentNames();
      agents = new Set([...known].filter(name => present.has(name) || agents.has(name)));
      fill(part, render(latest, prefix, agents));
    } catch {
      known.clear(); // the next change of the activity asks again
    }
  }

  const part = live(prefix ? `/v1/activity?${new URLSearchParams({ prefix })}` : '/v1/activity', activity => {
    latest = activity;
    const names = activity.kinds.flatMap(it => it.workers).filter(it => it.outside).map(it => it.name);
    if (!team() && names.some(name => !known.has(name))) lookUp(names);
    return render(activity, prefix, agents);
  }, renderProblem);
  return part;
}

async function agentNames() {
  const names = new Set();
  for (let i = 0, path = '/v1/agents'; path && i < MAX_AGENT_PAGES; i++) {
    const { swarms, after } = await call('GET', path);
    swarms.flatMap(it => it.agents).forEach(it => names.add(it.name));
    path = after && `/v1/agents?${new URLSearchParams({ after })}`;
  }
  return names;
}

/** Shows the sums of all kinds, and a row for each of the busiest kinds that have the prefix. */
function render({ all, paused, kinds: shown, moreKinds }, prefix, agents) {
  const minutes = minutesToShow(shown);
  const busiest = shown.toSorted((a, b) => weight(b) - weight(a)).slice(0, MAX_UNFOLDED_KINDS);
  const quieter = shown.filter(it => !busiest.includes(it));
  const none = team() ? 'The kinds of your team have no tasks yet.' : 'The mesh has no tasks yet.';
  const tableOf = rows => el('div.kinds',
    table(rows, prefix ? `No kind begins with "${prefix}".` : none, columns(paused, minutes, agents)));
  const unlisted = paused.filter(name => !shown.some(it => it.kind === name));
  return [
    el('div.grid.sums',
      figure('Waiting', tasksOf({ status: 'queued' }, number(all.queued))),
      figure('Running', tasksOf({ status: 'running' }, number(all.running))),
      figure('Failed', tasksOf({ status: 'failed' }, failedCount(all.failed))),
      figure('Longest wait', millisOf(all.oldestWait) ? duration(millisOf(all.oldestWait)) : 'none')),
    team() && el('p.quiet.small', 'These figures count the kinds of your team, whoever has started the tasks.'),
    el('h2', 'Kinds of tasks'),
    el('p.quiet.small',
      shown.length > 0 && `A bar for each of the last ${minutes} minutes: open tasks, ended tasks (failed ones on top), and the mean and longest run. `,
      moreKinds > 0 && `These are the ${shown.length} busiest kinds of ${number(shown.length + moreKinds)}.`),
    el('div', (moreKinds > 0 || prefix) && form('Find kinds', find, field('Start of the name', { name: 'prefix', value: prefix }))),
    tableOf(shown.filter(it => busiest.includes(it))),
    quieter.length > 0 && el('details.quieter', el('summary', summaryOf(quieter, paused)), tableOf(quieter)),
    unlisted.length > 0 && [
      el('h2', 'Other paused kinds'),
      table(unlisted.map(kind => ({ kind })), '', { Kind: it => it.kind, ...!team() && hasRole('admin') && { Action: it => pauseButton(it.kind, true) } }),
    ],
  ];
}

/** Shows an answer of /v1/tenants. A tenant has a row for each of its kinds. */
export function tenants({ tenants: all }) {
  const tableOf = rows => table(rows.map(it => ({ ...it, id: `${it.tenant} ${it.kind}` })), '', {
    Tenant: it => el('strong', it.tenant),
    Kind: it => tasksOf({ kind: it.kind }, it.kind),
    'Open tasks': it => number(it.open),
    Size: it => `${number(Math.ceil(it.bytes / 1024))} KiB`,
  });
  const smaller = all.slice(MAX_UNFOLDED_TENANTS);
  return all.length > 0 && [
    el('h2', 'Largest tenants'),
    tableOf(all.slice(0, MAX_UNFOLDED_TENANTS)),
    smaller.length > 0 && el('details.quieter', el('summary', `${smaller.length} more`), tableOf(smaller)),
  ];
}

const weight = ({ counts, lastHour }) => counts.queued + counts.running + counts.failed + sum(lastHour.completed);

function summaryOf(quieter, paused) {
  const pausedCount = quieter.filter(it => paused.includes(it.kind)).length;
  return [`${quieter.length} quieter ${quieter.length === 1 ? 'kind' : 'kinds'}`, pausedCount > 0 && `, ${pausedCount} paused`];
}

function find({ prefix }) {
  location.hash = `#/?${new URLSearchParams({ prefix: prefix.trim() })}`;
}

/** Leaves out the minutes before the first task, so that a young mesh has wide bars. */
function minutesToShow(shown) {
  const ages = shown.map(({ lastHour: { open, completed, failed } }) => {
    const first = open.findIndex((tasks, i) => tasks + completed[i] + failed[i] > 0);
    return first < 0 ? 0 : open.length - first;
  });
  return MIN_MINUTES * Math.ceil(Math.max(1, ...ages) / MIN_MINUTES);
}

const failedCount = count => count > 0 ? el('span.bad', number(count)) : '0';

function columns(paused, minutes, agents) {
  const count = (it, status, content) => it.counts[status] > 0 ? tasksOf({ kind: it.kind, status }, content) : el('span.quiet', '0');
  return {
    Kind: it => [el('strong', tasksOf({ kind: it.kind }, it.kind)), paused.includes(it.kind) && el('div', badge('paused', 'warn'))],
    Waiting: it => [
      el('div', count(it, 'queued', number(it.counts.queued)), oldest(millisOf(it.counts.oldestWait))),
      chart(minutes, `Up to ${number(Math.max(...it.lastHour.open))} tasks were open`, { open: it.lastHour.open }),
    ],
    Running: it => count(it, 'running', number(it.counts.running)),
    Failed: it => count(it, 'failed', failedCount(it.counts.failed)),
    Completed: it => rate(it, minutes),
    'Run time': it => runTimes(it.lastHour, minutes),
    Workers: it => workers(it, agents),
    ...!team() && hasRole('admin') && { Action: it => pauseButton(it.kind, paused.includes(it.kind)) },
  };
}

const note = text => el('span.quiet.small', ` ${text}`);
const oldest = millis => millis >= 1000 && note(`oldest ${duration(millis)}`);

function rate({ completedPerMinute, lastHour: { completed, failed } }, minutes) {
  const label = `${number(sum(completed))} completed and ${number(sum(failed))} failed in the last hour`;
  return [
    el('div', number(completedPerMinute < 10 ? completedPerMinute : Math.round(completedPerMinute)), note('per min')),
    chart(minutes, label, { failed: failed.map((tasks, i) => tasks + completed[i]), completed }),
  ];
}

function runTimes({ runs, meanRunMs, longestRunMs }, minutes) {
  if (sum(runs) === 0) return el('span.quiet', 'no runs');
  const mean = duration(Math.round(sum(meanRunMs.map((millis, i) => millis * runs[i])) / sum(runs)));
  const longest = duration(Math.max(...longestRunMs));
  return [
    el('div', mean, note(`max ${longest}`)),
    chart(minutes, `Runs took ${mean} on average and at most ${longest}`, { longest: longestRunMs, mean: meanRunMs }),
  ];
}

/** Draws bars from zero to the highest value. `series` maps a CSS class to its values; later ones are drawn in front. */
function chart(minutes, label, series) {
  const max = Math.max(1, ...Object.values(series).flatMap(values => values.slice(-minutes)));
  const step = WIDTH / minutes;
  const bar = (value, i) => value > 0 ? `M${i * step},${HEIGHT}v${-Math.max(1.5, HEIGHT * value / max)}h${0.8 * step}V${HEIGHT}z` : '';
  return el('svg.bars', { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, role: 'img' },
    el('title', label),
    Object.entries(series).map(([name, values]) => el(`path.${name}`, { d: values.slice(-minutes).map(bar).join('') })));
}

function workers({ workers: all, moreWorkers, counts }, agents) {
  if (all.length === 0) return counts.queued > 0 ? badge('nobody', 'warn') : el('span.quiet', 'nobody');
  const line = ({ name, outside, running }) =>
    [name, outside && note(agents.has(name) ? 'agent' : 'outside'), running > 0 && el('span.busy.small', ` runs ${number(running)}`)];
  return [firstLines(all.map(line), MAX_NAMED_WORKERS), moreWorkers && el('div.quiet.small', 'Further workers are left out.')];
}

/** Both states have the same form, so that the button keeps the focus. */
function pauseButton(kind, isPaused) {
  async function toggle() {
    await call('POST', `/v1/kinds/${encodeURIComponent(kind)}/${isPaused ? 'resume' : 'pause'}`);
  }
  const button = form(isPaused ? 'Resume' : 'Pause', toggle);
  button.ariaLabel = `Pause or resume ${kind}`;
  return button;
}
