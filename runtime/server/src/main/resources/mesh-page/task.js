// The page of one task.

import { call, exactJson, hasRole, lookUp } from './api.js';
import { EXACT, showCall } from './calls.js';
import { firstFailureOf } from './causes.js';
import { badge, confirmed, el, elapsed, field, fill, fineDuration, form, time } from './dom.js';
import { followRelatives, graph } from './graph.js';
import { history } from './history.js';
import { formatted } from './json.js';
import { error, output, result, terminal } from './output.js';
import { repairButton, supplyForm } from './repairs.js';
import { frames } from './stacks.js';
import { followStream } from './stream.js';
import {
  attemptOf, cancel, holderOf, isOpen, keyLink, listAddress, retry, retryRefusalOf, signal, stateWord, stepOf, tagLinks, taskLink, taskPath,
  withPlaceAtKey,
} from './taskapi.js';
import { followTimeline } from './timeline.js';
import { unreadSignals } from './unread.js';
import { download } from './values.js';
import { VOTE_KIND, followVotes } from './votes.js';

export function task({ id, query, live, closed }) {
  if (query.get('view') === 'history') return history(id, query);
  const votes = el('section');
  const stream = el('section.stream');
  const values = el('div');
  const causes = el('div.causes');
  const links = el('div');
  const events = el('section');
  const facts = el('div');
  let peers = [];
  let latest;
  let relatives;
  let followers;

  function showRelated() {
    fill(links, latest && relatives && graph(latest, relatives));
    fill(facts, latest && summary(latest, peers));
    showTimeline({ task: latest, children: relatives?.children, peers });
  }
  const showTimeline = followTimeline(events, closed);
  // Without the list of peers, every holder is called a worker, which a peer also is.
  call('GET', '/v1/peers', undefined, closed).catch(() => []).then(all => {
    peers = all.map(it => it.id);
    showRelated();
  });
  const onChange = followRelatives(links, found => {
    relatives = found;
    showRelated();
  });
  async function show(it) {
    latest = it;
    onChange(it);
    showRelated();
    fill(causes, failures(it));
    fill(values, contents(it));
    followers ??= [followVotes(votes, () => latest, closed), followStream(stream, () => latest, closed)];
    return hasRole('work') && actions(await withPlaceAtKey(it, lookUp));
  }
  function showProblem(message) {
    latest = undefined;
    fill(causes);
    fill(values);
    showRelated();
    return el('p.card', badge(message, 'bad'));
  }
  return el('div.task',
    el('h1', `Task ${id}`),
    facts,
    causes,
    live(taskPath(id), show, showProblem),
    votes,
    stream,
    events,
    values,
    live(`${taskPath(id)}/handler`, handler, () => ''),
    links);
}

const fact = (label, value) => value && el('div', el('dt.quiet.small', label), el('dd', value));

function summary(it, peers) {
  const realTask = stepOf(it, 'call:')?.preview;
  const skipped = stepOf(it, 'terminated:')?.preview;
  return el('div.card',
    el('p.large', badge(stateWord(it))),
    it.why && el('p', el('strong', 'Why it waits: '), output(it.why)),
    it.stopping && el('p', 'It ends when its work has stopped and is undone.'),
    it.stuck && el('p', 'Its work is neither finished nor undone. Fix the cause and run it again, supply an outcome, or terminate it.'),
    skipped && el('p', el('strong', 'Terminated, and not undone: '), skipped.split(' ').map(showCall).join(', ')),
    it.permanent && !it.stuck && !it.retryRefusal && el('p', 'Its handler has said that a retry cannot help.'),
    it.retryRefusal && el('p', el('strong', 'The mesh refuses a retry: '), output(it.retryRefusal)),
    it.progress && el('p', el('strong', 'Progress: '), output(it.progress)),
    el('dl.facts',
      fact('Kind', el('a', { href: listAddress({ kind: it.kind }) }, it.kind)),
      fact('Group', it.group && el('a', { href: listAddress({ group: it.group }) }, it.group)),
      fact('Tags', tagLinks(it)),
      fact('Key', it.serialKey && [keyLink(it.serialKey), it.serialMode && ` (${it.serialMode})`]),
      fact('Tenant', it.fairTenant && [it.fairTenant, it.fairWeight && ` (weight ${it.fairWeight})`]),
      fact('Replaces', it.replaces && taskLink(it.replaces)),
      fact('Superseded by', it.supersededBy && taskLink(it.supersededBy)),
      fact('Stands in for', realTask && taskLink(realTask)),
      times(it),
      fact('Attempt', it.peer && `${attemptOf(it)} at ${holderOf(it.peer, peers)}`),
      fact('Wake-ups', it.wakeUps && `${it.wakeUps}`),
      fact('Fencing token', it.peer && `${it.token}`)));
}

