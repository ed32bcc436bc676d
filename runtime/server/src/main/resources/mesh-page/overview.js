// The overview: what needs attention, whether the work gets done, and the peers.

import { alerts } from './alerts.js';
import { onlyKinds, team } from './api.js';
import { badge, el, figure, number, toneOf } from './dom.js';
import { failures } from './failures.js';
import { kinds, tenants } from './kinds.js';
import { graph } from './peers.js';

export function overview({ query, live }) {
  if (onlyKinds().length > 0) {
    return [el('h1', 'Overview'), el('p', 'Your token works only with single tasks. An overview needs a token without --only-kinds.')];
  }
  return [
    el('h1', team() ? `Overview of ${team()}` : 'Overview'),
    live('/v1/health', health => health.status !== 'ok' &&
      el('div.card.verdict', el('p.large', badge('This peer takes no writes', 'bad')), el('p', health.detail))),
    team() ? live('/v1/overview', alerts) : [
      live('/v1/status', verdict),
      live('/v1/status', alerts, () => ''),
      live('/v1/status', status => status.warnings.map(finding('warn')), () => ''),
    ],
    kinds(live, query.get('prefix') ?? '', unreadable('The kinds of tasks')),
    live('/v1/tenants', tenants, unreadable('The tenants')),
    live('/v1/failures', body => failures(body), unreadable('The failed tasks')),
    !team() && peers(live),
  ];
}

function peers(live) {
  return [
    el('h2', 'Peers'),
    live('/v1/metrics', ({ load, store }) => el('div.grid',
      figure('Peers up', load?.peers),
      figure('Slots in use', load?.slots && `${load.running} of ${load.slots}`),
      figure('One fsync', `${number(store.syncMs)} ms`))),
    live('/v1/peers', graph),
  ];
}

const unreadable = what => message => el('p.card.quiet', `${what} cannot be read: ${message}`);

function headline({ verdict: state, alerts: found = [] }) {
  if (state === 'healthy' && found.length > 0) return badge('The mesh takes writes, but its work needs attention', 'warn');
  return badge({
    healthy: 'The mesh takes writes',
    degraded: 'The mesh has a majority for writes, but needs attention',
  }[state] ?? 'The mesh cannot take writes', toneOf(state));
}

const finding = tone => it =>
  el(`div.card.alert.is-${tone}`, el('p.what', badge(it.what, tone)), el('p.remedy', 'What to do: ', it.remedy));

function verdict(status) {
  return [
    el('div.card.verdict',
      el('p.large', headline(status)),
      el('p', status.safeToStopOne ? 'It is safe to stop one peer.' : `Do not stop a peer: ${status.notSafeBecause}.`)),
    status.problems.filter(it => !status.alerts?.some(alert => alert.what === it.what)).map(finding('bad')),
  ];
}
