// The repairs of a task. Each shows its plan, and the peer then carries out that plan or nothing.

import { call, hasRole } from './api.js';
import { showCall } from './calls.js';
import { badge, el, field, form, number } from './dom.js';
import { taskAddress, taskPath } from './taskapi.js';

const startOf = entry => entry ? showCall(entry) : 'its beginning';

const QUESTIONS = {
  rerun: (id, entry) => `Run ${id} again from ${startOf(entry)}?`,
  copy: (id, entry, copy) => `Copy ${id} to ${copy}, and run the copy from ${startOf(entry)}?`,
  dropSignal: (id, entry) => `Drop ${entry} of ${id}?`,
  redeliver: (id, entry) => `Deliver ${entry} of ${id} again?`,
  delete: id => `Delete ${id}?`,
  terminate: id => `Terminate ${id}?`,
  supply: (id, entry) => `Supply the outcome of ${showCall(entry)} to ${id}?`,
};
const EFFECTS = {
  rerun: 'The stored results from there on no longer count. Their effects outside the mesh are not undone.',
  copy: 'The original stays as it is.',
  dropSignal: 'Later signals of that name move up. A failed task stays failed until you run it again.',
  redeliver: 'The present code of the handler reads the signal. If its value still does not fit, it is set aside again.',
  delete: 'Its result, history and stream are lost, and its id is free again.',
  terminate: 'The task and its attached descendants end at once. No undo and no clean-up runs.',
  supply: 'The task goes on as if the call had ended in this way. Supply only what you have looked up after the call has stopped.',
};

/** Makes the button for a repair, if the user may repair. */
export const repairButton = (label, id, action, entry) => hasRole('admin') && form(label, () => propose(id, { action, entry }));

/** Makes the form that supplies the outcome of a call, if the user may repair. */
export const supplyForm = id => hasRole('admin') && form('Supply…',
  ({ entry, result, failure }) => propose(id, { action: 'supply', entry, result: checkedJson(result), failure: failure || undefined }),
  field('Step or child', { name: 'entry', required: true }),
  field('Its result', { name: 'result', placeholder: 'JSON' }),
  field('or its failure', { name: 'failure', placeholder: 'message' }));

function checkedJson(text) {
  try {
    if (text) JSON.parse(text);
  } catch {
    throw new Error(`The result ${text} is not JSON; put a text in double quotes`);
  }
  return text || undefined;
}

async function propose(id, repair) {
  const { action, entry } = repair;
  const post = more => call('POST', `${taskPath(id)}/repairs`, { ...repair, ...more });
  // A repair that needs force shows its objections as warnings. Any other refusal comes again.
  let force;
  const plan = await post({ preview: true }).catch(refusal => {
    if (action === 'supply') throw refusal; // force would take a misspelt name
    force = true;
    return post({ preview: true, force }).catch(() => { throw refusal; });
  });
  const send = more => post({ force, ...more });
  async function carryOut({ reason }) {
    await send({ check: plan.check, reason: reason.trim() || undefined });
    dialog.close();
    location.assign(action === 'delete' ? '#/tasks' : taskAddress(plan.task));
  }
  const dialog = el('dialog.card', { onclose: () => dialog.remove(), 'aria-label': 'Preview of the repair' },
    el('h2', QUESTIONS[action](id, entry, plan.task)),
    el('p', EFFECTS[action]),
    details(plan),
    el('div.row.spread',
      form(force ? 'Force' : 'Confirm', carryOut, field('Reason', { name: 'reason' })),
      el('div.row', el('button', { autofocus: true, onclick: () => dialog.close() }, 'Change nothing'))));
  document.querySelector('main').append(dialog);
  dialog.showModal();
}

const names = (title, all = []) =>
  all.length > 0 && [el('p', el('strong', title)), el('ul', { tabindex: 0 }, all.map(it => el('li', it)))];

const details = ({ again, cancels, skips, unlisted, stopsRun, warnings }) => [
  names('Warnings:', warnings),
  names('These run again:', again?.map(showCall)),
  names('These open children are cancelled:', cancels),
  names('These calls are not undone:', skips?.map(it => it.replace(/[^/]+$/, showCall))),
  unlisted > 0 && el('p', `${number(unlisted)} more are not listed.`),
  stopsRun && el('p', badge('A worker runs the task now, and loses it.', 'warn')),
];
