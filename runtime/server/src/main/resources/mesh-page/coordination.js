// Decisions, locks and schedules.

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

export const locks = ({ live }) => [
  el('h1', 'Locks'),
  live('/v1/locks', all => table(all, 'Nobody holds or waits for a lock.', {
    Lock: it => [it.name, it.permits && ` (${it.permits} permits)`],
    Holders: it => [lines(it.holders.map(holder => [claim(holder), `, token ${holder.token}`])), rest(it.moreHolders)],
    Waiting: it => [lines(it.waiting.map((waiter, i) => [`${i + 1}. `, claim(waiter)])), rest(it.moreWaiting)],
  })),
];

const rest = count => count && el('div.quiet', `and ${count} more`);
const claim = ({ owner, mode, since }) => [owner, mode === 'shared' && ' (shared)', ' since ', time(since)];

const SHOWN_SCHEDULES = 200;

export const schedules = ({ live }) => [
  el('h1', 'Schedules'),
  live(`/v1/schedules?limit=${SHOWN_SCHEDULES}`, (all, more) => [table(all, 'There are no schedules. “mesh schedule add” makes one.', {
    Schedule: it => it.name,
    When: it => [el('code', it.when), ` ${it.zone}`],
    'Next time': it => it.paused ? 'paused' : time(it.next),
    'Last run': it => it.runs.length > 0 && [time(it.runs[0].time), ` ${it.runs[0].outcome}`],
    Kind: it => it.task.kind,
    'If missed': it => it.missed,
    Overlap: it => it.overlap,
  }), more && el('p', `These are the first ${all.length}. “mesh schedule list” shows all.`)]),
];
