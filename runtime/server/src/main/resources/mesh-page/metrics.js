// This peer's metrics over the last 24 hours.

import { call } from './api.js';
import { badge, el, fill, number, time } from './dom.js';

const REFRESH_MILLIS = 60_000;
const WIDTH = 280;
const HEIGHT = 60;

export function metrics() {
  const charts = el('div', el('p.quiet', 'Loading…'));
  async function refresh() {
    fill(charts, await call('GET', '/v1/history').then(history, failure => el('p.card', badge(failure.message, 'bad'))));
    setTimeout(() => charts.isConnected && refresh(), REFRESH_MILLIS);
  }
  refresh();
  return [el('h1', 'Metrics'), charts];
}

function history({ peer, step, metrics: all }) {
  const minutes = Number(/(\d+)M/.exec(step)[1]);
  const areaOf = metric => metric.name.split('.')[0];
  return [
    el('p.quiet', `Measured by ${peer} within the last 24 hours. Each point stands for ${minutes} min.`),
    [...new Set(all.map(areaOf))].map(area => [
      el('h2', words(area)),
      el('div.grid.charts', all.filter(it => areaOf(it) === area).map(it => chart(it, minutes))),
    ]),
  ];
}

/** Turns a name like `clockOffsetMs` into "Clock offset (ms)". */
function words(name) {
  const text = name.replace(/Ms$/, ' (ms)').replace(/Percent$/, ' (%)').replace(/[A-Z]/g, it => ` ${it.toLowerCase()}`);
  return text[0].toUpperCase() + text.slice(1);
}

/** Draws a metric from zero to its maximum. The line has a gap where the peer measured nothing. */
function chart({ name, help, counter, points }, stepMinutes) {
  const times = points.map(([at]) => Date.parse(at));
  const max = Math.max(...points.map(([, value]) => value));
  const line = points.map(([, value], i) => {
    const x = WIDTH * (times[i] - times[0]) / (times.at(-1) - times[0] || 1);
    const y = HEIGHT * (1 - value / (max || 1));
    return times[i] - times[i - 1] <= stepMinutes * 60_000 ? `L${x},${y}` : `M${x},${y}h0`;
  });
  return el('div.card',
    el('p', { title: name }, words(name.split('.')[1]), counter && el('span.quiet', stepMinutes === 1 ? ' per min' : ` per ${stepMinutes} min`)),
    el('p', el('span.large', number(points.at(-1)[1])), el('span.quiet.small', ` highest ${number(max)}`)),
    el('svg.chart', { viewBox: `-3 -3 ${WIDTH + 6} ${HEIGHT + 6}`, 'aria-hidden': 'true' }, el('path', { d: line.join('') })),
    el('div.row.spread.quiet.small', time(points[0][0]), time(points.at(-1)[0])),
    el('p.quiet.small', help));
}
