import { sizeOf } from "../../values/data.js";
import { isNewToLog } from "../../values/losses.js";
import type { Kind } from "../../workflow/kinds.js";
import { WARNINGS } from "../host/entries.js";
import { readWarnings, writeWarnings } from "../host/entry-values.js";
import type { Host } from "../host/host.js";
import type { History } from "./history.js";
import { storing } from "./unsent-requests.js";

const MAX_NOTE_BYTES = 4 * 1024;
const MAX_LINE = 600;
const OVERFLOW = "more warnings did not fit; see the worker's log";

/** The warnings of a task. They go to the log, and with the next report to the task. */
export class Warnings {
  private lines: string[] | undefined;

  constructor(private readonly host: Host, private readonly history: History, private readonly kind: Kind) {}

  /** Logs a warning once for the kind, and keeps it from the task. */
  readonly log = (warning: string): void => {
    if (isNewToLog(this.kind, warning)) this.host.run.warn(warning);
  };

  readonly add = (warning: string): void => {
    const line = warning.slice(0, MAX_LINE).replace(/[\p{Control}\p{Surrogate}]/gu, "?");
    this.log(line);
    const lines = (this.lines ??= readWarnings(this.history.text(WARNINGS.entry)));
    if (!this.host.isAtLevel3 || lines.includes(line) || lines.includes(OVERFLOW)) return;
    lines.push(sizeOf(writeWarnings([...lines, line, OVERFLOW])) <= MAX_NOTE_BYTES ? line : OVERFLOW);
    const note = writeWarnings(lines);
    if (sizeOf(note) <= MAX_NOTE_BYTES) this.history.requests.setRider(storing(WARNINGS.entry, note));
  };
}
