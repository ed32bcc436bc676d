// The life of a task in the order of time: its attempts, steps, children and signals.

import { badge, el, time } from './dom.js';
import { error, headline, output } from './output.js';
import { attemptOf, between, taskLink } from './taskapi.js';
import { download } from './values.js';

export function timeline(task, children) {
  const { history, steps = [] } = task;
  const starts = startsOf(steps);
  const named = new Set(starts.values());
  const childOf = entry => taskLink(starts.get(entry) ?? task.id + entry.slice(entry.indexOf(':')));
  const events = merge(history.map(ofHistory), [
    ...children.filter(it => !named.has(it.id)).map(it =>
      ({ time: it.submitted, title: [badge('started', 'busy'), ' ', taskLink(it.id)] })),
    ...steps.map(it => ({ time: it.time, ...ofStep(task.id, it, childOf) })).filter(it => it.title),
  ]);
  return el('ol.timeline', events.map((it, i) => el('li',
    it.title,
    el('span.quiet.small.when', time(it.time), i > 0 && ` · +${between(events[0].time, it.time)}`),
    it.detail)));
}

/** Puts steps into the history, which keeps its order. At equal times, a step is after a start and before an end. */
function merge(history, steps) {
  const at = it => Date.parse(it.time);
  const left = steps.sort((a, b) => at(a) - at(b));
  const events = [];
  for (const event of history) {
    while (left.length > 0 && at(left[0]) < at(event) + (event.isEnd ? 1 : 0)) events.push(left.shift());
    events.push(event);
  }
  return [...events, ...left];
}

/** Maps the entry of each named child to the child's id, unless the preview has cut the id. */
const startsOf = steps => new Map(steps
  .filter(it => it.name.startsWith('start:child:') && it.preview?.includes(' '))
  .map(it => [it.name.slice('start:'.length), it.preview.split(' ')[0]]));

function ofHistory(event, index, history) {
  const { time, status, peer, note } = event;
  const attempt = attemptOf(event);
  const where = peer && ` at ${peer}`;
  if (status !== 'queued') {
    // The page has the error of the last event in a box of its own.
    const detail = note && (index < history.length - 1 ? error(note) : el('pre', headline(note)));
    const isEnd = !['awarded', 'running'].includes(status);
    return { time, isEnd, detail, title: [badge(status), attempt > 0 && `, attempt ${attempt}`, where] };
  }
  return attempt > 0
    ? { time, isEnd: true, title: [badge(`attempt ${attempt} ended`, 'warn'), where], detail: note && error(note) }
    : { time, title: badge(note ?? status) };
}

/** Puts an entry of the history into words. EntryKind.java lists the entries. */
function ofStep(id, { name, peer, preview = '' }, childOf) {
  const [, prefix = '', rest] = /^(?:([^:]*):)?(.*)$/.exec(name);
  const where = peer && ` at ${peer}`;
  const detail = preview && (download(id, name, preview) ?? el('pre', output(preview)));
  const subject = entry => /^(run|child):/.test(entry) ? childOf(entry) : entry.replace(/^after:/, '');
  switch (prefix) {
    case '':
      return { title: [badge(`step ${name}`, 'good'), where], detail };
    case 'failed':
      return { title: [badge('failure of', 'bad'), ' ', subject(rest), where], detail: el('pre', messageOf(preview)) };
    case 'signal':
      return { title: badge(`signal ${rest.split(':')[0]}`, 'busy'), detail };
    case 'reply':
      return { title: badge(`replied to ${rest.split(':')[1]}`, 'good') };
    case 'start':
      return rest.startsWith('child:')
        ? { title: [badge('started', 'busy'), ' ', childOf(rest)] }
        : { title: badge(`step ${rest.split(':')[1]} will be retried`, 'warn'), detail: el('pre', preview.replace(/^\d* ?/, '')) };
    case 'run':
    case 'child':
      return { title: [badge('result of', 'good'), ' ', childOf(name)], detail };
    case 'ended':
      return { title: [preview ? badge('no result of', 'bad') : badge('new run of', 'busy'), ' ', subject(rest)], detail };
    case 'note':
      return { title: badge('warning', 'warn'), detail };
    case 'sleep':
      return { title: badge('woke from a sleep') };
    case 'timer':
      return { title: badge(`timer ${rest} is over`) };
    case 'retry':
      return { title: badge(`retry of step ${rest.split(':')[0]}`, 'busy') };
    case 'cleanup':
      return { title: [badge('is cleaned up by', 'warn'), ' ', taskLink(preview)] };
    case 'cancel':
      return { title: [badge('cleans up after', 'warn'), ' ', taskLink(preview)] };
    case 'cancelled':
      return { title: badge('the handler saw the cancel', 'warn') };
    case 'outran':
      return { title: badge('the handler has ended before the cancel; its state is stored', 'warn') };
    case 'untaken':
      return { title: badge(`${rest ? `signal ${rest}` : 'other signals'}: ${preview} not taken`, 'warn') };
    case 'handled':
      return { title: [badge('failure handled by', 'warn'), ' ', taskLink(preview)] };
    case 'omitted':
      return { title: badge(`${preview} earlier steps are not listed`) };
    case 'call':
      return { title: [badge('started', 'busy'), ' ', taskLink(preview)] };
    case 'replaces':
    case 'superseded':
    case 'state':
      return {};
    default:
      return { title: badge(`${prefix} ${rest}`), detail };
  }
}

/** Reads the message from the JSON of a failure, of which a preview may have only the beginning. */
function messageOf(preview) {
  const message = /^\{"message":"((?:[^"\\]|\\[^u]|\\u\w{4})*)/.exec(preview)?.[1];
  try {
    return output(message ? JSON.parse(`"${message}"`) : preview);
  } catch {
    return preview;
  }
}
