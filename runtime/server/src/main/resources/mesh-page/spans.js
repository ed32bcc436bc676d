// Turns the history of a task into spans of time. EntryKind.java lists the entries.
//
// An entry has one time: when the mesh stored it. So timers and children, which have an entry for their start, have two
// stored times. A step and a wait for a signal have only their end. Their start is derived: it is the latest stored time
// at which the handler could go on. But in an exact history, the outcome of a step says how long that step took.
//
// A span has a `key`, a `type` (attempt, step, wait, child or mark), a `label`, and `from` in milliseconds. It may have:
//   to         its end; missing while it lasts, or if no end is stored
//   isDerived  whether its start is derived
//   unknown    'start' or 'times', if these can be neither read nor derived; `from` then only gives the span its place
//   step       the name of the step, which all its tries share
//   shape      equal for the spans of one place in a loop; a span without it is never folded
//   goesOn     whether it is a child that is still open after the task's end
//   outcome, failure, remark, peer, task (an id to link to), entry (with its value), and request (whose reply it shows)

import { attemptSpans, failureTimesOf, runStartsOf } from './attempts.js';
import { EXACT, showCall, withoutId } from './calls.js';
import { isOpen, stateWord, textOf } from './taskapi.js';

/** The entries that only the code of a handler causes. Each shows that the handler has come so far. */
const OF_HANDLER = new Set([
  '', 'failed', 'unseen', 'taken', 'heard', 'first', 'version', 'reply', 'rejected', 'start', 'cancelled', 'unwind',
]);

/** The words for entries that have no length. Each function gets the subject and the text of its entry, and the task's id. */
const MARKS = new Map(Object.entries({
  after: id => ({ label: 'result of', task: id, hasValue: true }),
  version: name => ({ label: `version ${name}` }),
  cancel: (none, id, own) => id === own ? { label: 'told to stop' } : { label: 'cleans up after', task: id },
  unwind: (nth, why) => ({ label: nth ? 'the handler unwinds' : `unwinds after a ${why.split(' ')[0]}` }),
  stands: name => ({ label: `stands: ${showCall(name)}`, shape: `stands ${shapeOf(name)}` }),
  undone: name => ({ label: `undone: ${showCall(name)}`, shape: `undone ${shapeOf(name)}` }),
  stop: name => ({ label: name.includes(':') ? `cancels child ${showCall(nameIn(name))}` : `stops step ${showCall(name)}` }),
  aside: signal => ({ label: `sets signal ${nameIn(signal)} aside`, shape: `aside ${shapeOf(nameIn(signal))}`, hasValue: true }),
  heard: signal => ({ label: `a listener gets ${nameIn(signal)}`, shape: `heard ${shapeOf(nameIn(signal))}` }),
  rejected: signal => ({ label: `rejects ${nameIn(signal)}`, shape: `rejected ${shapeOf(nameIn(signal))}` }),
  send: name => ({ label: `signal ${name.split(':')[2]} to child ${showCall(nameIn(name))}`, shape: `send ${shapeOf(name)}` }),
  unknown: child => ({ label: `the outcome of child ${showCall(nameIn(child))} is unknown` }),
  supplied: (name, failure) => ({ label: `${failure ? 'failure' : 'result'} of ${showCall(name)} supplied`, hasValue: Boolean(failure) }),
  terminated: () => ({ label: 'terminated' }),
  cleanup: (none, id) => ({ label: 'is cleaned up by', task: id }),
  cancelled: sticky => !sticky && { label: 'the handler saw the cancel' },
  outran: () => ({ label: 'the handler has ended before the cancel; its work counts' }),
  untaken: (name, count) => ({ label: `${name ? `signal ${name}` : 'other signals'}: ${count} not taken` }),
  handled: (none, id) => ({ label: 'failure handled by', task: id }),
  omitted: (none, count) => ({ label: `${count} earlier entries are not listed` }),
  call: (none, id) => ({ label: 'stands in for', task: id }),
  original: (none, id) => ({ label: 'all before this is copied from', task: id }),
  was: (none, id) => ({ label: `had the id ${id}` }),
}));

