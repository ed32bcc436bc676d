import { execute } from "../src/workflow/execution.js";
import type { ContextHandler, Kind, TaskHeaders } from "../src/workflow/index.js";
import { type Interceptor, Interceptors } from "../src/workflow/interceptors.js";
import type { Execution, Report, StepRequest, WireEntry } from "../src/workflow/run.js";

/** The history of one task, in which a test decides when each event happens. */
export class Ledger {
  readonly entries: WireEntry[] = [];
  /** The outcomes of the timers and children that are under way. A child echoes its payload, unless its kind is "fail". */
  readonly coming: WireEntry[] = [];
  /** The notes that a library reads again. */
  readonly notes = new Map<string, string>();
  readonly warnings: string[] = [];
  /** Called before and after each request. It may take time, add events, or throw. */
  onWire: () => Promise<void> = async () => {};
  /** False at feature level 1. */
  takesNotes = true;
  level = 2;
  interceptors: Interceptor[] = [];
  headers: TaskHeaders | undefined;
  /** The fields of the children that have started, by their entries. */
  readonly children = new Map<string, Readonly<Record<string, unknown>>>();
  private note = "";

  has(name: string): boolean {
    return this.entries.some((it) => it.name === name);
  }

  start(kind: Kind, handler: ContextHandler, payload = ""): Execution {
    const steps = [...this.entries, ...Array.from(this.notes, ([name, value]) => ({ name, value })), { name: "note:", value: this.note }];
    const overWire = async <T>(request: () => T): Promise<T> => {
      await this.onWire();
      const answer = request();
      await this.onWire();
      return answer;
    };
    const unused = (): never => {
      throw new Error("this ledger has no such route");
    };
    const noted = this.entries.length + this.notes.size > 0 ? 1 + this.notes.size : 0;
    return execute(
      {
        claimed: { id: "t", kind: kind.name, token: 1, attempt: 1, notes: this.takesNotes, level: this.level, payload, taskHeaders: this.headers, steps: noted ? steps : [] },
        interceptors: Interceptors.of(this.interceptors),
        store: (requests) => overWire(() => this.apply(requests)),
        read: (from) => overWire(() => ({ steps: this.entries.slice(from - noted) })),
        upload: unused,
        download: unused,
        progress: unused,
        warn: (message) => this.warnings.push(message),
        later: (_, action) => clearImmediate.bind(null, setImmediate(action)),
      },
      kind,
      handler,
    );
  }

  /** Runs a handler once, and stores its report. */
  async run(kind: Kind, handler: ContextHandler, payload = ""): Promise<Report | undefined> {
    const execution = this.start(kind, handler, payload);
    const report = await execution.report;
    this.apply(report?.steps ?? []);
    this.note = report?.waitFor?.join(" ") ?? this.note;
    await execution.idle();
    return report;
  }

  private apply(requests: readonly StepRequest[]): void {
    for (const { name, value = "", timerMillis, task, check } of requests) {
      const entry = task || timerMillis !== undefined ? `start:${name}` : name;
      if (name === "note:") this.note = value;
      if (/^note:(calls|checkpoints|stack|warnings)$/.test(name)) this.notes.set(name, value);
      if (name.startsWith("note:") || this.has(entry)) continue;
      this.entries.push({ name: entry, value: task ? `t:${name} ${check} attached` : value });
      if (task) this.children.set(name, task);
      if (check === "fail") this.coming.push({ name: `ended:${name}`, value: JSON.parse(task?.["payload"] as string) as string });
      else if (entry !== name) this.coming.push({ name, value: task?.["payload"] as string | undefined });
      if (/^(start:(?!retry:)|(taken|first|version|reply|cancelled):)/.test(entry)) {
        this.note = this.note.split(" ").filter((it) => it.startsWith("start:")).join(" ");
      }
    }
  }
}
