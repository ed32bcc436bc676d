import { execute } from "../src/replay/execution.js";
import type { WireEntry } from "../src/replay/host/pages.js";
import type { Execution, Report, StepRequest } from "../src/replay/host/run.js";
import type { WaitingTasks } from "../src/replay/host/waiting-tasks.js";
import type { Kind, SagaHandler, TaskHeaders } from "../src/workflow/index.js";
import { type Interceptor, Interceptors } from "../src/workflow/interceptors.js";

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
  /** Runs the action that sends lingering requests. Returns how to call it off. */
  later = (action: () => void): (() => void) => clearImmediate.bind(null, setImmediate(action));
  /** False at feature level 1. */
  takesNotes = true;
  level = 2;
  seed: string | undefined;
  isAs04 = false;
  interceptors: Interceptor[] = [];
  headers: TaskHeaders | undefined;
  /** The fields of the children that have started, by their entries. */
  readonly children = new Map<string, Readonly<Record<string, unknown>>>();
  /** What the worker keeps of its waiting tasks. */
  waiting: WaitingTasks | undefined;
  /** The last run's `note:cached`. Without it, the next claim has the whole history. */
  cached: { readonly token: number; readonly length: number } | undefined;
  /** The most entries in an answer, besides the replaced ones. */
  pageLength = Infinity;
  /** Whether the latest run has got the history from its start. */
  hasSentAll = false;
  /** The names of all requests. */
  readonly requests: string[] = [];
  readonly tookMillis = new Map<string, number>();
  private token = 0;
  private note = "";
  /** The number of entries before each note. */
  private readonly places = new Map<string, number>();

  has(name: string): boolean {
    return this.entries.some((it) => it.name === name);
  }

  /** Returns the entries and the notes. A note keeps the place at which a worker has first read it. */
  private history(): WireEntry[] {
    const all = [...this.entries];
    const notes = new Map(all.length + this.notes.size > 0 ? [...this.notes, ["note:", this.note]] : []);
    for (const name of notes.keys()) if (!this.places.has(name)) this.places.set(name, all.length);
    for (const [name, place] of [...this.places].reverse()) all.splice(place, 0, { name, value: notes.get(name) });
    return all;
  }

  private page(from: number): { steps: WireEntry[]; moreSteps: boolean } {
    const all = this.history();
    this.hasSentAll ||= from === 0;
    return { steps: all.slice(from, from + this.pageLength), moreSteps: from + this.pageLength < all.length };
  }

  private firstPage(): ReturnType<Ledger["page"]> {
    const { cached } = this;
    [this.cached, this.hasSentAll] = [undefined, false];
    if (!cached) return this.page(0);
    const notes = [...this.history().slice(0, cached.length).entries()].filter(([, it]) => it.name.startsWith("note:"));
    const head = { name: "note:cached", value: [cached.token, cached.length, ...notes.map(([position]) => position)].join(" ") };
    const { steps, moreSteps } = this.page(cached.length);
    return { steps: [head, ...notes.map(([, it]) => it), ...steps], moreSteps };
  }

  start(kind: Kind, handler: SagaHandler, payload = ""): Execution {
    const token = ++this.token;
    const overWire = async <T>(request: () => T): Promise<T> => {
      await this.onWire();
      const answer = request();
      await this.onWire();
      return answer;
    };
    const unused = (): never => {
      throw new Error("this ledger has no such route");
    };
    return execute(
      {
        claimed: { id: "t", kind: kind.name, token, attempt: token, notes: this.takesNotes, level: this.level, seed: this.seed, payload, taskHeaders: this.headers, ...this.firstPage() },
        isAs04: this.isAs04,
        waiting: this.waiting,
        interceptors: Interceptors.of(this.interceptors),
        store: (requests) => overWire(() => this.apply(requests)),
        read: (from) => overWire(() => this.page(from)),
        upload: unused,
        download: unused,
        progress: unused,
        warn: (message) => this.warnings.push(message),
        later: (_, action) => this.later(action),
      },
      kind,
      handler,
    );
  }

  /** Runs a handler once, and stores its report. */
  async run(kind: Kind, handler: SagaHandler, payload = ""): Promise<Report | undefined> {
    const execution = this.start(kind, handler, payload);
    const report = await execution.report;
    this.apply(report?.steps ?? []);
    this.note = report?.waitFor?.join(" ") ?? this.note;
    await execution.idle();
    return report;
  }

  private apply(requests: readonly StepRequest[]): void {
    for (const { name, value = "", timerMillis, task, check, tookMillis } of requests) {
      const entry = task || timerMillis !== undefined ? `start:${name}` : name;
      this.requests.push(name);
      if (tookMillis) this.tookMillis.set(name, tookMillis);
      if (name === "note:cached") this.cached = { token: this.token, length: Number(value.replace(/ kept$/, "")) };
      if (name === "note:") this.note = value;
      if (/^note:(calls|checkpoints|stack|warnings)$/.test(name)) this.notes.set(name, value);
      if (name.startsWith("note:") || this.has(entry)) continue;
      this.entries.push({ name: entry, value: task ? `t:${name} ${check} attached` : value });
      if (task) this.children.set(name, task);
      if (check === "fail") this.coming.push({ name: `ended:${name}`, value: JSON.parse(task?.["payload"] as string) as string });
      else if (entry !== name) this.coming.push({ name, value: task?.["payload"] as string | undefined });
      if (/^(start:(?!retry:|lost:)|(taken|heard|first|version|reply|rejected|cancelled|stop|send|unwind):)/.test(entry)) {
        this.note = this.note.split(" ").filter((it) => it.startsWith("start:")).join(" ");
      }
    }
  }
}
