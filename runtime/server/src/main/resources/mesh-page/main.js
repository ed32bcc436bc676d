// Shows the view that the address names, and keeps it up to date.
//
// A view is a function that returns elements. Its argument has `live(path, render)`, which returns an
// element that is rendered again whenever the answer of that route changes, and `closed`, which aborts when the view is left.
// A `render` that needs further facts returns a promise.

import { identify, isScoped, pause, readEvents, useToken } from './api.js';
import { badge, el, field, fill, form, number } from './dom.js';

/**
 * The navigation. `#/NAME` shows the view that is named like its `file`, and `#/NAME/ID` shows that file's view `one`.
 * The files in `uses` are fetched along with `file`; the browser would otherwise discover them level by level.
 * A scoped token cannot read a view that is `ofMesh`.
 */
const SECTIONS = {
  Work: [
    { name: '', label: 'Overview', file: 'overview', uses: ['alerts', 'causes', 'failures', 'kinds', 'peers', 'replication'] },
    {
      name: 'tasks', label: 'Tasks', file: 'tasks', one: 'task',
      uses: [
        'attempts', 'bars', 'bulk', 'cancels', 'causes', 'graph', 'history', 'json', 'loops', 'output', 'paging', 'repairs', 'spans',
        'stacks', 'stream', 'task', 'taskapi', 'timeline', 'values', 'votes',
      ],
    },
    { name: 'workers', label: 'Workers', file: 'workers', ofMesh: true },
    { name: 'task-groups', label: 'Groups', file: 'groups', one: 'group', uses: ['paging'] },
    { name: 'keys', label: 'Keys', file: 'keys', one: 'key', uses: ['json', 'paging', 'taskapi'] },
    { name: 'schedules', label: 'Schedules', file: 'schedules', one: 'schedule', uses: ['paging'] },
  ],
  Coordination: [
    { name: 'memory', label: 'Memory', file: 'memory', uses: ['paging'] },
    { name: 'agents', label: 'Agents', file: 'agents', ofMesh: true, uses: ['paging'] },
    { name: 'locks', label: 'Locks', file: 'locks', uses: ['paging'] },
    { name: 'decisions', label: 'Decisions', file: 'decisions', uses: ['taskapi', 'votes'] },
  ],
  Cluster: [
    { name: 'peers', label: 'Peers', file: 'peers', ofMesh: true, uses: ['replication'] },
    { name: 'replication', label: 'Replication', file: 'replication', ofMesh: true },
    { name: 'metrics', label: 'Metrics', file: 'metrics', ofMesh: true },
  ],
};
const VIEWS = Object.values(SECTIONS).flat();
const RECONNECT_MILLIS = 2000;
const EVENT_NAMES = 'abcdefghij';
const PRELOAD_MILLIS = 1000;
const QUIET_MILLIS = 150;
const main = document.querySelector('main');
const connection = document.querySelector('#connection');

/** The parts of the current view, by the paths that they follow. */
let parts = new Map();
let stream;
let visit;
let refreshTimer;
let turns = 0;

