// The alerts on the work, and the failed tasks grouped by their errors. The overview embeds both.

import { call } from './api.js';
import { ago, badge, el, fill, form, number } from './dom.js';

const ALERTS_OF_TYPE = 3;
const GROUPS_SHOWN = 5;
const KINDS_SHOWN = 3;

const tasksOf = (status, kind) => `#/tasks?${new URLSearchParams({ status, kind })}`;
const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? '' : 's'}`;
const joined = items => items.flatMap((item, i) => i ? [', ', item] : [item]);
const folded = (label, items) => items.length > 0 && el('details.folded', el('summary', label), items);

/** The tone and the words of each type of alerts, and the link to its subject. */
const TYPES = {
  'sealed': { tone: 'bad', topic: 'the seal' },
  'stalled-ledger': { tone: 'bad', topic: 'stalled ledgers' },
  'unhandled': { tone: 'bad', topic: 'kinds that nobody handles', label: 'Show the waiting tasks', href: kind => tasksOf('queued', kind) },
  'stuck-task': { tone: 'bad', topic: 'stuck tasks', label: 'Show the task', href: id => `#/tasks/${id}` },
  'blocked-key': { tone: 'bad', topic: 'blocked keys', label: 'Show the key', href: key => `#/keys/${encodeURIComponent(key)}` },
  'waiting-for-fix': { tone: 'warn', topic: 'tasks that wait for a fix', label: 'Show the waiting tasks', href: kind => tasksOf('queued', kind) },
  'key-space': { tone: 'warn', topic: 'the space of keys', label: 'Show the keys', href: () => '#/keys?largestFirst=true' },
  'long-history': { tone: 'warn', topic: 'long histories', label: 'Show the task', href: id => `#/tasks/${id}` },
  'slow-stop': { tone: 'warn', topic: 'slow stops', label: 'Show the task', href: id => `#/tasks/${id}` },
  'failing-worker': { tone: 'warn', topic: 'failing workers', label: 'Show the workers', href: () => '#/workers' },
  'backlog': { tone: 'warn', topic: 'backlogs', label: 'Show the waiting tasks', href: kind => tasksOf('queued', kind) },
  'late-schedule': { tone: 'warn', topic: 'late schedules', label: 'Show the schedule', href: name => `#/schedules/${encodeURIComponent(name)}` },
  'failures': { tone: 'bad', topic: 'new failures', label: 'Show the failed tasks', href: kind => tasksOf('failed', kind) },
};

/** Shows the alerts in an answer of /v1/status or /v1/overview. */
export function alerts({ alerts: all = [], moreAlerts, uncheckedAlerts = [] }) {
  const isFirst = alert => all.filter(it => it.type === alert.type).indexOf(alert) < ALERTS_OF_TYPE;
  const others = all.filter(it => !isFirst(it));
  const unchecked = uncheckedAlerts.map(type => TYPES[type]?.topic ?? type);
  return el('div.alerts',
    all.filter(isFirst).map(alertCard),
    folded(counted(others.length, 'more alert'), others.map(alertCard)),
    moreAlerts > 0 && el('p.quiet', `Not listed: ${counted(moreAlerts, 'more alert')}.`),
    unchecked.length > 0 && el('p.quiet', `Not checked, for lack of an answer: ${unchecked.join(', ')}.`));
}

function alertCard({ type, subject, what, remedy }) {
  const { tone = 'warn', label, href } = TYPES[type] ?? {};
  return el(`div.card.alert.is-${tone}`, { 'data-key': `${type} ${subject}` },
    el('p.what', badge(what, tone)),
    el('p.remedy', 'What to do: ', withCommands(remedy)),
    href && el('a', { href: href(subject) }, label));
}

/** Marks the commands in a remedy: those in quotes, and those after a colon. */
const withCommands = remedy =>
  remedy.split(/'(mesh [^']+)'|(?<=: )(mesh .+?)(?=; or |$)/).map((part, i) => i % 3 && part ? el('code', part) : part);

/** Shows an answer of /v1/failures. */
export function failures({ failed, examined, groups = [], moreGroups } = {}) {
  const others = groups.slice(GROUPS_SHOWN);
  return el('section.failures',
    el('h2', { hidden: groups.length === 0 }, 'Failures by error'), // keeps its place, and so does the outcome
    el('div', { role: 'status' }, el('output')),
    groups.slice(0, GROUPS_SHOWN).map(groupCard),
    folded(counted(others.length, 'more error'), others.map(groupCard)),
    moreGroups > 0 && el('p.quiet', `Not listed: ${counted(moreGroups, 'rarer error')}.`),
    examined < failed && el('p.quiet',
      `These are the newest ${number(examined)} of ${number(failed)} failed tasks. "Run again" also finds the older ones.`));
}

function groupCard(group) {
  const kinds = group.kinds.slice(0, KINDS_SHOWN).map(kind => el('a', { href: tasksOf('failed', kind) }, kind));
  const examples = group.examples.map(id => el('a', { href: `#/tasks/${encodeURIComponent(id)}` }, id));
  return el('div.card.failure', { 'data-key': group.id },
    el('p.count', counted(group.count, 'task')),
    el('div',
      el('pre', group.error || '(no message)'),
      el('p.quiet.small',
        'Kind ', joined(kinds), group.kinds.length > KINDS_SHOWN && ` and ${group.kinds.length - KINDS_SHOWN} more`,
        ' · last ', ago(group.latest), ' · such as ', joined(examples)),
      group.permanent > 0 && el('p.small', permanence(group))),
    form('Run again', (_, report) => runAgain(group, report)));
}

function permanence({ count, permanent }) {
  const which = permanent < count ? ` ${number(permanent)} of these tasks` : '';
  return `The handler says that a retry cannot help${which}. Change the handler or what it needs first, or submit corrected tasks.`;
}

/** Reports the outcome above the groups, because the group's own card goes away. */
async function runAgain(group, report) {
  const outcome = document.querySelector('.failures > div > output');
  const total = { retried: 0, refused: 0, handled: 0 };
  let next, problem;
  try {
    do {
      const after = next ? `?after=${encodeURIComponent(next)}` : '';
      const answer = await call('POST', `/v1/failures/${group.id}/retry${after}`, {});
      total.retried += answer.retried;
      total.refused += answer.refused;
      total.handled += answer.handled ?? 0;
      total.refusal ??= answer.refusal;
      next = answer.next;
      report(`${number(total.retried)} so far`);
    } while (next);
  } catch (failure) {
    problem = badge(failure.message, 'bad');
  }
  fill(outcome,
    (total.retried > 0 || !problem) && el('p', badge(`Started again: ${counted(total.retried, 'task')}`, 'good')),
    total.refused > 0 && el('p', badge(`Refused: ${counted(total.refused, 'task')}; ${total.refusal}`, 'bad')),
    total.handled > 0 && el('p', badge(`Left out: ${counted(total.handled, 'task')} whose failure a parent has handled`, 'warn')),
    problem && el('p', problem));
}
