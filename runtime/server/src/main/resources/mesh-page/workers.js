// The peers and programs that run tasks, their failures and drains, and the slots that the kinds need.

import { call, hasRole } from './api.js';
import { badge, confirmed, duration, el, firstLines, form, millisOf, number, preview, table } from './dom.js';

const TONES = { idle: 'good', working: 'busy', resting: 'warn', drained: 'warn', failing: 'bad' };
const MAX_UNFOLDED = 2;

export const workers = ({ live }) => [el('h1', 'Workers'), live('/v1/workers', render)];

/** Each section has one element, so that the others keep their state when it comes or goes. */
const render = list => [
  list.truncated && el('p.card', badge('Some workers or kinds are left out, because there are too many.', 'warn')),
  workerTable(list), failures(list), demand(list), drains(list),
].map(it => el('div', it));

const note = text => el('div.quiet.small', text);
const share = (part, whole) => `${number(part)} of ${number(whole)}`;
const tasksOf = kind => el('a', { href: `#/tasks?${new URLSearchParams({ kind })}` }, kind);
const section = (title, rows, columns) => rows.length > 0 && [el('h2', title), table(rows, '', columns)];
const action = button => hasRole('admin') && { Action: button };

function workerTable(list) {
  const isDrainedByName = ({ outside, name }) => list.drains.some(it => it.outside === outside && it.worker === name);
  return table(list.workers, 'The mesh knows no worker.', {
    Worker: it => [el('strong', it.id), note(it.outside ? 'program' : 'peer')],
    State: it => [badge(it.state, TONES[it.state]), it.outside && it.state === 'absent' && note(`for ${duration(millisOf(it.silentFor))}`)],
    Kinds: it => firstLines(it.kinds.map(({ kind }) => tasksOf(kind)), MAX_UNFOLDED),
    Capabilities: it => firstLines(it.capabilities, MAX_UNFOLDED),
    Load: it => [share(it.running, it.slots), it.cpuPercent !== undefined && note(`CPU ${it.cpuPercent}%`)],
    Failures: it => el(it.failures > 0 ? 'span.bad' : 'span', share(it.failures, it.tries)),
    Reputation: it => number(it.reputation),
    ...action(it => drainButton(isDrainedByName(it) ? it.name : it.id, it.outside, it.state === 'drained')),
  });
}

function failures(list) {
  const rows = list.workers.flatMap(({ id, kinds }) => kinds.map(it => ({ ...it, worker: id, id: `${id} ${it.kind}` })));
  return section('Failures and rests', rows.filter(it => it.failures > 0), {
    Worker: it => it.worker,
    Kind: it => tasksOf(it.kind),
    State: it => it.health === 'working' ? el('span.quiet', 'not resting') : badge(it.health, TONES[it.health]),
    Failures: it => share(it.failures, it.tries),
    'Last error': it => it.lastError && preview('code', it.lastError),
  });
}

function demand(list) {
  const rows = list.demand.flatMap(({ kind, atLeast, byCapabilities }) => byCapabilities.map(it => ({ ...it, kind, atLeast })));
  return section('Demand', rows, {
    Kind: it => [tasksOf(it.kind), note(it.capabilities.join(', '))],
    Running: it => number(it.running),
    Due: it => [number(it.due), it.due > 0 && note(`oldest ${duration(millisOf(it.oldestWait))}`)],
    'Needs slots': it => el('strong', number(it.slotsNeeded), it.atLeast && ' or more'),
    'Has slots': it => number(it.slots),
    'Why tasks wait': it => it.why,
  });
}

const drains = list => section('Drains of workers that have gone', list.drains.filter(it => it.gone).map(it => ({ ...it, id: it.worker })), {
  Worker: it => it.worker,
  ...action(it => drainButton(it.worker, it.outside, true)),
});

/** Both states have the same form, so that the button keeps the focus. */
function drainButton(worker, isOutside, isDrained) {
  const who = isOutside && !worker.includes('@') ? `all programs with the name ${worker}` : worker;
  async function toggle() {
    if (!confirmed(isDrained ? `Give ${who} new tasks again?` : `Keep new tasks away from ${who}?`)) return;
    await call(isDrained ? 'DELETE' : 'POST', `/v1/${isOutside ? 'workers' : 'peers'}/${encodeURIComponent(worker)}/drain`);
  }
  const button = form(isDrained ? 'Undo' : 'Drain', toggle);
  button.ariaLabel = `Drain ${worker}, or undo that`;
  return button;
}
