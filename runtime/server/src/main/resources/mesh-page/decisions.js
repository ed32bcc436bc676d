// The decisions and their votes.

import { badge, el, lines, table, time } from './dom.js';

const MAX_DECISIONS = 100;

export const decisions = ({ live }) => [
  el('h1', 'Decisions'),
  live('/v1/decisions', all => [
    table(all.slice(0, MAX_DECISIONS), 'There are no decisions. “mesh propose” begins one.', {
      Motion: it => [el('div', it.body.slice(0, 300)), el('div.quiet.small', it.type && `${it.type} · `, it.id)],
      Status: it => [badge(it.status), it.delivery && el('div', it.delivery)],
      Votes: it => lines(it.voters.map(voter => [voteOf(it, voter), ` ${voter}`])),
      Needed: it => `${Math.round(100 * it.threshold)} %`,
      Protocol: it => it.protocol,
      Deadline: it => time(it.deadline),
    }),
    all.length > MAX_DECISIONS && el('p.quiet', `These are the newest of ${all.length}. “mesh decision” lists all.`),
  ]),
];

function voteOf({ votes }, voter) {
  if (!Object.hasOwn(votes, voter)) return badge('not voted');
  return badge(votes[voter] ? 'yes' : 'no');
}
