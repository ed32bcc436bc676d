// The page of one task.

import { badge, el, field, fill, form, time } from './dom.js';
import { followRelatives, graph } from './graph.js';
import { error, output, result } from './output.js';
import { attemptOf, between, cancel, isOpen, keyLink, listAddress, retry, signal, taskLink, taskPath } from './taskapi.js';
import { timeline } from './timeline.js';

export function task({ id, live }) {
  const links = el('div');
  const events = el('div');
  let latest;
  let relatives;

  function showRelated() {
    fill(links, latest && relatives && graph(latest, relatives));
    fill(events, latest && [el('h2', 'Timeline'), timeline(latest, relatives?.children ?? [])]);
  }
  const onChange = followRelatives(links, found => {
    relatives = found;
    showRelated();
  });
  function show(it) {
    latest = it;
    onChange(it);
    showRelated();
    return [summary(it), actions(it), contents(it)];
  }
  function showProblem(message) {
    latest = undefined;
    showRelated();
    return el('p.card', badge(message, 'bad'));
  }
  return el('div.task',
    el('h1', `Task ${id}`),
    live(taskPath(id), show, showProblem),
    live(`${taskPath(id)}/handler`, handler, () => ''),
    links,
    events);
}

function summary(it) {
  const fact = (label, value) => value && el('div', el('dt.quiet.small', label), el('dd', value));
  const realTask = it.steps?.find(step => step.name === 'call:')?.preview;
  return el('div.card',
    el('p.large', badge(it.status)),
    it.why && el('p', el('strong', 'Why it waits: '), output(it.why)),
    it.permanent && el('p', 'Its handler has said that a retry cannot help.'),
    it.progress && el('p', el('strong', 'Progress: '), output(it.progress)),
    el('dl.facts',
      fact('Kind', el('a', { href: listAddress({ kind: it.kind }) }, it.kind)),
      fact('Group', it.group && el('a', { href: listAddress({ group: it.group }) }, it.group)),
      fact('Key', it.serialKey && [keyLink(it.serialKey), it.serialMode && ` (${it.serialMode})`]),
      fact('Tenant', it.fairTenant && [it.fairTenant, it.fairWeight && ` (weight ${it.fairWeight})`]),
      fact('Replaces', it.replaces && taskLink(it.replaces)),
      fact('Superseded by', it.supersededBy && taskLink(it.supersededBy)),
      fact('Stands in for', realTask && taskLink(realTask)),
      fact('Submitted', time(it.submitted)),
      fact('Not before', time(it.notBefore)),
      fact('Deadline', time(it.deadline)),
      fact('Started', time(it.started)),
      fact('Ended', time(it.ended)),
      fact('Run time', it.started && it.ended && between(it.started, it.ended)),
      fact('Attempt', it.peer && `${attemptOf(it)} at ${it.peer}`),
      fact('Wake-ups', it.wakeUps && `${it.wakeUps}`),
      fact('Fencing token', it.peer && `${it.token}`)));
}

function actions(it) {
  const send = async ({ name, value }) => await signal(it.id, name, value) && `The signal ${name} was sent.`;
  const undo = async () => {
    if (!confirm(`Cancel ${it.id}? It cannot run again afterwards.`)) return '';
    return await cancel(it.id) ? '' : 'The task has nothing to clean up.';
  };
  return el('div.row.spread',
    isOpen(it) && form('Cancel', async () => confirm(`Cancel ${it.id}?`) && await cancel(it.id) && ''),
    isOpen(it) && form('Send signal', send,
      field('Signal', { name: 'name', value: it.awaitedSignals?.[0], required: true }),
      field('Value', { name: 'value', placeholder: 'text or JSON' })),
    it.status === 'failed' && it.steps?.length > 0 && form('Cancel and clean up', undo),
    it.status === 'failed' && form('Run again', async () => await retry(it.id) && ''));
}

/** A long text scrolls in its box, so the keyboard must reach the box. */
const block = (title, content) =>
  el('section', content && [el('h2', title), el('div.card.text', { tabindex: 0 }, content)]);
const verbatim = text => text && el('pre', text);

const contents = it => [
  block(it.status === 'failed' ? 'Error' : 'Error of an earlier attempt', it.error && !it.supersededBy && error(it.error)),
  block('Payload', it.payloadDropped ? el('p.quiet', 'It is no longer kept.') : verbatim(it.payload)),
  block('Payload, in Base64', verbatim(it.payloadBase64)),
  block('Result', it.result && result(it.result, it.kind)),
  block('Result, in Base64', verbatim(it.resultBase64)),
  block('Published state', verbatim(it.steps?.find(step => step.name === 'state:')?.preview)),
];

const handler = ({ output: text, stack }) => [
  block('Output so far', text && el('pre', output(text))),
  block('Stack of the running handler', verbatim(stack.join('\n'))),
];
