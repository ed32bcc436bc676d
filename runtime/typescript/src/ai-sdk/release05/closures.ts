/** Tells whether a function may hold the variables of one run. A replay that skips such a function loses its changes to them. */

import type { Task } from "../../index.js";

const SLOT = "mesh.inspected";

/** The only run that has used a function or an object, or "shared". */
const users = new WeakMap<object, WeakRef<Task> | "shared">();
const inspected = new WeakMap<object, boolean>();

export function noteUse(task: Task, work: object): void {
  const user = users.get(work);
  if (user === undefined) users.set(work, new WeakRef(task));
  else if (user !== "shared" && user.deref() !== task) users.set(work, "shared");
}

export function isShared(it: object): boolean {
  return users.get(it) === "shared";
}

/** Returns whether a function's own source reads an AsyncLocalStorage, whose stores the adapter cannot see. */
export function readsStore(work: object): boolean {
  return Function.prototype.toString.call(work).includes(".getStore(");
}

/** Returns false for a function that another run has used, or that stands at the top of an ES module. */
export function mayBelongToRun(work: object): boolean {
  if (isShared(work)) return false;
  if (!inspected.has(work)) inspected.set(work, isAtTop(work));
  return !inspected.get(work);
}

/** Asks V8 for the scopes of a function, because the first run in a process has no other run to compare with. Opens no port. */
function isAtTop(work: object): boolean {
  let isTop = false;
  try {
    const session = new (process.getBuiltinModule("node:inspector").Session)();
    session.connect();
    Reflect.set(globalThis, SLOT, work);
    // A session in its own thread calls back at once.
    session.post("Runtime.evaluate", { expression: `globalThis["${SLOT}"]` }, (_, found) => {
      session.post("Runtime.getProperties", { objectId: found?.result.objectId ?? "", ownProperties: true }, (_, fields) => {
        const objectId = fields?.internalProperties?.find((it) => it.name === "[[Scopes]]")?.value?.objectId ?? "";
        session.post("Runtime.getProperties", { objectId, ownProperties: true }, (_, scopes) => {
          isTop = scopes?.result.some((it) => /^(Closure|Block|Catch|With|Eval)/.test(it.value?.description ?? "")) === false;
        });
      });
    });
    session.disconnect();
  } catch {
    // Without an inspector, the function counts as the run's own.
  }
  Reflect.deleteProperty(globalThis, SLOT);
  return isTop;
}
