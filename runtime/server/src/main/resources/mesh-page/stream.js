// Shows the chunks that a task emits, as they come.

import { call, pause } from './api.js';
import { showCall } from './calls.js';
import { badge, el, fill } from './dom.js';
import { output, terminal } from './output.js';
import { taskPath } from './taskapi.js';

const MAX_CHARS = 500_000;
const MAX_PASSAGES = 500;
const DRAW_MILLIS = 40;
const IDLE_MILLIS = 500;
const RECONNECT_MILLIS = 2000;
const NEAR_END_PIXELS = 30;

/** Follows the stream until `signal` aborts. `latest` returns the task, if there is one. */
export async function followStream(element, latest, signal) {
  let stream = {};
  while (!signal.aborted) {
    const task = latest();
    const run = task && [task.status, task.token].join();
    if (task && stream.submitted !== task.submitted) { // another task may have got the id
      stream = { submitted: task.submitted, isCommand: task.kind === 'exec', chunks: [], last: 0 };
      show(element, stream);
    }
    if (!task || document.hidden || stream.endedWith === run) {
      await pause(IDLE_MILLIS);
      continue;
    }
    try {
      const path = `${taskPath(task.id)}/stream?after=${stream.last}&wait=${stream.problem ? 0 : 10}s`;
      const page = await call('GET', path, undefined, signal);
      apply(stream, page);
      Object.assign(stream, { problem: undefined, endedWith: page.end && run });
    } catch (failure) {
      stream.problem = failure.message;
    }
    show(element, stream);
    await pause(stream.problem ? RECONNECT_MILLIS : DRAW_MILLIS);
  }
}

function apply(stream, { events, last, gap }) {
  let chunks = gap ? [] : stream.chunks; // a lost reset may have withdrawn them
  for (const { type, number, step = '', from, text, base64 } of events) {
    if (type === 'reset') chunks = chunks.filter(it => it.step !== step || it.number < from);
    else chunks.push({ number, step, ...decode(text ?? '', base64, chunks.findLast(it => it.step === step)?.begun) });
  }
  let chars = 0;
  const tooOld = chunks.findLastIndex(it => (chars += it.text.length + 1) > MAX_CHARS);
  Object.assign(stream, { chunks: chunks.slice(tooOld + 1), last, isCut: stream.isCut || gap || tooOld >= 0 });
}

/** Returns the characters that a chunk completes, and the bytes of the one that it has only begun. */
function decode(text, base64, begun = []) {
  if (!base64) return { text };
  const bytes = Uint8Array.from([...begun, ...Array.from(atob(base64), it => it.charCodeAt(0))]);
  try {
    const whole = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: true });
    return { text: whole, begun: bytes.slice(new TextEncoder().encode(whole).length) };
  } catch {
    return { text: `[Base64: ${base64}]` };
  }
}

/** Joins the neighbouring chunks of one step. */
function passagesOf(chunks) {
  const passages = [];
  for (const { step, text } of chunks) {
    if (passages.at(-1)?.step === step) passages.at(-1).text += text;
    else passages.push({ step, text });
  }
  return passages;
}

/** Draws the stream. Its box stays at the end, unless the reader has scrolled up. */
function show(element, stream) {
  const { chunks, only, problem, last, isCut, isCommand } = stream;
  const passages = passagesOf(chunks.filter(it => !only || it.step === only));
  const choose = (label, step) =>
    el('button.small', { onclick: () => show(element, Object.assign(stream, { only: step })) }, label);
  const before = element.querySelector('.text');
  const isAtEnd = !before || before.scrollHeight - before.scrollTop - before.clientHeight < NEAR_END_PIXELS;
  fill(element, last > 0 && [
    el('h2', 'Stream'),
    el('div.card.text', { tabindex: 0 }, passages.slice(-MAX_PASSAGES).map(({ step, text }) =>
      el('div', step && choose(showCall(step), step), el('pre', isCommand ? terminal(text) : output(text))))),
    only && el('p', choose('Show all steps')),
    (isCut || passages.length > MAX_PASSAGES) &&
      el('p.quiet.small', 'The beginning is left out. “mesh stream” prints all that the task still has.'),
    problem && el('p', badge(`The stream is interrupted (${problem}). Connecting again…`, 'warn')),
  ]);
  const box = element.querySelector('.text');
  if (box && isAtEnd) box.scrollTop = box.scrollHeight;
}
