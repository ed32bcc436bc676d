// The replication groups, and the peers that hold them.

import { badge, el, number, table, time } from './dom.js';

const SERVICES = new Map([['mesh/locks', 'locks and sessions'], ['mesh/decisions', 'decisions'], ['mesh/pbft-decisions', 'decisions']]);

export const isLedger = group => group.name === '$tasks';
export const leader = group => group.leader ?? group.primary ?? badge('none', 'bad');

export const replication = ({ live }) => [
  el('h1', 'Replication'),
  el('p.quiet', 'Each replication group keeps a part of the data on several peers, and takes writes while a majority of them answers.'),
  live('/v1/consensus', all => table(all.map(it => ({ ...it, id: it.group })), 'There are no replication groups yet.', {
    'Replication group': it => [it.group, it.name && it.name !== it.group && el('span.quiet', ` ${it.name}`)],
    Keeps: contentOf,
    Protocol: it => it.protocol === 'pbft' ? `pBFT, tolerates ${it.tolerates}` : 'Raft',
    Leader: leader,
    'Term or view': it => it.term ?? it.view,
    Commit: it => number(it.commit),
    Lag: it => number(it.lag),
    Replicas: it => members(it.members),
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

function contentOf(group) {
  if (isLedger(group)) return 'tasks';
  if (group.name) return SERVICES.get(group.name) ?? 'a state machine';
  return group.group === '0' ? 'the directory' : 'memory and events';
}

const troubleOf = it => (!it.reachable && 'silent') || (it.faulty && 'faulty')
  || (it.role === 'unreadable' && 'unreadable') || (!it.voter && 'catching up');
const member = it => troubleOf(it) ? badge(`${it.id} is ${troubleOf(it)}`, 'warn') : badge(it.id, 'good');

export const replicas = group => el('div.chips', group.members.map(member));

function members(all) {
  const troubled = all.filter(troubleOf);
  return troubled.length > 0 ? el('div.chips', troubled.map(member)) : badge(`${all.length} of ${all.length} answer`, 'good');
}
