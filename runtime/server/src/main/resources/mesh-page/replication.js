// The replicated logs, and the peers that hold them.

import { badge, el, lines, number, table, time } from './dom.js';

export const replication = ({ live }) => [
  el('h1', 'Replication'),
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
