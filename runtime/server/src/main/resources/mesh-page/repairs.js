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
  delete: id => `Delete ${id}?`,
};
const EFFECTS = {
  rerun: 'The stored results from there on no longer count. Their effects outside the mesh are not undone.',
  copy: 'The original stays as it is.',
  dropSignal: 'Later signals of that name move up. A failed task stays failed until you run it again.',
  delete: 'Its result, history and stream are lost, and its id is free again.',
};

/** Makes the button for a repair, if the user may repair. */
export const repairButton = (label, id, action, entry) => hasRole('admin') && form(label, async () => {
  const post = more => call('POST', `${taskPath(id)}/repairs`, { action, entry, ...more });
  // A repair that needs force shows its objections as warnings. Any other refusal comes again.
  let force;
  const plan = await post({ preview: true }).catch(refusal => {
    force = true;
    return post({ preview: true, force }).catch(() => { throw refusal; });
  });
  const send = more => post({ force, ...more });
  async function carryOut({ reason }) {
    await send({ check: plan.check, reason: reason.trim() || undefined });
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
});

const names = (title, all = []) =>
  all.length > 0 && [el('p', el('strong', title)), el('ul', { tabindex: 0 }, all.map(it => el('li', it)))];

const details = ({ again, cancels, unlisted, stopsRun, warnings }) => [
  names('Warnings:', warnings),
  names('These run again:', again?.map(showCall)),
  names('These open children are cancelled:', cancels),
  unlisted > 0 && el('p', `${number(unlisted)} more are not listed.`),
  stopsRun && el('p', badge('A worker runs the task now, and loses it.', 'warn')),
];
