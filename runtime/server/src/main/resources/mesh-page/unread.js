// The signals that a task has acknowledged, and that its handler has not taken.

import { hasRole } from './api.js';
import { el, number, table, time } from './dom.js';
import { repairButton } from './repairs.js';
import { isOpen } from './taskapi.js';

export function unreadSignals(task) {
  const { id, unread = [], unreadCount = 0, unreadDropped = 0 } = task;
  const mayRepair = hasRole('admin') && (isOpen(task) || task.status === 'failed');
  const repairs = ({ entry, reason }) => el('div.actions',
    (task.status === 'queued' || task.status === 'failed' && reason !== undefined) && repairButton('Deliver again…', id, 'redeliver', entry),
    repairButton('Drop…', id, 'dropSignal', entry));
  return el('section', unreadCount + unreadDropped > 0 && [
    el('h2', 'Unread signals'),
    table(unread, 'None is kept.', {
      Signal: it => [it.entry, el('div.quiet.small', it.id)],
      Sent: it => time(it.time),
      State: it => it.reason === undefined ? 'not taken' : `set aside: ${it.reason}`,
      ...mayRepair && { Repair: repairs },
    }),
    unreadCount > unread.length && el('p.quiet', `${number(unreadCount - unread.length)} more are not listed.`),
    unreadDropped > 0 && el('p.quiet', `${number(unreadDropped)} more were set aside, and are no longer kept.`),
  ]);
}
