import { TimedOut } from "../../workflow/errors.js";
import type { Step } from "../history/sources.js";

/** The two time-outs of one try: for its whole work, and between its heartbeats. At most one of them expires. */
export class Deadlines {
  private readonly whole: NodeJS.Timeout | undefined;
  private silence: NodeJS.Timeout | undefined;
  private isOver = false;

  constructor(private readonly step: Step, private readonly expire: (error: TimedOut) => void) {
    this.whole = this.start(step.plan.timeoutMillis, "taken more than");
    this.beat();
  }

  beat(): void {
    clearTimeout(this.silence);
    if (!this.isOver) this.silence = this.start(this.step.plan.heartbeatMillis, "given no heartbeat for");
  }

  stop(): void {
    this.isOver = true;
    clearTimeout(this.whole);
    clearTimeout(this.silence);
  }

  private start(millis: number | undefined, fault: string): NodeJS.Timeout | undefined {
    if (millis === undefined) return undefined;
    return setTimeout(() => {
      this.stop();
      this.expire(new TimedOut(`step '${this.step.name}' has ${fault} ${millis} ms`));
    }, millis);
  }
}
