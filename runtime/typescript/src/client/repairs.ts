/** An operator's change to one task. See docs/operate/repair.md. */
export interface Repair {
  readonly action: "rerun" | "copy" | "dropSignal" | "delete" | "supply" | "terminate" | "redeliver";
  /** The step, child, timer or taken signal from which the workflow runs again, by default its start; or the signal to drop or to deliver again; or the call whose outcome is supplied. */
  readonly entry?: string;
  /** The supplied value. For a call that returns nothing, write `result: undefined`. */
  readonly result?: unknown;
  /** In place of a result, the message of a supplied failure for good. */
  readonly failure?: string;
  /** The id of the copy; ID:copy by default. */
  readonly copy?: string;
  /** For the note in the task's attempts. */
  readonly reason?: string;
  /** From a plan. The mesh refuses the repair if that plan has changed since. */
  readonly check?: string;
  /** Only warns of a repair that would go on from undone work, or leave an open parent with an old result. */
  readonly force?: boolean;
}

/** The effects of a repair. */
export interface RepairPlan {
  /** The id of the copy, or else of the repaired task. */
  readonly task: string;
  /** The entries that the handler goes through again. */
  readonly again: readonly string[];
  /** The open children that are cancelled. */
  readonly cancels: readonly string[];
  /** The calls whose undos never run, so that their effects stay. A descendant's call is ID/CALL. */
  readonly skips?: readonly string[];
  /** How many more the lists would have. */
  readonly unlisted: number;
  /** Whether a worker runs the task now, and loses it. */
  readonly stopsRun: boolean;
  readonly check: string;
  readonly done: boolean;
  /** What stays wrong after the repair, each with its remedy. */
  readonly warnings?: readonly string[];
}
