// The whole history of a task, with the repairs that begin at its entries.

import { hasRole, lookUp } from './api.js';
import { EXACT, showCall } from './calls.js';
import { badge, el, fill, form, number, preview, table, time } from './dom.js';
import { foldedValue } from './json.js';
import { pageLinks } from './paging.js';
import { repairButton } from './repairs.js';
import { describe, entriesOf, isOpen, stateWord, stepOf, taskAddress, taskLink, textOf, withPlaceAtKey } from './taskapi.js';
import { download } from './values.js';

const PAGE = 200;

/** Matches the entries that stand for a call of the handler, and captures the call. EntryKind.java lists the entries. */
const CALL = /^(?:failed:)?([^:]+)$|^(?:start|taken|heard):((?:child|run|timer|sleep|signal):.+)$/;

const callOf = name => name !== EXACT && CALL.exec(name)?.slice(1).find(Boolean);

/** Explains the mark of an exact history, and a name with an id. */
function remarkOn(name) {
  if (name === EXACT) return 'marks an exact run';
  return name.includes('~') && callOf(name) && showCall(callOf(name));
}

/** The entries are read only on demand, so that no row moves under the pointer. */
export function history(id, query) {
  const element = el('div', el('p.quiet', 'Loading…'));
  const after = Math.max(0, parseInt(query.get('after')) || 0);
  const wholeRuns = el('div.actions');
  function show([task, entries]) {
    const { mayRun, mayCopy } = repairsOf(task, entries);
    fill(wholeRuns, hasRole('admin')
      ? [mayRun(0) && repairButton('Run from the beginning…', id, 'rerun'), mayCopy(0) && repairButton('Copy from the beginning…', id, 'copy')]
      : el('p.quiet', 'Repairs need the role admin.'));
    fill(element, rows(task, entries, after));
  }
  const read = () => Promise.all([describe(id).then(it => withPlaceAtKey(it, lookUp)), entriesOf(id)]).then(show,
    failure => fill(element, el('p.card', badge(failure.message, 'bad'))));
  read();
  return el('div.history',
    el('h1', 'History of ', taskLink(id)),
    el('div.row.spread', form('Read again', read), wholeRuns),
    element);
}

/**
 * Says from which positions of its history a task may run again, or be copied. It rules out only what the mesh refuses
 * even with force; RepairPlanner.java has those rules.
 */
function repairsOf(task, entries) {
  const isExact = entries.some(it => it.name === EXACT);
  const firstOf = matches => isExact && entries.some(matches) ? entries.findIndex(matches) : Infinity;
  const ending = firstOf(it => it.name === 'unwind:' || it.name === 'cancelled:');
  const undos = firstOf(it => it.name.startsWith('unwind:'));
  const isLate = Date.parse(task.deadline) <= Date.now();
  const canRepeat = !stepOf(task, 'call:') && !task.payloadDropped;
  const hasKeyIfAny = !task.serialKey || isOpen(task) || task.status === 'failed' && !task.hasPassedKey;
  return {
    mayRun: position => canRepeat && hasKeyIfAny && !stepOf(task, 'was:') && (!isLate || task.stuck && position > undos),
    mayCopy: position => canRepeat && !task.serialKey && !isLate && position < ending,
  };
}

function rows(task, entries, after) {
  const names = new Set(entries.map(it => it.name));
  const takesSignals = isOpen(task) || task.status === 'failed';
  const { mayRun, mayCopy } = repairsOf(task, entries);
  function repairs(entry) {
    const { name } = entry;
    const from = callOf(name);
    const isQueued = takesSignals && name.startsWith('signal:') && !['taken', 'heard', 'cleared'].some(it => names.has(`${it}:${name}`));
    if (isQueued) return repairButton('Drop…', task.id, 'dropSignal', name);
    const position = entries.indexOf(entry);
    return from && el('div.actions',
      mayRun(position) && repairButton('Run from here…', task.id, 'rerun', from),
      mayCopy(position) && repairButton('Copy from here…', task.id, 'copy', from));
  }
  return [
    el('p', badge(stateWord(task)), ` · ${number(entries.length)} ${entries.length === 1 ? 'entry' : 'entries'}`),
    table(entries.slice(after, after + PAGE), 'There are no entries.', {
      Entry: ({ name }) => [name, remarkOn(name) && el('div.quiet.small', remarkOn(name))],
      Written: it => [Date.parse(it.at) > 0 && time(it.at), el('div.quiet.small', it.peer)], // the mesh's own notes have no time
      Value: it => valueOf(task.id, it),
      ...hasRole('admin') && { Repair: repairs },
    }),
    pageLinks(taskAddress(task.id), { view: 'history', after: after || null }, entries.length > after + PAGE && after + PAGE),
  ];
}

function valueOf(id, entry) {
  if (entry.base64) return [el('div.quiet.small', 'in Base64'), preview('pre', entry.base64)];
  const text = textOf(entry);
  return entry.largeBytes ? download(id, entry.name, text) : text && foldedValue(text);
}
