// The AI agents of each swarm, with the tasks that they have claimed and the paths that they have reserved.

import { ago, badge, el, firstLines, table } from './dom.js';
import { pageLinks, withQuery } from './paging.js';

export function agents({ query, live }) {
  const filter = { after: query.get('after') };
  return [
    el('h1', 'Agents'),
    el('p.quiet', 'AI agents that work through MCP. An agent is listed until its lease ends. It is marked as gone if its “mesh mcp” has ended.'),
    live(withQuery('/v1/agents', filter), page => [
      page.swarms.length === 0 && el('p.card.quiet', 'There are no agents. “mesh mcp --agent NAME” connects one.'),
      page.swarms.map(swarm),
      page.moreTasks && el('p.quiet', 'The agents may hold more tasks than these. ',
        el('a', { href: '#/tasks?status=running' }, 'Show the running tasks')),
      pageLinks('#/agents', filter, page.after),
    ]),
  ];
}

const swarm = ({ swarm: name, agents: members, reservations }) => el('section', { 'data-key': name },
  el('h2', `Swarm ${name}`),
  table(members, 'No agent has a lease.', {
    Agent: it => [it.name, it.status === 'gone' && [' ', badge('gone', 'bad')]],
    Claims: it => orNone(it.tasks.map(claim)),
    Reservations: it => orNone(reservations.filter(({ agent }) => agent === it.name).map(reservation)),
    'Last seen': it => ago(it.lastSeen),
  }));

const orNone = items => items.length > 0 ? firstLines(items) : el('span.quiet', 'none');

const claim = ({ id, kind, progress }) => [
  el('a', { href: `#/tasks/${encodeURIComponent(id)}` }, id),
  el('span.quiet', ` ${kind}`),
  progress && el('div.small', progress),
];

const reservation = ({ path, mode, until }) => [el('code', path), el('span.quiet', ` ${mode}, ends `, ago(until))];
