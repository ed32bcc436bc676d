import { isNewToLog } from "../../values/losses.js";
import { type Kind, namesRetries } from "../../workflow/kinds.js";
import { FIX } from "../host/entries.js";
import { readFixMark, writeFixMark } from "../host/entry-values.js";
import type { Host } from "../host/host.js";
import type { History } from "./history.js";

/** Decides whether a run waits for a fix, and lets its next report bring `note:fix` up to date. */
export function followFixMark(host: Host, history: History, kind: Kind): void {
  const stored = history.text(FIX.entry);
  const origin = host.mode.isExact && kind.waitForFix ? "kind" : readFixMark(stored).origin;
  if (!origin) return;
  const value = host.mode.isTyped ? writeFixMark({ origin, isCounted: namesRetries(kind) }) : stored;
  const requests = host.isAtLevel5 && value !== stored ? [{ name: FIX.entry, value }] : [];
  for (const it of requests) history.requests.addOpening(it);
  host.hasFixMark = true;
  host.waitsForFix = host.mode.isExact;
  host.run.noteFixMark?.(requests);
  if (host.isAtLevel5 || host.run.isDry) return;
  const warning =
    `the tasks of kind '${kind.name}' can wait for a fix only from feature level 5 on,` +
    " so after their retries they fail or are stuck, without being undone; finish the upgrade";
  if (isNewToLog(kind, warning)) host.run.warn(warning);
}
