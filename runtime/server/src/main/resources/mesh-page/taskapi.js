// The routes and addresses of tasks, which their views share.

import { call, exactJson, team } from './api.js';
import { duration, el } from './dom.js';

export const OPEN = ['queued', 'awarded', 'running'];
export const ID_PATTERN = '[A-Za-z0-9._:~\\-]+';

const search = filter => new URLSearchParams(Object.entries(filter)
  .flatMap(([name, values]) => [values].flat().filter(Boolean).map(value => [name, value])));

/** A team's list of its own kind also has the tasks that others have started, as the counts do. */
export const isOfAnyOwner = ({ kind, withoutChildren }) => Boolean(team() && kind?.startsWith(`${team()}.`) && !withoutChildren);
export const listPath = filter => `/v1/tasks?${search({ ...filter, anyOwner: isOfAnyOwner(filter) })}`;
export const taskPath = id => `/v1/tasks/${encodeURIComponent(id)}`;
export const tasksPath = ids => `/v1/tasks?${search({ ids: ids.join() })}`;
export const keyPath = key => `/v1/serial-keys/${encodeURIComponent(key)}`;
export const listAddress = filter => `#/tasks?${search(filter)}`;
export const taskAddress = id => `#/tasks/${id}`;
export const taskLink = (id, label = id) => el('a', { href: taskAddress(id) }, label);
export const keyAddress = key => `#/keys/${encodeURIComponent(key)}`;
export const keyLink = key => el('a', { href: keyAddress(key) }, key);

/** Links each tag of a task to the list of a filter with that tag. */
export const tagLinks = ({ tags = {} }, filter = {}) => Object.keys(tags).length > 0 && el('div.chips',
  Object.entries(tags).map(it => it.join('=')).map(tag => el('a.tag', { href: listAddress(withTag(filter, tag)) }, tag)));

/** Adds NAME=VALUE to a filter, in place of another value of that name. */
export const withTag = (filter, tag) =>
  ({ ...filter, tag: [...(filter.tag ?? []).filter(it => it.split('=')[0] !== tag.split('=')[0]), tag] });

/** Returns whether a list is ordered by id. No index has both id and time, so that order finds the start of an id fastest. */
export const isOrderedById = ({ idPrefix, kind, tag, since, until }) => Boolean(idPrefix) && !kind && !tag?.length && !since && !until;

/** Returns the attempt of a task or of an event. The wake-up of a workflow begins no new one. */
export const attemptOf = ({ attempt, wakeUps = 0 }) => attempt - wakeUps;

/** Returns the id from which the mesh may have derived this one, as it does for children. */
export const parentOf = id => /^(.+):[^:]+$/.exec(id)?.[1];

/** Returns the word for the state of a task. The API calls a task "queued" also between two of its runs; here it is "waiting". */
export function stateWord({ status, attempt, stopping, stuck }) {
  if (stopping || stuck) return stuck ? 'stuck' : 'stopping';
  return status === 'queued' && attempt > 0 ? 'waiting' : status;
}

/** Calls the holder of a task a peer if it is among these ids, and otherwise a worker. */
export const holderOf = (name, peers) => `${peers.includes(name) ? 'peer' : 'worker'} ${name}`;

export const isOpen = task => OPEN.includes(task.status);
export const stepOf = (task, name) => task.steps?.find(it => it.name === name);
export const list = filter => call('GET', listPath(filter));
export const describe = id => call('GET', taskPath(id));
export const cancel = id => call('DELETE', taskPath(id)).then(it => it.status === 'cancelled' || isOpen(it));
export const retry = async id => Boolean(await call('POST', `${taskPath(id)}/retry`));
export const skip = async id => Boolean(await call('POST', `${taskPath(id)}/skip`));

/**
 * Adds to a failed task whether it `blocksKey`, or `hasPassedKey` on. The task has neither if it has no key, or if
 * `lookUp` has no answer.
 */
export async function withPlaceAtKey(task, lookUp) {
  const key = task.status === 'failed' && task.serialKey && await lookUp(keyPath(task.serialKey));
  return key ? { ...task, blocksKey: key.head === task.id, hasPassedKey: key.head !== task.id && task.attempt > 0 } : task;
}

/** Returns why the mesh would refuse to retry a task from {@link withPlaceAtKey}; nothing if it would not. */
export function retryRefusalOf({ id, serialKey, retryRefusal, hasPassedKey }) {
  return retryRefusal ?? (hasPassedKey ? `task '${id}' has passed the key '${serialKey}' on, and cannot run out of order` : undefined);
}

/** Reads the whole history of a task. */
export async function entriesOf(id) {
  const pages = [];
  for (let from = 0; from !== undefined; from = pages.at(-1).next) {
    pages.push(await call('GET', `${taskPath(id)}/history?from=${from}`));
  }
  return pages.flatMap(it => it.entries);
}

/** Returns the value of an entry as text; empty for other bytes. */
export const textOf = entry => entry.text ?? exactJson(entry, 'value') ?? '';

/** Sends a signal under a new id, so that it queues behind earlier signals of its name. */
export function signal(id, name, value) {
  const unique = crypto.getRandomValues(new Uint32Array(3)).join('-');
  return call('POST', `${taskPath(id)}/signals/${encodeURIComponent(name)}?id=${unique}`, new Blob([value]));
}

export const between = (from, to) => duration(Math.max(0, Date.parse(to) - Date.parse(from)));
