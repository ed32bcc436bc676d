// The overview.

import { badge, el, figure, number, toneOf } from './dom.js';
import { graph } from './peers.js';

export const overview = ({ live }) => [
  el('h1', 'Overview'),
  live('/v1/health', health => health.status !== 'ok' &&
    el('div.card', el('p.large', badge('This peer takes no writes', 'bad')), el('p', health.detail))),
  live('/v1/status', verdict),
  live('/v1/metrics', ({ load, store }) => el('div.grid',
    figure('Peers up', load?.peers),
    figure('Tasks running', load?.slots && `${load.running} of ${load.slots}`),
    figure('One fsync', `${number(store.syncMs)} ms`))),
  live('/v1/peers', graph),
];

function verdict(status) {
  const headline = {
    healthy: 'The mesh takes writes',
    degraded: 'The mesh has a majority for writes, but needs attention',
  }[status.verdict] ?? 'The mesh cannot take writes';
  const finding = tone => it => el('div.card', el('p', badge(it.what, tone)), el('p', 'What to do: ', it.remedy));
  return [
    el('div.card',
      el('p.large', badge(headline, toneOf(status.verdict))),
      el('p', status.safeToStopOne ? 'It is safe to stop one peer.' : `Do not stop a peer: ${status.notSafeBecause}.`)),
    status.problems.map(finding('bad')),
    status.warnings.map(finding('warn')),
  ];
}
