// The alerts on the work. Alerts about the same tasks share one card.

import { lookUpRecent } from './api.js';
import { firstFailureOf } from './causes.js';
import { badge, counted, el, folding } from './dom.js';
import { headline } from './output.js';
import { keyAddress, listAddress, taskAddress, tasksPath } from './taskapi.js';

/** The most cards that one type leads, and the most alerts in one card, that are not folded. */
const SHOWN = 3;

const waiting = { label: 'Show the waiting tasks', href: kind => listAddress({ status: 'queued', kind }), about: kind => `Waiting tasks of kind ${kind}` };
const ofTask = { label: 'Show the task', href: taskAddress, about: id => `Task ${id}` };
const ended = { label: 'Show the kept tasks', href: kind => listAddress({ status: 'completed', kind }), about: kind => `Ended tasks of kind ${kind}` };
const failedOf = kind => kind && `Failed tasks of kind ${kind}`;
const likeTask = (subject, task) => failedOf(task?.kind);

/**
 * The tone and the words of each type of alerts, and the link to its subject. `about` names the tasks that an alert
 * concerns, from its subject and the task behind that. An alert without such a name has a card of its own.
 */
const TYPES = {
  'sealed': { tone: 'bad', topic: 'the seal' },
  'stalled-ledger': { tone: 'bad', topic: 'stalled ledgers' },
  'unhandled': { tone: 'bad', topic: 'kinds that nobody handles', ...waiting },
  'stuck-task': { tone: 'bad', topic: 'stuck tasks', ...ofTask, about: likeTask },
  'blocked-key': { tone: 'bad', topic: 'blocked keys', label: 'Show the key', href: keyAddress, about: likeTask },
  'waiting-for-fix': { tone: 'warn', topic: 'tasks that wait for a fix', ...waiting },
  'key-space': { tone: 'warn', topic: 'the space of keys', label: 'Show the keys', href: () => '#/keys?largestFirst=true' },
  'deleted-early': { tone: 'warn', topic: 'tasks that were deleted early', ...ended },
  'retention-at-risk': { tone: 'warn', topic: 'the space for retentions', ...ended },
  'long-history': { tone: 'warn', topic: 'long histories', ...ofTask },
  'slow-stop': { tone: 'warn', topic: 'slow stops', ...ofTask },
  'failing-worker': { tone: 'warn', topic: 'failing workers', label: 'Show the workers', href: () => '#/workers' },
  'backlog': { tone: 'warn', topic: 'backlogs', ...waiting },
  'late-schedule': { tone: 'warn', topic: 'late schedules', label: 'Show the schedule', href: name => `#/schedules/${encodeURIComponent(name)}` },
  'failures': { tone: 'bad', topic: 'new failures', label: 'Show the failed tasks', href: kind => listAddress({ status: 'failed', kind }), about: failedOf },
};

const topicOf = type => TYPES[type]?.topic ?? type;
const toneOf = type => TYPES[type]?.tone ?? 'warn';

/** Shows the alerts in an answer of /v1/status or /v1/overview, which has the worst ones first. */
export async function alerts({ alerts: all = [], moreAlerts, uncheckedAlerts = [] }) {
  const groups = groupsOf(await withTasks(all));
  const isFirst = group => groups.filter(it => it.members[0].type === group.members[0].type).indexOf(group) < SHOWN;
  const others = groups.filter(it => !isFirst(it));
  return el('div.alerts',
    groups.filter(isFirst).map(card),
    folding(counted(others.flatMap(it => it.members).length, 'more alert'), others.map(card)),
    moreAlerts > 0 && el('p.quiet', `Not listed: ${counted(moreAlerts, 'more alert')}.`),
    uncheckedAlerts.length > 0 && el('p.quiet', `Not checked, for lack of an answer: ${uncheckedAlerts.map(topicOf).join(', ')}.`));
}

/** Adds its task to the alert of a stuck task, and its head to that of a blocked key, if the peer tells them. */
async function withTasks(all) {
  const blocked = all.some(it => it.type === 'blocked-key') && await lookUpRecent('/v1/blocked-keys');
  const idOf = ({ type, subject }) =>
    type === 'stuck-task' ? subject : type === 'blocked-key' && blocked?.keys.find(it => it.key === subject)?.head;
  const ids = [...new Set(all.map(idOf).filter(Boolean))];
  const tasks = ids.length > 0 && await lookUpRecent(tasksPath(ids)) || [];
  return all.map(alert => ({ ...alert, task: tasks.find(it => it.id === idOf(alert)) }));
}

function groupsOf(all) {
  const groups = new Map();
  for (const alert of all) {
    const title = TYPES[alert.type]?.about?.(alert.subject, alert.task);
    const key = title ?? `${alert.type} ${alert.subject}`;
    groups.set(key, { key, title, members: [...groups.get(key)?.members ?? [], alert] });
  }
  return [...groups.values()];
}

/** Shows the alerts of the worst type, and folds the others, which mostly follow from those. */
function card({ key, title, members }) {
  const { type } = members[0];
  const shown = members.filter(it => it.type === type).slice(0, SHOWN);
  const rest = members.filter(it => !shown.includes(it));
  const topics = [...new Set(rest.map(it => topicOf(it.type)))].join(', ');
  return el(`div.card.alert.is-${toneOf(type)}`, { 'data-key': key },
    members.length > 1 && el('p.quiet.small', title),
    shown.map(member),
    folding(`${counted(rest.length, 'more alert')} about these tasks: ${topics}`, rest.map(member)));
}

function member({ type, subject, what, remedy, task }) {
  const { label, href } = TYPES[type] ?? {};
  const first = type === 'stuck-task' && task && firstFailureOf(task);
  return el('div.member',
    el('p.what', badge(what, toneOf(type))),
    first && el('p', 'First failure: ', el('strong', headline(first.message))),
    el('p.remedy', 'What to do: ', withCommands(remedy)),
    href && el('a', { href: href(subject) }, label));
}

/** Marks the commands in a remedy: those in quotes, and those after a colon. */
const withCommands = remedy =>
  remedy.split(/'(mesh [^']+)'|(?<=: )(mesh .+?)(?=; or |$)/).map((part, i) => i % 3 && part ? el('code', part) : part);
