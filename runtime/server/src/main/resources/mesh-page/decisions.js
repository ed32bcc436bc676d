// The decisions and their votes.

import { badge, el, firstLines, preview, table, time } from './dom.js';
import { taskLink } from './taskapi.js';

const MAX_DECISIONS = 100;
const MAX_VOTERS = 5;

export const decisions = ({ live }) => [
  el('h1', 'Decisions'),
  live('/v1/decisions', all => [
    table(all.slice(0, MAX_DECISIONS), 'There are no decisions. “mesh propose” begins one.', {
      Motion: it => [preview('div', it.body), el('div.quiet.small', it.type && `${it.type} · `, it.id)],
      Status: it => [badge(it.status), it.delivery && el('div.small', delivery(it))],
      Votes: it => el('div.votes',
        it.voters.length > MAX_VOTERS && tally(it),
        firstLines(it.voters.map(voter => [voteOf(it, voter), ` ${voter}`]), MAX_VOTERS)),
      Needed: it => `${Math.round(100 * it.threshold)} %`,
      Protocol: it => it.protocol,
      Deadline: it => time(it.deadline),
    }),
    all.length > MAX_DECISIONS && el('p.quiet', `These are the newest of ${all.length}. “mesh decision” lists all.`),
  ]),
];

const delivery = ({ task, delivery: note }) => task ? taskLink(task, 'Show its task') : note;

function tally({ voters, votes }) {
  const count = approves => Object.values(votes).filter(it => it === approves).length;
  return el('div', `${count(true)} yes and ${count(false)} no of ${voters.length}`);
}

function voteOf({ votes }, voter) {
  if (!Object.hasOwn(votes, voter)) return badge('not voted');
  return badge(votes[voter] ? 'yes' : 'no');
}
