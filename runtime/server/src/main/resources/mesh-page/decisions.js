// The decisions and their votes.

import { badge, el, preview, table, time } from './dom.js';
import { taskLink } from './taskapi.js';
import { ballot, needed } from './votes.js';

const MAX_DECISIONS = 100;

export const decisions = ({ live }) => [
  el('h1', 'Decisions'),
  live('/v1/decisions', all => [
    table(all.slice(0, MAX_DECISIONS), 'There are no decisions. “mesh propose” begins one.', {
      Motion: it => [preview('div', it.body), el('div.quiet.small', it.type && `${it.type} · `, it.id)],
      Status: it => [badge(it.status), (it.task || it.delivery) && el('div.small', delivery(it)), reason(it)],
      Votes: ballot,
      Needed: needed,
      Protocol: it => it.protocol,
      Deadline: it => time(it.deadline),
    }),
    all.length > MAX_DECISIONS && el('p.quiet', `These are the newest of ${all.length}. “mesh decision” lists all.`),
  ]),
];

const reason = it => it.protocol === 'pbft' && it.note && el('div.small', it.note);

const delivery = ({ task, delivery: note }) => task ? taskLink(task, 'Show its task') : note;
