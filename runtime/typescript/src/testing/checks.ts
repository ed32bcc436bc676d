import { DryReplay, type Exemption, type Recording } from "../checks/dry-replay.js";
import { execute } from "../replay/execution.js";
import { CACHED } from "../replay/host/entries.js";
import { readCachedReport, writeCachedClaim } from "../replay/host/entry-values.js";
import type { Claimed, Execution, Report, Run } from "../replay/host/run.js";
import { WaitingTasks } from "../replay/host/waiting-tasks.js";
import type { Registered } from "../worker/remote-run.js";
import { withLaterClock } from "./clocks.js";

export interface KitRun {
  readonly execution: Execution;
  /** The last report, once it has had its check; undefined for a kind without checks. */
  readonly checked?: Promise<Report | undefined>;
  /** Keeps the next claim from resuming the run, whose last report was refused. */
  readonly forget?: () => void;
}

/** A kept run in its wait. */
interface Stay {
  readonly registered: Registered;
  readonly replay: DryReplay;
  readonly token: number;
  /** Tells the task from a later one with its id. */
  readonly seed: Claimed["seed"];
  /** The names of the entries that the run has read. */
  readonly known: readonly string[];
}

/** Begins the runs of a kit. Those of checked kinds get a dry replay, and may be kept through their waits. */
export class Checks {
  readonly exemptions: Exemption[] = [];
  /** Of the latest run of each task. */
  readonly recordings = new Map<string, Recording>();
  readonly #stays = new Map<string, Stay>();
  readonly #waiting: WaitingTasks | undefined;

  /** @param isOn undefined checks only exact kinds */
  constructor(private readonly isOn: boolean | undefined, keepsRuns: boolean) {
    this.#waiting = keepsRuns ? new WaitingTasks(0) : undefined;
  }

  begin(run: Run, registered: Registered, onFinding: (finding: string) => void): KitRun {
    const { kind, handler } = registered;
    if (!(this.isOn ?? kind.exact)) return { execution: execute(run, kind, handler) };
    const { claimed, interceptors, isAs04 } = run;
    const replay = new DryReplay(run, (dry) => execute({ ...dry, interceptors, isAs04 }, kind, handler), this.exemptions);
    const stay = this.#stays.get(claimed.id);
    this.#stays.delete(claimed.id);
    const resumed = stay?.registered === registered && stay.seed === claimed.seed && { claimed: continuing(claimed, stay), takeOver: () => replay.takeOver(stay.replay) };
    const execution = execute({ ...run, ...resumed, waiting: this.#waiting, keepAlive: Infinity, noteCall: replay.noteCall }, kind, handler);
    const checked = async (end: Report): Promise<Report> => {
      const finding = await replay.check(end, withLaterClock);
      if (finding) onFinding(finding);
      if (replay.recording) this.recordings.set(claimed.id, replay.recording);
      const cached = end.steps.find((it) => it.name === CACHED.entry);
      if (cached?.value) {
        const { steps = [] } = await run.read(0);
        const { length } = readCachedReport(cached.value);
        this.#stays.set(claimed.id, { registered, replay, token: claimed.token, seed: claimed.seed, known: steps.slice(0, length).map((it) => it.name) });
      }
      return { ...end, steps: end.steps.filter((it) => it !== cached) };
    };
    return { execution, checked: execution.report.then((it) => it && checked(it)), forget: () => void this.#stays.delete(claimed.id) };
  }

  /** Ends the kept runs. */
  async close(): Promise<void> {
    await this.#waiting?.close();
  }
}

/** Returns a claim that resumes a kept run, if the history has only grown since. */
function continuing(claimed: Claimed, { token, known }: Stay): Claimed {
  const { steps = [] } = claimed;
  if (steps.length === 0 || known.some((it, index) => it !== steps[index]?.name)) return claimed;
  return { ...claimed, steps: [{ name: CACHED.entry, value: writeCachedClaim({ token, length: known.length, positions: [] }) }, ...steps.slice(known.length)] };
}
