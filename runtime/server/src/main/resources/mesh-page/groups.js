// The task groups, with their progress.

import { call, hasRole } from './api.js';
import { badge, confirmed, el, figure, form, number, table } from './dom.js';
import { pageLinks, prefixFilter, withQuery } from './paging.js';

const ADDRESS = '#/task-groups';
const PAGE_SIZE = 100;

/** The ways in which a task ends, with their colours in the bar. */
const ENDS = { completed: 'good', failed: 'bad', expired: 'warn', cancelled: 'quiet' };

const ended = group => Object.keys(ENDS).reduce((sum, end) => sum + group[end], 0);
const groupPath = name => `/v1/groups/${encodeURIComponent(name)}`;
const tasksLink = ({ group }, status, text) => el('a', { href: withQuery('#/tasks', { status, group }) }, text);
const count = (group, end) => group[end] > 0 && tasksLink(group, end, number(group[end]));

export function groups({ query, live }) {
  if (query.get('group')) return group({ id: query.get('group'), live });
  const filter = { prefix: query.get('prefix'), open: query.get('open'), after: query.get('after') };
  const tab = (label, open) => el('a', {
    href: withQuery(ADDRESS, { prefix: filter.prefix, open }),
    'aria-current': (filter.open === 'true') === Boolean(open) && 'page',
  }, label);
  return [
    el('h1', 'Groups'),
    el('p.quiet', 'Tasks that belong together. A group is listed while the mesh keeps one of its tasks.'),
    el('nav', { 'aria-label': 'Status' }, tab('all'), tab('open only', 'true')),
    prefixFilter('Name begins with', ADDRESS, filter),
    live(withQuery('/v1/groups', { ...filter, limit: PAGE_SIZE }), page => [
      table(page.groups.map(it => ({ ...it, name: it.group })), whenEmpty(filter, page), {
        Group: it => el('a', { href: `${ADDRESS}/${encodeURIComponent(it.group)}` }, it.group),
        Status: status,
        Progress: progress,
        Open: it => it.open > 0 && number(it.open),
        Completed: it => count(it, 'completed'),
        Failed: it => count(it, 'failed'),
        Cancelled: it => count(it, 'cancelled'),
        Expired: it => count(it, 'expired'),
      }),
      pageLinks(ADDRESS, filter, page.after),
    ]),
  ];
}

function whenEmpty({ prefix, open, after }, page) {
  if (page.after) return `No group up to “${page.after}” matches. The next page searches on.`;
  if (prefix || after) return 'No group matches.';
  return open === 'true' ? 'No group has open tasks.' : 'There are no groups. A task joins one by its field “group”.';
}

export const group = ({ id, live }) => [
  el('h1', `Group ${id}`),
  live(groupPath(id), it => [
    el('div.card', el('p', status(it)), progress(it)),
    el('div.grid',
      figure('Open', number(it.open)),
      Object.keys(ENDS).map(end => figure(end[0].toUpperCase() + end.slice(1), count(it, end) || '0'))),
    el('p', tasksLink(it, '', 'Show the tasks of this group')),
    it.open > 0 && hasRole('work') && form('Cancel the open tasks', () => cancel(id)),
  ]),
];

async function cancel(name) {
  if (confirmed(`Cancel all open tasks of the group ${name}?`)) await call('DELETE', groupPath(name));
}

/** Says that a group is open, or else how it has ended at worst. */
function status(group) {
  if (group.open > 0) return badge('open');
  return badge(['failed', 'expired', 'cancelled'].find(end => group[end] > 0) ?? 'completed');
}

function progress(group) {
  const total = ended(group) + group.open;
  let before = 0;
  const parts = Object.entries(ENDS).map(([end, tone]) => {
    const part = el(`rect.${tone}`, { x: before, width: group[end], height: 1 });
    before += group[end];
    return part;
  });
  return el('div.progress',
    el('svg', { viewBox: `0 0 ${total} 1`, preserveAspectRatio: 'none', 'aria-hidden': 'true' }, parts),
    el('span', `${number(ended(group))} of ${number(total)} ended`));
}