/**
 * The fields `submitted` and `started` describe only the latest retry by hand and the latest run. The events have the first ones.
 * RunTimes.java has the same rules for `mesh task`.
 */
function times({ history: events, started, ended, notBefore, deadline, attempt, status }) {
  const submitted = events[0].time;
  const upToEnd = from => fineDuration(Math.max(0, Date.parse(ended) - Date.parse(from)));
  const hasYetToStart = status === 'awarded' && attempt === 1;
  const first = attempt > 1 || !started ? events.find(it => it.status === 'awarded' && !hasYetToStart)?.time : started;
  return [
    fact('Submitted', time(submitted)),
    fact('Not before', time(notBefore)),
    fact('Deadline', time(deadline)),
    fact('Started', time(first)),
    fact('Ended', time(ended)),
    fact('Duration', ended ? upToEnd(submitted) : [elapsed(submitted), ' so far']),
    fact('Run time', first && ended && upToEnd(first)),
    fact('Last run', attempt > 1 && started && ended && upToEnd(started)),
  ];
}

function actions(it) {
  const send = async ({ name, value }) => await signal(it.id, name, value) && `The signal ${name} was sent.`;
  const undo = async () => {
    if (!confirmed(`Cancel ${it.id}? It cannot run again afterwards.`)) return '';
    return await cancel(it.id) ? '' : 'The task has nothing to clean up.';
  };
  const has = name => Boolean(stepOf(it, name));
  const isProxy = has('call:');
  const hasUndone = has('unwind:') || (has('cancelled:') && !it.stuck);
  const isTerminated = has('terminated:');
  const mayRetry = it.status === 'failed' && !retryRefusalOf(it) && !it.payloadDropped;
  const mayCleanUp = it.status === 'failed' && it.steps?.length > 0 && !it.payloadDropped && !(it.hasPassedKey && has(EXACT));
  return el('div.row.spread',
    isOpen(it) && !it.stopping && form('Cancel', async () => confirmed(`Cancel ${it.id}?`) && await cancel(it.id) && ''),
    isOpen(it) && it.kind !== VOTE_KIND && !isProxy && form('Send signal', send,
      field('Signal', { name: 'name', value: it.awaitedSignals?.[0], required: true }),
      field('Value', { name: 'value', placeholder: 'text or JSON' })),
    mayCleanUp && !hasUndone && !isProxy && form('Cancel and clean up', undo),
    mayRetry && form('Run again', async () => await retry(it.id) && ''),
    it.stuck && mayRetry && supplyForm(it.id),
    (isOpen(it) || it.stuck) && !isProxy && !isTerminated && repairButton('Terminate…', it.id, 'terminate'),
    !isOpen(it) && !it.stuck && !it.blocksKey && repairButton('Delete…', it.id, 'delete'));
}

/** A long text scrolls in its box, so the keyboard must reach the box. */
const block = (title, content) =>
  el('section', content && [el('h2', title), el('div.card.text', { tabindex: content.localName !== 'form' && 0 }, content)]);
const verbatim = text => text && el('pre', text);

/** Shows the failures in the order in which they happened. */
function failures(it) {
  const first = firstFailureOf(it);
  const message = !it.supersededBy && it.error;
  const stack = first ? first.laterStack : it.stack;
  const fields = Object.keys(it.failure?.fields ?? {}).length > 0 && JSON.stringify(it.failure.fields);
  const title = it.stuck ? 'Why it is stuck' : it.status === 'failed' ? 'Error' : 'Error of an earlier attempt';
  return [
    block('First failure', first && [error(first.message), frames(first.stack)]),
    block(message ? title : 'Latest exception', (message || stack) && [message && error(message), frames(stack)]),
    block(`Exception ${it.failure?.type}`, fields && formatted(fields)),
  ];
}

const contents = it => [
  block('Warnings', verbatim(it.warnings?.join('\n'))),
  unreadSignals(it),
  block('Payload', it.payloadDropped
    ? el('p.quiet', 'It is no longer kept.')
    : download(it.id, 'payload', it.payload) ?? formatted(it.payload)),
  block('Payload, in Base64', verbatim(it.payloadBase64)),
  block('Result', it.result && (download(it.id, 'result', it.result) ?? result(it.result, it.kind))),
  block('Result, in Base64', verbatim(it.resultBase64)),
  block('Published state', formatted(exactJson(it, 'state') ?? stepOf(it, 'state:')?.preview)),
];

const handler = ({ output: text, stack }) => [
  block('Output so far', text && el('pre', terminal(text))),
  block('Stack of the running handler', verbatim(stack.join('\n'))),
];
