// The peers: whether one can be stopped, their load, and the ledgers and shards that they hold.

import { badge, el, number, symbolOf, table, toneOf } from './dom.js';
import { isLedger, leader, replicas } from './replication.js';

const MAX_LABEL = 22;
const isPresent = peer => peer.status === 'up' || peer.status === 'suspect';

export const peers = ({ live }) => [
  el('h1', 'Peers'),
  live('/v1/status', status => el('div.card', status.safeToStopOne
    ? badge('It is safe to stop one peer.', 'good')
    : badge(`Do not stop a peer: ${status.notSafeBecause}.`, 'warn'))),
  live('/v1/peers', all => [
    all.length > 1 && graph(all),
    table(all, 'This peer knows no peers yet.', {
      Peer: it => it.id,
      Status: it => [badge(it.status), it.why && el('div.small', it.why)],
      Zone: it => it.zone,
      Address: it => it.address,
      Running: it => isPresent(it) && it.load.slots !== undefined && `${it.load.running} of ${it.load.slots}`,
      Latency: it => isPresent(it) && it.latencyMs && `${number(it.latencyMs)} ms`,
      Reputation: it => number(it.reputation),
      Capabilities: it => it.capabilities.join(', '),
    }),
  ]),
  el('h2', 'Ledgers'),
  el('p.quiet', 'A ledger keeps tasks, and its leader gives them to workers.'),
  live('/v1/consensus', all => table(all.filter(isLedger).map((it, i) => ({ ...it, id: i })), 'There is no ledger yet.', {
    Ledger: it => `Ledger ${it.id}`,
    Leader: leader,
    Replicas: replicas,
  })),
  el('h2', 'Shards'),
  el('p.quiet', 'A shard makes one peer responsible for a ledger, for tasks with hash placement, or for schedules.'),
  live('/v1/status', ({ shards }) => table(shards, 'No peer hosts a shard now.', {
    Peer: it => it.peer,
    Ledgers: share(shards, 'ledgers'),
    'Hash placement': share(shards, 'hash'),
    Schedules: share(shards, 'schedules'),
  })),
];

function share(shards, type) {
  const max = shards.reduce((sum, it) => sum + it[type], 0);
  return it => [el('meter', { value: it[type], max: max || 1, 'aria-hidden': 'true' }), ` ${it[type]} of ${max}`];
}

/** Draws the peers on a circle. A band joins the peers of a zone, and lines join neighbours. */
export function graph(all) {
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

/** Shortens a label in the middle, because ids differ at both ends. */
const shortened = text => text.length <= MAX_LABEL ? text : `${text.slice(0, MAX_LABEL / 2)}…${text.slice(1 - MAX_LABEL / 2)}`;

function node({ id, zone, status, x, y }) {
  const labelY = y < -1 ? y - 48 : y + 42;
  return el('g',
    el('title', `${id} in zone ${zone}`),
    el(`g.${toneOf(status)}`,
      el(status === 'up' ? 'circle' : 'circle.broken', { cx: x, cy: y, r: 17 }),
      el('text', { x, y: y + 5 }, symbolOf(status))),
    el('text', { x, y: labelY }, shortened(id)),
    el('text.quiet', { x, y: labelY + 16 }, shortened(`${status} · zone ${zone}`)));
}
