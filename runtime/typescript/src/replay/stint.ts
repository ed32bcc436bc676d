import type { Data } from "../values/data.js";
import type { Execution, Report, StepRequest } from "./host/run.js";

/** The handler's run behind a stint. */
export type Working = Omit<Execution, "report">;

/** Stands for a handler that does not work: before its history is read, or while it is parked. */
export function resting(mesh: Pick<Working, "begunRequest" | "isBegunStored">, abort: Working["abort"]): Working {
  return {
    thrown: undefined,
    failedStep: undefined,
    keyState: undefined,
    hasUnknownStep: false,
    begunRequest: mesh.begunRequest,
    isBegunStored: mesh.isBegunStored,
    hasSparedWork: false,
    isIdle: true,
    abort,
    abortAll: abort,
    idle: () => Promise.resolve(),
  };
}

/** A handler's run under one claim. A kept run has a stint for each claim, and an earlier stint cannot disturb a later one. */
export class Stint implements Execution {
  readonly report: Promise<Report | undefined>;
  private resolve!: (report: Report | undefined) => void;

  constructor(private working: Working) {
    this.report = new Promise((resolve) => (this.resolve = resolve));
  }

  /** Takes the run, once its history is read. */
  begin(working: Working): void {
    this.working = working;
  }

  /** Gives the last report. A later one is dropped. */
  end(report: Report | undefined): void {
    this.resolve(report);
  }

  /**
   * Gives the report of a wait, and lets go of the run.
   *
   * @param idle resolves when the work of timed-out steps has returned; undefined if there is none
   */
  endParked(report: Report, idle: Promise<void> | undefined, evict: () => void): void {
    const { hasUnknownStep } = this.working;
    this.working = { ...resting(this.working, () => undefined), hasUnknownStep, isIdle: !idle, evict, idle: async () => idle };
    this.resolve(report);
  }

  get thrown(): unknown {
    return this.working.thrown;
  }

  get failedStep(): string | undefined {
    return this.working.failedStep;
  }

  get keyState(): Data | undefined {
    return this.working.keyState;
  }

  get hasUnknownStep(): boolean {
    return this.working.hasUnknownStep;
  }

  get begunRequest(): StepRequest {
    return this.working.begunRequest;
  }

  get isBegunStored(): boolean {
    return this.working.isBegunStored;
  }

  get hasSparedWork(): boolean {
    return this.working.hasSparedWork;
  }

  get isIdle(): boolean {
    return this.working.isIdle;
  }

  abort(reason?: Error): void {
    this.working.abort(reason);
  }

  abortAll(reason: Error): void {
    this.working.abortAll(reason);
  }

  evict(): void {
    this.working.evict?.();
  }

  async idle(): Promise<void> {
    await this.report;
    await this.working.idle();
  }
}
