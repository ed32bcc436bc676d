// Turns the events of a task into spans: its attempts, and the waits before them. spans.js says what a span is.

import { attemptOf } from './taskapi.js';

const isStart = event => event.status === 'awarded' || event.status === 'running';

/** Returns the times at which the mesh has given the task to a worker, or has seen its handler start. */
export const runStartsOf = task => task.history.filter(isStart).map(it => Date.parse(it.time));

/** Returns the times at which an attempt has failed, or has lost its worker. */
export const failureTimesOf = task => task.history
  .filter(it => it.status === 'failed' || it.status === 'queued' && it.attempt > 0).map(it => Date.parse(it.time));

export function attemptSpans(task) {
  const spans = [];
  let queuedAt;
  let attempt;
  const add = span => spans[spans.push({ shape: 'attempts', key: `event ${spans.length}`, ...span }) - 1];
  task.history.forEach((event, index) => {
    const { status, note, peer } = event;
    const at = Date.parse(event.time);
    const label = `attempt ${attemptOf(event)}`;
    if (isStart(event)) {
      if (!attempt && at > queuedAt) add({ type: 'wait', label: `wait before ${label}`, from: queuedAt, to: at });
      attempt ??= add({ type: 'attempt', label, from: at });
      attempt.peer = peer ?? attempt.peer;
      queuedAt = undefined;
    } else if (status === 'queued' && event.attempt === 0) {
      if (index > 0) add({ type: 'mark', shape: undefined, label: note, from: at, to: at });
      // The mark of missing attempts has no time of its own, and a repair may come at any time.
      queuedAt = index === 0 || task.history[index - 1].status === 'failed' && at > Date.parse(task.history[index - 1].time) ? at : undefined;
    } else {
      const isFailure = status === 'queued' || status === 'failed';
      if (!attempt && status !== 'queued' && at > queuedAt) {
        add({ type: 'wait', label: 'wait for a start', from: queuedAt, to: at });
      }
      const ended = attempt ?? add({ type: 'mark', label: status === 'queued' ? label : 'end', from: at });
      Object.assign(ended, { to: at, peer, outcome: isFailure ? 'failed' : status }, isFailure ? { failure: note ?? '' } : { remark: note });
      attempt = undefined;
      queuedAt = status === 'queued' ? at : undefined;
    }
  });
  if (queuedAt !== undefined) add({ type: 'wait', label: 'wait for a start', from: queuedAt });
  if (spans.length > 0) spans.at(-1).shape = undefined;
  return spans;
}