async function show() {
  // Without a group's name, #/groups is the earlier address of the replication.
  const address = location.hash.replace(/^#\/groups\/?$/, '#/replication').replace(/^#\/groups\b/, '#/task-groups');
  if (address !== location.hash) history.replaceState(null, '', address);
  const [, name = '', id, query] = /^#\/([^/?]*)\/?([^?]*)\??(.*)$/.exec(address) ?? [];
  navigation(name);
  main.replaceChildren();
  visit?.abort();
  visit = new AbortController();
  const closed = visit.signal;
  const [view] = await Promise.all([load(name, id), identify()]);
  if (closed.aborted) return;
  navigation(name);
  const shown = VIEWS.some(it => it.name === name && !isOffered(it)) ? refusal : view;
  parts = new Map([['/v1/health', [{ element: connection, render: healthBadge, renderProblem: problem }, release]]]);
  main.replaceChildren(el('div', shown({ id: decode(id), query: new URLSearchParams(query), live, closed })));
  document.title = `${main.querySelector('h1').textContent} · Mesh`;
  connect();
  number(0); // loads the locale while the peer reads the data
}

const isOffered = view => !(view.ofMesh && isScoped());
const refusal = () => [el('h1', 'This view shows the whole mesh'), el('p', 'It needs a token without a scope.')];

function navigation(current) {
  fill(document.querySelector('header nav'), Object.entries(SECTIONS).map(([title, views]) => views.some(isOffered) && el('div',
    el('p', title),
    views.filter(isOffered).map(it => el('a', { href: `#/${it.name}` }, it.label)))));
  document.querySelectorAll('header a').forEach(link => link.ariaCurrent = link.hash === `#/${current}` ? 'page' : null);
}

/** Loads the files of one view only, so that the first view does not wait for the others. */
async function load(name, id) {
  const { file, one, uses = [] } = VIEWS.find(it => it.name === name) ?? {};
  if (!file) return () => el('h1', 'There is no such page');
  try {
    const [module] = await Promise.all([file, ...uses].map(it => import(`./${it}.js`)));
    return (id && module[one]) || module[file];
  } catch (failure) {
    return () => [el('h1', 'This view cannot be loaded'), problem(`${failure.message}. Reload the page.`)];
  }
}

function decode(text = '') {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

const problem = message => el('p.card', badge(message, 'bad'));

function live(path, render, renderProblem = problem) {
  const element = el('div', el('p.quiet', 'Loading…'));
  parts.set(path, [...parts.get(path) ?? [], { element, render, renderProblem }]);
  return element;
}

const release = {
  element: document.querySelector('#version'),
  render: ({ version, commit }) => commit ? `${version} (${commit})` : version,
  renderProblem: () => '',
};

const healthBadge = ({ status, peer }) =>
  status === 'ok' ? badge(['live from ', el('span', peer)], 'good') : badge(`${peer} is ${status}; its data may be old`, 'warn');

/** Follows the parts of the view. A hidden tab has no stream, because browsers allow only a few. */
async function connect() {
  stream?.abort();
  stream = new AbortController();
  const { signal } = stream;
  const paths = new URLSearchParams([...parts.keys()].map((path, i) => [EVENT_NAMES[i], path]));
  const onEvent = (name, answer) => signal.aborted || parts.get(paths.get(name))?.forEach(part => update(part, answer));
  while (parts.size > 0 && !signal.aborted && !document.hidden) {
    const failure = await readEvents(`/v1/live?${paths}`, signal, onEvent).catch(error => error);
    if (signal.aborted) return;
    if (failure?.status === 401) return askForToken();
    document.body.classList.add('stale');
    fill(connection, badge(failure?.status ? failure.message : 'no connection; this is old data', 'bad'));
    await pause(RECONNECT_MILLIS);
  }
}

async function update(part, { status, body, more, after }) {
  const turn = ++turns;
  document.body.classList.remove('stale');
  try {
    const content = await (status === 200 ? part.render(body, more, after) : part.renderProblem(body.message));
    if (part.shownTurn > turn) return; // a later answer was quicker
    part.shownTurn = turn;
    fill(part.element, content);
  } catch (failure) {
    reportError(failure); // the other parts go on
    fill(part.element, problem(`This part cannot be shown (${failure.message}). Reload the page.`));
  }
}

function askForToken() {
  function signIn({ token }) {
    useToken(token.trim());
    show();
  }
  document.body.classList.remove('stale');
  visit.abort();
  fill(connection);
  main.replaceChildren(
    el('h1', 'This mesh needs a valid token'),
    el('p', 'An operator makes one with ', el('code', 'mesh token add NAME --role read'), '. It stays in this tab.'),
    form('Sign in', signIn, field('Token', { name: 'token', type: 'password', required: true, pattern: '[ -~]+' })));
}

addEventListener('hashchange', () => {
  show();
  main.focus({ preventScroll: true });
  scrollTo(0, 0);
});
addEventListener('meshwrite', () => {
  clearTimeout(refreshTimer); // many writes in a row cause one refresh
  refreshTimer = setTimeout(connect, QUIET_MILLIS);
});
document.querySelector('#skip').onclick = () => main.focus();
document.addEventListener('visibilitychange', connect);
show();
setTimeout(() => VIEWS.forEach(it => load(it.name)), PRELOAD_MILLIS);
