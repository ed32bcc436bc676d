/** The checks of where a call may stand. Each throws InvalidValue. */

import { InvalidValue } from "../../values/errors.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";

export function requireExact({ host }: Flow, what: string): void {
  if (host.mode.isExact) return;
  throw new InvalidValue(`${what}, but its task is not exact; declare the kind with { exact: true }, and ask task.isExact in older tasks`);
}

export function refuseInUndo({ host }: Flow, what: string): void {
  if (host.scope?.undo) throw new InvalidValue(`${what} inside an undo, which cannot be undone; move that call into the handler`);
}

export function refuseInListener({ turns }: Door, what: string): void {
  if (turns.listeners.isInside) throw new InvalidValue(`${what} inside a listener; let the listener set a variable, and make that call in the handler`);
}
