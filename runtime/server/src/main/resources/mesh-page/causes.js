// Finds the failure after which a saga has begun to undo its work. The task's error may be that of an undo.

import { stepOf } from './taskapi.js';

/** The libraries write this line between the stack of an undo and that of the first failure. */
const FIRST_FAILURE = '\nFirst failure:\n';

/** Without that line, a stack of Python may still have the earlier exception, and then these words. */
const DURING_HANDLING = '\n\nDuring handling of the above exception, another exception occurred:\n\n';

/** A stack has only the beginning of a long message. */
const COMPARED_CHARS = 20;

/**
 * Returns the `message` and the `stack` of a saga's first failure, and as `laterStack` the rest of the task's stack.
 * Returns nothing if the task has no such failure, or if the task's error is that failure.
 */
export function firstFailureOf(task) {
  const message = (task.status !== 'failed' || task.stuck) && messageOf(task);
  return message ? { message, ...split(task, message.slice(0, COMPARED_CHARS)) } : undefined;
}

/** A handler that calls `unwind` gives no reason, so a stuck one is explained by the failure right before that call. */
function messageOf(task) {
  const reason = stepOf(task, 'unwind:')?.preview;
  if (reason) return /^failure (.*)/s.exec(reason)?.[1];
  const steps = task.stuck && task.steps || [];
  const before = steps[steps.findLastIndex(it => it.name.startsWith('unwind:')) - 1];
  // The preview may end anywhere in the JSON, which begins with the message.
  const quoted = before?.name.startsWith('failed:') && /^\{"message": ?("(?:[^"\\]|\\[^u]|\\u\w{4})*)/.exec(before.preview)?.[1];
  return quoted && JSON.parse(`${quoted}"`);
}

function split({ stack = '', stuck }, words) {
  const mark = stack.indexOf(FIRST_FAILURE);
  if (mark >= 0) return { stack: stack.slice(mark + FIRST_FAILURE.length), laterStack: stack.slice(0, mark) };
  const parts = stack.split(DURING_HANDLING);
  const count = 1 + (stuck ? parts.slice(0, -1) : parts).findIndex(it => it.includes(words));
  return { stack: parts.slice(0, count).join(DURING_HANDLING), laterStack: parts.slice(count).join(DURING_HANDLING) };
}
