/** The calls that take a task past a deploy. */

import { checkName } from "../../workflow/kinds.js";
import type { Flow } from "../flow/flow.js";
import type { Door } from "../flow/pending.js";
import { RETIRED } from "../history/history.js";
import { VERSION } from "../host/entries.js";
import { requireExact } from "./refusals.js";

export function version(door: Door, name: string): boolean {
  return door.call(() => decideVersion(door.flow, VERSION.of(checkName(name)))) ?? false;
}

export function retireVersion(door: Door, name: string): void {
  const { flow } = door;
  door.call(() => {
    if (!flow.host.mode.hasExactKind) requireExact(flow, `the handler retires the version '${name}'`);
    decideVersion(flow, VERSION.of(checkName(name)), flow.host.mode.isExact ? RETIRED : "");
  });
}

function decideVersion(flow: Flow, mark: string, value = ""): boolean {
  const { history } = flow;
  if (!flow.versions.has(mark)) {
    flow.cancels.replay(mark);
    history.meetCall(mark);
    if (!history.has(mark) && history.isAtEnd) {
      flow.cross(mark);
      history.store(mark, value);
    }
    flow.versions.set(mark, history.has(mark));
  }
  return flow.versions.get(mark) === true;
}
