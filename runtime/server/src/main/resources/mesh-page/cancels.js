// The order in which many tasks are cancelled, so that none starts because an earlier one of its key has gone.

import { call } from './api.js';
import { keyPath } from './taskapi.js';

const PROXY_KIND = 'keyed-child';

/**
 * Returns lists of ids. The tasks of one list may be cancelled at once, but only after those of the list before.
 * The tasks of a key go one by one, from the last in its queue to its head. Proxies and the children of keyed tasks
 * follow, because their ends would reach a key out of turn.
 */
export async function cancelOrder(tasks) {
  const follows = it => it.kind === PROXY_KIND || /^[^:]*~/.test(it.id);
  const withoutKey = tasks.filter(it => !it.serialKey);
  const rounds = [];
  for (const [key, ofKey] of byKey(tasks)) {
    (await lastFirst(key, ofKey)).forEach((it, i) => (rounds[i] ??= []).push(it));
  }
  return [withoutKey.filter(it => !follows(it)), ...rounds, withoutKey.filter(follows)].map(some => some.map(it => it.id));
}

/** Maps each key to its tasks. */
export function byKey(tasks) {
  const all = new Map();
  for (const task of tasks.filter(it => it.serialKey)) {
    if (!all.has(task.serialKey)) all.set(task.serialKey, []);
    all.get(task.serialKey).push(task);
  }
  return all;
}

/** A task that is not in the queue yet will join at the back. */
async function lastFirst(key, tasks) {
  const queue = tasks.length > 1 ? await queueOf(key) : [];
  const places = new Map(queue.map((id, place) => [id, place]));
  const placeOf = it => places.get(it.id) ?? queue.length;
  const joinsAt = it => Math.max(Date.parse(it.submitted), Date.parse(it.notBefore ?? it.submitted));
  return [...tasks].sort((a, b) => placeOf(b) - placeOf(a) || joinsAt(b) - joinsAt(a));
}

/** Reads the ids of a key's tasks in their order. Until an upgrade from 0.4 is over, only the first ones are known. */
async function queueOf(key) {
  const path = keyPath(key);
  const ids = [];
  try {
    for (let after = 0; after !== undefined;) {
      const page = await call('GET', `${path}/queue?after=${after}`);
      ids.push(...page.tasks);
      after = page.after;
    }
    return ids;
  } catch (failure) {
    if (![400, 404].includes(failure.status)) throw failure;
    const { head, next } = await call('GET', path);
    return [head, ...next];
  }
}
