/** Tells whether an object belongs to one run, or several runs share it. */

import type { Task } from "../../index.js";

/** The only run that has used a function or an object, or "shared". */
const users = new WeakMap<object, WeakRef<Task> | "shared">();

export function noteUse(task: Task, work: object): void {
  const user = users.get(work);
  if (user === undefined) users.set(work, new WeakRef(task));
  else if (user !== "shared" && user.deref() !== task) users.set(work, "shared");
}

export function isShared(it: object): boolean {
  return users.get(it) === "shared";
}