/** Each line of `note:calls` begins with the name of a call. Other calls than steps have a colon or a sign. */
const STEP_NAME = /^[\w.~-]+$/;

const shapeOf = name => withoutId(name).replace(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d+/g, '#').replace(/\.#$/, '');
const nameIn = entry => entry.split(':')[1];

/** Returns the spans of a task by their start. `children` are the tasks under its id, which add what the history lacks. */
export function spansOf(task, entries, children) {
  const reader = new Reader(task, entries.some(it => it.name === EXACT));
  entries.filter(it => it.name !== EXACT).forEach((entry, i, all) => reader.read(entry, all[i - 1]));
  reader.finish(entries);
  children.forEach(child => reader.follow(child));
  const named = new Set(reader.spans.map(it => it.task));
  const others = children.filter(it => !named.has(it.id)).map(({ id, submitted, ended, status }) => ({
    key: id, type: 'child', label: 'task', task: id, shape: shapeOf(id),
    from: Date.parse(submitted), to: ended && Date.parse(ended), outcome: ended && status,
  }));
  return [...attemptSpans(task), ...reader.spans, ...others].sort((a, b) => a.from - b.from);
}

class Reader {
  spans = [];

  /** The latest time at which the handler could go on. */
  reached = -Infinity;

  /** Counts the steps, timers and children, to tell whether the handler has done anything since a signal came. */
  calls = 0;

  /** The spans of the timers and children without an end, by their entries. */
  started = new Map();
  signals = new Map();

  /** For each step with failed tries: their `count`, the time `dueAt` of the next one, and the span of an `unseen` failure. */
  tries = new Map();
  endedSteps = new Set();

  /** The span of the latest try of each step. */
  lastTries = new Map();

  /** The timers that were running when another call won a `first`, by their entries: the `span`, and the time `firedAt`. */
  losers = new Map();

  constructor(task, isExact) {
    this.task = task;
    this.isExact = isExact;
    this.runStarts = runStartsOf(task);
    this.failureTimes = failureTimesOf(task);
  }

  add(span) {
    this.spans.push(span);
    span.key = `${this.spans.length}`;
    return span;
  }

  /** Derives the start of something that lasted until `end`. Returns nothing without any earlier time. */
  startBefore(end, reached = this.reached) {
    const start = Math.max(reached, this.runStarts.findLast(it => it < end) ?? -Infinity);
    return start === -Infinity ? undefined : Math.min(start, end);
  }

  read(entry, previous) {
    const at = Date.parse(entry.at);
    const colon = entry.name.indexOf(':');
    const prefix = entry.name.slice(0, Math.max(0, colon));
    const subject = entry.name.slice(colon + 1);
    switch (prefix) {
      case '':
        this.endStep(subject, at, { entry, ...this.factsOfTry(entry) });
        break;
      case 'failed':
        if (!subject.includes(':')) this.endStep(subject, at, { failure: messageOf(entry), ...this.factsOfTry(entry) });
        break;
      case 'unseen':
        this.readUnseen(nameIn(entry.name), at, entry);
        break;
      case 'start':
        this.start(subject, at, entry);
        break;
      case 'sleep': case 'timer': case 'retry': case 'lost':
        this.endTimer(entry.name, at);
        break;
      case 'child': case 'run':
        this.endChild(entry.name, at, { entry });
        break;
      case 'ended':
        this.readEnded(subject, at, textOf(entry));
        break;
      case 'signal':
        this.readSignal(entry, at, previous);
        break;
      case 'first':
        if (subject.includes(':')) this.endTimeout(`timer:${subject}`, textOf(entry));
        else this.endRace(textOf(entry), at);
        break;
      case 'taken':
        this.take(subject);
        break;
      case 'reply':
        this.add({
          type: 'mark', label: `reply to ${nameIn(subject)}`, shape: `reply to ${shapeOf(nameIn(subject))}`, from: at, to: at,
          request: { name: nameIn(subject), id: this.signals.get(subject)?.id },
        });
        break;
      case 'retried':
        this.tries.forEach(it => it.unseen = undefined);
        break;
      default: {
        const mark = MARKS.get(prefix)?.(subject, textOf(entry), this.task.id);
        if (mark) this.add({ type: 'mark', from: at, to: at, entry: mark.hasValue && entry, ...mark });
      }
    }
    if (entry.name === 'cancelled:') this.stopWait(textOf(entry), at, 'cancelled');
    if (OF_HANDLER.has(prefix)) this.reached = Math.max(this.reached, at);
  }

  /** Returns the peer of a try, and its start if the entry tells it. An exact run leaves out a length of 0. */
  factsOfTry({ at, peer, tookMillis = 0 }) {
    const isTimed = this.isExact || tookMillis > 0;
    return { peer, ...isTimed && { from: Date.parse(at) - tookMillis, isDerived: false, unknown: undefined } };
  }

  /** Adds a try of a step. A try after a pause begins at the end of that pause, whatever has happened beside it. */
  addTry(name, to, fields) {
    this.countUnstoredTries(name, to ?? Infinity);
    const { count = 0, dueAt, unseen } = this.tries.get(name) ?? {};
    this.calls++;
    if (unseen) {
      // A step that starts at most once stores a failure before it starts, and its real outcome replaces that.
      if (fields.failure === unseen.failure) return unseen;
      return Object.assign(unseen, { from: unseen.to, to, failure: undefined, unknown: undefined }, fields);
    }
    const label = count > 0 || fields.isRetried ? `step ${showCall(name)}, try ${count + 1}` : `step ${showCall(name)}`;
    const from = this.startBefore(to ?? Infinity, dueAt);
    const start = from === undefined ? { from: to ?? Date.parse(this.task.submitted), unknown: 'start' } : { from, isDerived: true };
    const span = this.add({ type: 'step', step: name, label, shape: shapeOf(name), ...start, to, ...fields });
    this.lastTries.set(name, span);
    return span;
  }

  /** A try that ends its attempt has no entry. So each attempt that has failed since a try was due counts as a try. */
  countUnstoredTries(name, before) {
    const tries = this.tries.get(name);
    if (!tries || tries.unseen) return;
    const ends = this.failureTimes.filter(it => it > tries.dueAt && it < before);
    if (ends.length > 0) this.tries.set(name, { count: tries.count + ends.length, dueAt: ends.at(-1) });
  }

  endStep(name, at, fields) {
    this.addTry(name, at, fields);
    this.endedSteps.add(name);
  }

  readUnseen(name, at, entry) {
    const unseen = textOf(entry) && this.addTry(name, at, { failure: messageOf(entry), ...this.factsOfTry(entry) });
    const before = this.tries.get(name) ?? { count: 0 };
    this.tries.set(name, unseen ? { ...before, unseen } : { count: before.count + (before.unseen ? 1 : 0) });
  }

  start(name, at, entry) {
    const [prefix, subject, nth] = name.split(':');
    const [first, ...words] = textOf(entry).split(' ');
    let span;
    if (prefix === 'retry') {
      this.addTry(subject, at, { failure: words.join(' ').replace(`'${subject}': `, ''), isRetried: true });
      const count = (this.tries.get(subject)?.count ?? 0) + 1;
      this.tries.set(subject, { count });
      span = { type: 'wait', label: `wait before try ${count + 1} of ${showCall(subject)}`, shape: shapeOf(subject) };
    } else if (subject === 'mesh.until') {
      span = { type: 'mark', label: 'waits for a condition, with a time-out', shape: 'until', to: at };
    } else if (prefix === 'lost') {
      span = { type: 'wait', label: `wait for a lost try of ${showCall(subject)}`, shape: shapeOf(subject) };
    } else if (prefix === 'child' || prefix === 'run') {
      const label = words[0] === 'mesh.vote' ? 'vote' : 'child';
      span = {
        type: 'child', label: subject.includes('~') ? `${label} ${showCall(subject)}` : label,
        task: words.length > 0 ? first : undefined, shape: `${label} ${shapeOf(subject)}`,
      };
    } else {
      const signal = nth && subject !== 'mesh.timeout' ? subject : undefined;
      const label = prefix === 'sleep' ? 'sleep' : signal ? `wait for signal ${signal}` : `timer ${subject}`;
      span = { type: 'wait', label: showCall(label), signal, shape: shapeOf(signal ? `signal ${signal}` : label) };
    }
    this.calls++;
    this.started.set(name, this.add({ ...span, from: at }));
  }

  /** Ends a timer or a child. Previews lack some starts; such a span is only a mark. */
  end(name, at, orElse) {
    const span = this.started.get(name) ?? this.add({ type: 'mark', from: at, shape: shapeOf(name), ...orElse });
    this.started.delete(name);
    if (span.to === undefined) {
      span.to = at;
      this.reached = Math.max(this.reached, at);
    }
    return span;
  }

  endTimer(name, at) {
    if (this.losers.has(name)) {
      // The handler may have waited for this timer again, so it can go on from here.
      this.losers.get(name).firedAt = at;
      this.started.delete(name);
    }
    const isTimeout = this.started.get(name)?.signal && this.started.get(name).to === undefined;
    const span = this.end(name, at, { label: `${showCall(name.replace(':', ' '))} is over` });
    if (isTimeout) span.outcome = 'timed out';
    if (name.startsWith('retry:')) this.tries.set(nameIn(name), { count: 0, ...this.tries.get(nameIn(name)), dueAt: at });
  }

  endChild(name, at, fields) {
    const id = name.startsWith('after:') ? name.slice('after:'.length) : this.task.id + name.slice(name.indexOf(':'));
    const span = Object.assign(this.end(name, at, { label: 'end of', task: id }), fields);
    span.task ??= id;
    return span;
  }

  /** An empty reason says that the failed task has been retried. */
  readEnded(name, at, reason) {
    if (reason) {
      this.endChild(name, at, { failure: reason }).name = name;
      return;
    }
    const failed = this.spans.findLast(it => it.name === name);
    if (failed) this.started.set(name, this.add({ type: 'child', label: 'new run of', task: failed.task, shape: failed.shape, from: at }));
  }

  readSignal(entry, at, previous) {
    const name = nameIn(entry.name);
    const sent = `sent:${name}:`;
    const span = this.add({ type: 'mark', label: `signal ${name}`, shape: `signal ${shapeOf(name)}`, from: at, to: at, entry });
    const id = previous?.name.startsWith(sent) && !previous.name.includes('~') ? previous.name.slice(sent.length) : undefined;
    this.signals.set(entry.name, { span, id, calls: this.calls, reached: this.reached });
  }

  /** Ends the wait for a signal that has won against its time-out. */
  endTimeout(timer, winner) {
    const wait = this.started.get(timer);
    const signal = this.signals.get(winner);
    if (!wait?.signal || !signal) return;
    wait.to = Math.max(wait.from, signal.span.to);
    signal.hasWait = true;
  }

  /** Ends a wait that has no end yet, because the handler has gone on without it. Returns its span. */
  stopWait(name, at, outcome) {
    const span = this.started.get(name);
    return span?.type === 'wait' && span.to === undefined && Object.assign(span, { to: Math.max(span.from, at), outcome });
  }

  /** A `first` stores only its winner, so each running timer counts as a loser, until it wins a later one. */
  endRace(winner, at) {
    const { span, firedAt } = this.losers.get(winner) ?? {};
    if (firedAt) Object.assign(span, { to: firedAt, outcome: undefined });
    for (const name of [...this.started.keys()].filter(it => /^timer:[^:]+$/.test(it))) {
      const loser = this.stopWait(name, at, 'another call came first');
      if (loser) this.losers.set(name, { span: loser });
    }
  }

  /** Takes the end of a child from that child. The history lacks the end of a detached one, and any end after its own. */
  follow(child) {
    const span = this.spans.findLast(it => it.type === 'child' && it.task === child.id);
    if (!span || span.to !== undefined) return;
    if (child.ended) Object.assign(span, { to: Math.max(span.from, Date.parse(child.ended)), outcome: child.status });
    else if (!isOpen(this.task)) Object.assign(span, { outcome: stateWord(child), goesOn: true });
  }

  /** Makes a signal the end of a wait, unless the handler had other work between its arrival and its use. */
  take(name) {
    const { span, calls, reached, hasWait } = this.signals.get(name) ?? {};
    if (!span || hasWait || calls !== this.calls) return;
    const from = this.startBefore(span.to, reached);
    if (from < span.to) Object.assign(span, { type: 'wait', label: `wait for ${span.label}`, from, isDerived: true });
  }

  /** Adds the calls without an outcome, which the notes of the last run name. */
  finish(entries) {
    const { task } = this;
    const noted = name => textOf(entries.findLast(it => it.name === name) ?? {});
    const words = noted('note:').split(' ').filter(Boolean);
    const isPaused = new Set([...this.started.keys()].filter(it => it.startsWith('retry:')).map(nameIn));
    const hasTimedOut = entries.some(it => it.name.startsWith('timer:') && words.includes(it.name));
    const steps = new Set(words.map(it => it.replace(/^start:/, '')).filter(it => !it.includes(':')));
    for (const name of [...steps].filter(it => !this.endedSteps.has(it) && !isPaused.has(it))) {
      const isWorking = words.includes(`start:${name}`);
      if (task.status === 'failed' && !hasTimedOut && !this.tries.get(name)?.unseen) {
        this.addTry(name, Date.parse(task.ended), { failure: task.error, shape: undefined });
      } else if (isWorking && ['running', 'awarded', 'cancelled', 'expired'].includes(task.status)) {
        this.addTry(name, undefined, { shape: undefined });
      }
    }
    const isBetweenRuns = task.status === 'queued' && task.history.at(-1).status === 'awarded';
    if ((isBetweenRuns || !isOpen(task)) && !entries.some(it => it.name === 'omitted:')) {
      const called = noted('note:calls').split('\n').map(it => it.split(' ')[0]).filter(it => STEP_NAME.test(it));
      this.addGivenUp(new Set([...called, ...steps]));
    }
    const timed = new Set([...this.started.values()].filter(it => it.to === undefined).map(it => it.signal));
    for (const name of (isOpen(task) && task.awaitedSignals || []).filter(it => !timed.has(it))) {
      const from = this.startBefore(Infinity);
      if (from !== undefined) this.add({ type: 'wait', label: `wait for signal ${name}`, from, isDerived: true });
    }
  }

  /** Adds the steps that have no try yet, each after the step that was called before it. UnfinishedSteps.java finds the same. */
  addGivenUp(called) {
    let from = this.runStarts[0] ?? Date.parse(this.task.submitted);
    for (const name of called) {
      const known = this.lastTries.get(name);
      if (known) {
        from = known.to ?? known.from;
      } else {
        this.add({
          type: 'step', step: name, label: `step ${showCall(name)}`, from, to: from, unknown: 'times',
          outcome: 'no result', remark: 'may have had its effect',
        });
      }
    }
  }
}

/** Reads the message from the JSON of a failure, of which a preview may have only the beginning. */
function messageOf(entry) {
  const text = textOf(entry);
  const message = /^\{\s*"message":\s*"((?:[^"\\]|\\[^u]|\\u\w{4})*)/.exec(text)?.[1];
  try {
    return message ? JSON.parse(`"${message}"`) : text;
  } catch {
    return text;
  }
}
