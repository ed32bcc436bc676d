// The votes on a decision with their buttons, and the open decisions that a workflow waits for.

import { call, mayActAs, pause } from './api.js';
import { ago, badge, confirmed, el, fill, firstLines, form, preview } from './dom.js';
import { isOpen, list, taskLink } from './taskapi.js';

export const VOTE_KIND = 'mesh.vote';
const MAX_VOTERS = 5;
const MAX_DECISIONS = 10;
const PAUSE_MILLIS = 2000;

const decisionPath = id => `/v1/decisions/${encodeURIComponent(id)}`;

/** A workflow asks for an exact number of approvals. */
export const needed = ({ type, threshold, voters }) => type?.startsWith('task:')
  ? `${Math.round(threshold * voters.length)} of ${voters.length}`
  : `${Math.round(100 * threshold)} %`;

export const ballot = decision => el('div.votes',
  decision.voters.length > MAX_VOTERS && tally(decision),
  firstLines(decision.voters.map(voter => voteOf(decision, voter)), MAX_VOTERS));

function tally({ voters, votes }) {
  const count = approves => Object.values(votes).filter(it => it === approves).length;
  return el('div', `${count(true)} yes and ${count(false)} no of ${voters.length}`);
}

function voteOf({ id, status, body, votes }, voter) {
  if (Object.hasOwn(votes, voter)) return [badge(votes[voter] ? 'yes' : 'no'), ` ${voter}`];
  const button = (label, approve) => form(label, async () =>
    confirmed(`${label} as ${voter}? A vote cannot be changed.\n\n${body}`) &&
    await call('POST', `${decisionPath(id)}/votes`, { voter, approve }) && 'Counted.');
  return el('div.voter', { role: 'group', 'aria-label': voter },
    el('span', badge('not voted'), ` ${voter}`),
    status === 'open' && mayActAs(voter) && [button('Approve', true), button('Reject', false)]);
}

/** Shows the open votes of a task and of its descendants until `signal` aborts. `latest` returns the task, if there is one. */
export async function followVotes(element, latest, signal) {
  while (!signal.aborted) {
    if (!document.hidden) {
      fill(element, await decisionsOf(latest()).then(cards, failure =>
        element.hasChildNodes() && el('p.card', badge(`The votes cannot be read: ${failure.message}`, 'warn'))));
    }
    await pause(PAUSE_MILLIS);
  }
}

async function decisionsOf(task) {
  if (!task || !isOpen(task) || !task.steps?.length) return [];
  const filter = { kind: VOTE_KIND, status: 'queued', idPrefix: `${task.id}:`, withState: true, limit: MAX_DECISIONS };
  const votes = task.kind === VOTE_KIND ? [task] : await list(filter);
  const isOfCopy = vote => /:copy(\.\d+)?:/.test(vote.id.slice(task.id.length));
  const own = votes.filter(it => it.state?.decision && !isOfCopy(it));
  const decisions = await Promise.all(own.map(it => call('GET', decisionPath(it.state.decision))));
  return decisions.filter(it => it.status === 'open');
}

const cards = decisions => decisions.length > 0 && [
  el('h2', 'Waits for a vote'),
  decisions.map(it => el('div.card', { 'data-key': it.id },
    preview('p', it.body),
    el('p.quiet.small', taskLink(it.task), ` · ${needed(it)} must approve. The vote ends `, ago(it.deadline), '.'),
    ballot(it))),
  decisions.length === MAX_DECISIONS && el('p.quiet', 'There may be more among the ', el('a', { href: '#/decisions' }, 'decisions'), '.'),
];
