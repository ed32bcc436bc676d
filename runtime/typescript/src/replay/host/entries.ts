/** The names in a history. No other file spells a prefix. "Entries" in docs/internals/histories.md says what they mean, and entry-values.ts has their values. */

type Trait =
  | "byHandler" // the entry records what the handler has done
  | "counted" // it counts against the bounds of the history
  | "replayed" // each later run must meet it
  | "call" // it ends the wait that the note describes
  | "timer" // it says that a timer is over
  | "event" // it comes from outside the run, and may end a wait
  | "replacing"; // the mesh keeps only its latest value

/** A kind of entries. The part of a name behind the prefix is its subject. */
export class EntryKind {
  private readonly takesSubject: boolean;

  constructor(readonly prefix: string, readonly traits: readonly Trait[]) {
    this.takesSubject = prefix.endsWith(":");
  }

  /** The name without a subject. */
  get entry(): string {
    return this.prefix;
  }

  of(subject: string): string {
    return this.prefix + subject;
  }

  numbered(subject: string, number: number): string {
    return `${this.prefix}${subject}:${number}`;
  }

  has(entry: string): boolean {
    if (this.takesSubject) return entry.startsWith(this.prefix);
    return this.prefix ? entry === this.prefix : !entry.includes(":");
  }

  /** Returns a name without this prefix, and a name of another kind as it is. */
  subject(entry: string): string {
    return this.has(entry) ? entry.slice(this.prefix.length) : entry;
  }

  /** Returns whether an entry is of this kind, and its subject is of one of those. */
  wraps(entry: string, ...kinds: EntryKind[]): boolean {
    return this.has(entry) && isAnyOf(this.subject(entry), ...kinds);
  }
}

const byPrefix = new Map<string, EntryKind>();

function define(prefix: string, ...traits: Trait[]): EntryKind {
  const kind = new EntryKind(prefix, traits);
  byPrefix.set(prefix, kind);
  return kind;
}

const OWN = ["byHandler", "counted", "replayed"] as const;
const CALL = [...OWN, "call"] as const;
const ELAPSED = ["timer", "replayed", "event"] as const;

// The calls of a handler.
export const STEP = define("", ...OWN);
export const FAILED = define("failed:", ...OWN);
export const UNSEEN = define("unseen:", ...OWN);
export const START = define("start:", ...CALL);
export const TAKEN = define("taken:", ...CALL);
export const HEARD = define("heard:", ...CALL);
export const ASIDE = define("aside:", "counted");
export const REJECTED = define("rejected:", ...CALL);
export const FIRST = define("first:", ...CALL);
export const VERSION = define("version:", ...CALL);
export const REPLY = define("reply:", ...CALL);
export const CANCELLED = define("cancelled:", ...CALL);
export const STICKY_CANCEL = define("cancelled:sticky", ...CALL);
export const ANNOUNCED = define("announced:", ...OWN);
export const UNWIND = define("unwind:", ...CALL);
export const UNDONE = define("undone:", ...OWN);
export const STANDS = define("stands:", "byHandler", "counted");
export const STOP = define("stop:", ...CALL);
export const SEND = define("send:", ...CALL);

// The reports of a run to the mesh. NOTE also stands for all other notes.
export const BEGUN = define("begun:");
export const STATE = define("state:", "replacing");
export const NOTE = define("note:", "replacing");
export const POLICY = define("note:policy");
export const LAST_FAILURE = define("note:failure");
export const NEXT_KEY_STATE = define("note:key");
export const STATE_COUNTS = define("note:counts");
export const TYPES = define("note:types");
export const WARNINGS = define("note:warnings");
export const STACK = define("note:stack");
export const CALLS = define("note:calls");
export const CHECKPOINTS = define("note:checkpoints");
export const FIX = define("note:fix");

// Requests that add no entry.
export const TAG = define("note:tag:");
export const UNTAG = define("note:untag:");
export const CHUNK = define("note:chunk:");
export const LATE = define("note:late:");
export const UNDO = define("note:undo");
export const WORKING = define("note:working");
export const LAST_ATTEMPT = define("note:last");
export const TRY = define("note:try");
export const DECIDED = define("note:decided");
export const SETTLED = define("note:settled");
export const UNCANCELLABLE = define("note:uncancellable");
export const BATCH = define("note:batch");
export const BATCH_KEY = define("note:batch:key:");
export const BATCH_RESULT = define("note:batch:result:");
export const CACHED = define("note:cached");

// The entries that the mesh and the senders of signals add.
export const SLEEP = define("sleep:", ...ELAPSED);
export const TIMER = define("timer:", ...ELAPSED);
export const RETRY = define("retry:", ...ELAPSED);
export const LOST = define("lost:", ...ELAPSED);
export const CHILD = define("child:", "replayed", "event");
export const RUN = define("run:", "replayed");
export const SIGNAL = define("signal:", "event");
export const SENT = define("sent:");
export const BACKLOG = define("backlog:");
export const ENDED = define("ended:", "event");
export const AFTER = define("after:");
export const CAUSE = define("cause:");
export const WINNER = define("winner:");
export const UNKEPT = define("unkept:");
export const UNKNOWN = define("unknown:");
export const REFUSED = define("refused:");
export const SUPPLIED = define("supplied:");
export const KEY_STATE = define("key:");
export const DEFECT = define("note:defect");
export const RETRIED = define("retried:");
export const CANCEL = define("cancel:", "event");
export const UPGRADED = define("upgraded:");

// The mesh's own entries, which only the test kit uses.
export const PARKED = define("parked:");
export const TERMINATED = define("terminated:");

// Calls without an entry. Their names occur in the values of CANCELLED, HEARD and FIRST.
export const ALL = define("all:");
export const UNTIL = define("until:");
export const CONTINUE_AS_NEW = define("continueAsNew:");

/** Ends a wait with too many entries. It stands for any event from the position in its subject on. */
export const MORE = define("more:");

/** The first entry of an exact task. Code whose kind is not exact does not meet it. */
export const EXACT = "mesh.exact";
/** The step in front of the first result with tags. A worker of release 0.4 would skip the tags, but cannot meet this step. */
export const ADDITIONS = "mesh.additions";

/** Returns the kind that a name has by its first word; undefined if this library ignores the entry. */
export function kindOfEntry(entry: string): EntryKind | undefined {
  return byPrefix.get(entry.slice(0, entry.indexOf(":") + 1));
}

export function isAnyOf(entry: string, ...kinds: EntryKind[]): boolean {
  return kinds.some((it) => it.has(entry));
}

function testOf(trait: Trait): (entry: string) => boolean {
  return (entry) => kindOfEntry(entry)?.traits.includes(trait) === true;
}

export const isByHandler = testOf("byHandler");
export const isCounted = testOf("counted");
export const mustBeMet = testOf("replayed");
export const isTimer = testOf("timer");
export const isEvent = testOf("event");
export const isReplacing = testOf("replacing");
const isOfCallKind = testOf("call");

/** Returns whether a call of the handler has added an entry. The run itself starts the timers of retries and lost tries. */
export function isOfCall(entry: string): boolean {
  return isOfCallKind(entry) && !START.wraps(entry, RETRY, LOST);
}

/** Returns a part of an entry's name, such as NAME in `retry:NAME:N`. */
export function partOf(entry: string, index = 1): string {
  return entry.split(":")[index] ?? "";
}

export function signalEntry(name: string, number: number): string {
  return number === 1 ? SIGNAL.of(name) : SIGNAL.numbered(name, number);
}

export function isSignalOf(entry: string, name: string): boolean {
  return SIGNAL.has(entry) && partOf(entry) === name;
}
