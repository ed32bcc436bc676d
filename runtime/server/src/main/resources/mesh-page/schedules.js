// The schedules.

import { el, table, time } from './dom.js';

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
