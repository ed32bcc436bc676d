// The overview, the peers, and the replication groups.

import { badge, el, figure, lines, number, symbolOf, table, time, toneOf } from './dom.js';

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

export const peers = ({ live }) => [
  el('h1', 'Peers'),
  live('/v1/peers', all => [
    graph(all),
    table(all, 'This peer knows no peers yet.', {
      Peer: it => it.id,
      Status: it => [badge(it.status), it.why && el('div', it.why)],
      Zone: it => it.zone,
      Address: it => it.address,
      Running: it => `${it.load.running} of ${it.load.slots}`,
      Latency: it => it.latencyMs && `${number(it.latencyMs)} ms`,
      Reputation: it => number(it.reputation),
      Capabilities: it => it.capabilities.join(', '),
    }),
  ]),
];

/** Draws the peers on a circle. A band joins the peers of a zone, and lines join neighbours. */
function graph(all) {
  const ring = all.filter(it => it.status !== 'left').sort((a, b) => a.zone.localeCompare(b.zone));
  const radius = ring.length < 2 ? 0 : Math.max(100, 20 * ring.length);
  const places = new Map(ring.map((peer, i) => {
    const angle = 2 * Math.PI * i / ring.length;
    return [peer.id, { ...peer, x: radius * Math.sin(angle), y: -radius * Math.cos(angle) }];
  }));
  const nodes = [...places.values()];
  const band = (a, b) => el('path.zone', { d: `M${a.x},${a.y} A${radius},${radius} 0 0 1 ${b.x},${b.y}` });
  const link = (a, b) =>
    el(a.status === 'up' && b.status === 'up' ? 'line' : 'line.broken', { x1: a.x, y1: a.y, x2: b.x, y2: b.y });
  const width = Math.max(400, 2 * radius + 160);
  const bottom = Math.max(0, ...nodes.map(it => it.y));
  const viewBox = `${-width / 2} ${-radius - 65} ${width} ${radius + bottom + 135}`;
  const label = nodes.map(it => `${it.id} in zone ${it.zone} is ${it.status}`).join('; ');
  const hasZones = nodes.some(it => it.zone !== nodes[0].zone);
  return nodes.length > 0 && el('div.card', el('svg.graph', { viewBox, role: 'img', 'aria-label': label },
    hasZones && nodes.map((it, i) => it.zone === nodes[i + 1]?.zone && band(it, nodes[i + 1])),
    nodes.map((a, i) => nodes.slice(0, i).map(b => areNeighbours(a, b) && link(a, b))),
    nodes.map(node)));
}

const areNeighbours = (a, b) => a.neighbours.includes(b.id) || b.neighbours.includes(a.id);

function node({ id, zone, status, x, y }) {
  const labelY = y < -1 ? y - 48 : y + 42;
  return el('g',
    el(`g.${toneOf(status)}`,
      el(status === 'up' ? 'circle' : 'circle.broken', { cx: x, cy: y, r: 17 }),
      el('text', { x, y: y + 5 }, symbolOf(status))),
    el('text', { x, y: labelY }, id),
    el('text.quiet', { x, y: labelY + 16 }, `${status} · zone ${zone}`));
}

export const groups = ({ live }) => [
  el('h1', 'Replication groups'),
  live('/v1/consensus', all => table(all, 'There are no groups yet.', {
    Group: it => it.name ?? it.group,
    Protocol: it => it.protocol === 'pbft' ? `pBFT, tolerates ${it.tolerates}` : 'Raft',
    Leader: it => it.leader ?? it.primary ?? badge('none', 'bad'),
    'Term or view': it => it.term ?? it.view,
    Commit: it => number(it.commit),
    Lag: it => number(it.lag),
    Members: it => members(it.members),
  })),
  live('/v1/consensus/evidence', all => all.length > 0 && [
    el('h2', 'Evidence'),
    table(all, '', {
      Time: it => time(it.time),
      Accused: it => it.accused,
      Offence: it => it.detail,
      Reporter: it => it.reporter,
      Verified: it => it.verified ? 'yes' : 'no',
    }),
  ]),
];

function members(all) {
  const troubleOf = it => (!it.reachable && 'silent') || (it.faulty && 'faulty')
    || (it.role === 'unreadable' && 'unreadable') || (!it.voter && 'catching up');
  const troubled = all.filter(troubleOf).map(it => badge(`${it.id} is ${troubleOf(it)}`, 'warn'));
  return troubled.length > 0 ? lines(troubled) : badge(`${all.length} of ${all.length} answer`, 'good');
}
