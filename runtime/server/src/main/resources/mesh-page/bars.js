// Draws rows of spans as bars on one axis. An open group has an axis of its own.

import { badge, el, fineDuration, fold, number } from './dom.js';
import { formatted } from './json.js';
import { error, headline } from './output.js';
import { holderOf, taskLink, textOf } from './taskapi.js';
import { download } from './values.js';

const NOUNS = { step: ['step', 'steps'], child: ['child', 'children'], attempt: ['attempt', 'attempts'], wait: ['wait', 'waits'], mark: ['event', 'events'] };
const MAX_FAILURE_MARKS = 200;

/**
 * Draws rows that are ordered by their start. The `view` has the task's `id`, whether it `isOpen`, the time `end` up to
 * which spans without an end are drawn, the ids of the `peers`, and `replyTo(request)`, which returns an entry or a `problem`.
 */
export function chart(rows, view) {
  const from = rows[0].from;
  const to = rows.reduce((latest, it) => Math.max(latest, it.to ?? view.end), from);
  const share = time => 100 * (time - from) / Math.max(1, to - from);
  return el('div.spans',
    el('div.line.axis.quiet.small', el('span'),
      el('span.ticks', { 'data-from': from, 'data-to': to },
        el('span', moment(from)), el('span', `+${fineDuration(Math.round((to - from) / 2))}`), el('span', `+${fineDuration(to - from)}`))),
    rows.map(row => fold({ key: row.key }, line(row, share, view), () => row.spans ? chart(row.rows(), view) : details(row, view))));
}

let clock;

function moment(millis) {
  clock ??= new Intl.DateTimeFormat(undefined, { hour: 'numeric', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3 });
  const date = new Date(millis);
  const day = date.toDateString() === new Date().toDateString() ? '' : `${date.toLocaleDateString()}, `;
  return el('time', { datetime: date.toISOString() }, day, clock.format(date));
}

const hasFailed = span => span.failure !== undefined || span.outcome === 'failed';

function line(row, share, view) {
  const failures = (row.spans ?? [row]).filter(hasFailed);
  const { entry, problem } = row.request ? view.replyTo(row.request) : row;
  const outcome = row.outcome ?? (hasFailed(row) && 'failed');
  return el('span.line',
    el('span.what',
      el('span.label', row.label, row.task && [' ', taskLink(row.task)]),
      outcome && [' ', badge(outcome)],
      row.spans && [' ', el('span.quiet', counts(row.spans)), failures.length > 0 && [' ', badge(`${number(failures.length)} failed`, 'bad')]],
      ' ', el('span.glimpse.quiet', problem ?? row.remark ?? glimpse(entry))),
    bar(row, failures, share, view),
    el('span.length', lengthOf(row, view)),
    failures.at(-1)?.failure && el('span.reason.bad', row.spans && 'Last failure: ', headline(failures.at(-1).failure)));
}

function glimpse(entry) {
  if (!entry || entry.base64) return entry && 'bytes';
  const text = textOf(entry);
  return entry.largeBytes ? `${number(entry.largeBytes)} bytes` : text !== 'null' && headline(text);
}

/** Counts a step once for all its tries, and a child once for all its runs. */
function counts(spans) {
  const byType = Object.groupBy(spans, it => it.type);
  return Object.entries(NOUNS).filter(([type]) => byType[type]).map(([type, [one, many]]) => {
    const { size } = new Set(byType[type].map(it => it.step ?? (type === 'child' && it.task || it)));
    return `${number(size)} ${size === 1 ? one : many}`;
  }).join(', ');
}

function lengthOf({ type, from, to, isDerived, unknown, goesOn }, view) {
  if (type === 'mark' || unknown) return '';
  if (goesOn) return 'no end yet';
  if (to === undefined && !view.isOpen) return type === 'child' ? 'end unknown' : 'no end';
  return `${isDerived ? '≈ ' : ''}${fineDuration(Math.max(0, (to ?? view.end) - from))}${to === undefined ? ' so far' : ''}`;
}

/** The page's policy forbids inline styles, so the positions are attributes of SVG. */
function bar(row, failures, share, view) {
  const percent = value => `${value.toFixed(3)}%`;
  const [left, right] = [share(row.from), share(Math.max(row.from, row.to ?? view.end))];
  const classes = [row.type, row.isDerived && !row.spans && 'derived', hasFailed(row) && 'failed', row.to === undefined && 'endless'];
  const marks = new Map(failures.map(it => [Math.round(share(it.to) * MAX_FAILURE_MARKS / 100), percent(share(it.to))]));
  return el(`svg.track.${classes.filter(Boolean).join('.')}`, { 'aria-hidden': 'true' },
    row.type === 'mark' || row.unknown
      ? row.unknown !== 'times' && el('circle', { cx: percent(left), cy: 8, r: 3.5 })
      : [
        el('rect', { x: percent(left), width: percent(right - left), y: 3, height: 10, rx: 2 }),
        row.to !== undefined && el('line', { x1: percent(right), x2: percent(right), y1: 3, y2: 13 }),
      ],
    [...marks.values()].map(x => el('line.fault', { x1: x, x2: x, y1: 0, y2: 16 })));
}

function timesOf({ type, from, to, isDerived, unknown }) {
  if (unknown) return unknown === 'start' && to !== undefined ? ['From an unknown time to ', moment(to)] : 'Its times are not stored';
  return type === 'mark' ? ['At ', moment(from)] : ['From ', moment(from), isDerived && ' (derived)', to !== undefined && [' to ', moment(to)]];
}

function details(span, view) {
  const { peer, failure, request } = span;
  const { entry } = request ? view.replyTo(request) : span;
  return el('div.about',
    el('p.quiet.small',
      timesOf(span),
      peer && `, at ${holderOf(peer, view.peers)}`),
    failure && error(failure),
    entry && valueOf(view.id, entry));
}

const valueOf = (id, entry) => entry.base64
  ? [el('p.quiet.small', 'In Base64'), el('pre', entry.base64)]
  : entry.largeBytes ? download(id, entry.name, textOf(entry)) : formatted(textOf(entry));
