// The failed tasks, grouped by their errors. The overview embeds them.

import { call, hasRole, lookUpRecent } from './api.js';
import { ago, badge, counted, el, fill, folding, form, number } from './dom.js';
import { retryRefusalOf, tasksPath, withPlaceAtKey } from './taskapi.js';

const GROUPS_SHOWN = 5;
const KINDS_SHOWN = 3;

const tasksOf = (status, kind) => `#/tasks?${new URLSearchParams({ status, kind })}`;
const joined = items => items.flatMap((item, i) => i ? [', ', item] : [item]);

/** Shows an answer of /v1/failures. */
export async function failures({ failed, examined, groups: all = [], moreGroups } = {}) {
  const groups = await Promise.all(all.map(async it => ({ ...it, refusal: await refusalOf(it) })));
  const others = groups.slice(GROUPS_SHOWN);
  return el('section.failures',
    el('h2', { hidden: groups.length === 0 }, 'Failures by error'), // keeps its place, and so does the outcome
    el('div', { role: 'status' }, el('output')),
    groups.slice(0, GROUPS_SHOWN).map(groupCard),
    folding(counted(others.length, 'more error'), others.map(groupCard)),
    moreGroups > 0 && el('p.quiet', `Not listed: ${counted(moreGroups, 'rarer error')}.`),
    examined < failed && el('p.quiet',
      `These are the newest ${number(examined)} of ${number(failed)} failed tasks. "Run again" also finds the older ones.`));
}

/** Returns why the mesh would refuse a retry of the group's newest task, if it would refuse that of each example. */
async function refusalOf({ examples }) {
  let first;
  for (const id of examples) {
    const [task] = await lookUpRecent(tasksPath([id])) ?? [];
    const refusal = task && retryRefusalOf(await withPlaceAtKey(task, lookUpRecent));
    if (!refusal) return undefined;
    first ??= refusal;
  }
  return first;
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
      group.refusal ? el('p.small', refusalText(group)) : group.permanent > 0 && el('p.small', permanence(group))),
    !group.refusal && hasRole('work') && form('Run again', (_, report) => runAgain(group, report)));
}

function refusalText({ count, examples, refusal }) {
  return count === examples.length
    ? `The mesh refuses a retry: ${refusal}.`
    : `The mesh refuses a retry of the newest ${examples.length}: ${refusal}. To try the older ones, open the list of their kind.`;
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
