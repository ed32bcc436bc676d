// The kinds of tasks on the overview, from the answer of /v1/activity.

import { call } from './api.js';
import { badge, duration, el, field, figure, form, number, table } from './dom.js';

const WIDTH = 120;
const HEIGHT = 26;
const MIN_MINUTES = 10;
const MAX_NAMED_WORKERS = 3;

const sum = values => values.reduce((a, b) => a + b, 0);
const tasksOf = (filter, content) => el('a', { href: `#/tasks?${new URLSearchParams(filter)}` }, content);

/** Reads a duration like PT1H2M3.5S, and returns its milliseconds. */
function millisOf(iso) {
  const part = unit => Number(new RegExp(`([\\d.]+)${unit}`).exec(iso)?.[1] ?? 0);
  return 1000 * (3600 * part('H') + 60 * part('M') + part('S'));
}

/** Shows the sums of all kinds, and a row for each of the busiest kinds that have the prefix. */
export function kinds({ all, paused, kinds: shown, moreKinds }, prefix) {
  const minutes = minutesToShow(shown);
  const unlisted = paused.filter(name => !shown.some(it => it.kind === name));
  return [
    el('div.grid.sums',
      figure('Waiting', tasksOf({ status: 'queued' }, number(all.queued))),
      figure('Running', tasksOf({ status: 'running' }, number(all.running))),
      figure('Failed', tasksOf({ status: 'failed' }, failedCount(all.failed))),
      figure('Longest wait', millisOf(all.oldestWait) ? duration(millisOf(all.oldestWait)) : 'none')),
    el('h2', 'Kinds of tasks'),
    el('p.quiet.small',
      shown.length > 0 && `A bar for each of the last ${minutes} minutes: open tasks, ended tasks (failed ones on top), and the mean and longest run. `,
      moreKinds > 0 && `These are the ${shown.length} busiest kinds of ${number(shown.length + moreKinds)}.`),
    el('div', (moreKinds > 0 || prefix) && form('Find kinds', find, field('Start of the name', { name: 'prefix', value: prefix }))),
    el('div.kinds', table(shown, prefix ? `No kind begins with "${prefix}".` : 'The mesh has no tasks yet.', columns(paused, minutes))),
    unlisted.length > 0 && [
      el('h2', 'Other paused kinds'),
      table(unlisted.map(kind => ({ kind })), '', { Kind: it => it.kind, Action: it => pauseButton(it.kind, true) }),
    ],
  ];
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

function columns(paused, minutes) {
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
    Workers: workers,
    Action: it => pauseButton(it.kind, paused.includes(it.kind)),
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

function workers({ workers: all, moreWorkers, counts }) {
  if (all.length === 0) return counts.queued > 0 ? badge('nobody', 'warn') : el('span.quiet', 'nobody');
  const line = ({ name, outside, running }) =>
    el('div', name, outside && note('outside'), running > 0 && el('span.busy.small', ` runs ${number(running)}`));
  const rest = all.slice(MAX_NAMED_WORKERS);
  return [
    all.slice(0, MAX_NAMED_WORKERS).map(line),
    rest.length > 0 && el('details', el('summary', `${rest.length} more`), rest.map(line), moreWorkers && el('p.quiet', 'Further workers are left out.')),
  ];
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
