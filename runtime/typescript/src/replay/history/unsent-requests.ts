import { type Data, field, sizeOf } from "../../values/data.js";
import { ADDITIONS, ANNOUNCED, BEGUN, CHILD, CHUNK, DECIDED, FIX, isByHandler, isOfCall, NOTE, START, WORKING } from "../host/entries.js";
import { type Host, ignore } from "../host/host.js";
import type { End, StepRequest } from "../host/run.js";

const BATCH_BYTES = 128 * 1024;
/** The most that the mesh adds to the size of a value. */
const OVERHEAD_BYTES = 800;
const RESULT_LINGER_MILLIS = 1;
const START_LINGER_MILLIS = 10;
const CHUNK_LINGER_MILLIS = 20;
/** With so many results of repeatable steps unstored, the next step waits. */
const MAX_REPEATABLE = 32;

/** The body of a promised request that has turned out to be needless. */
export const NEEDLESS: StepRequest = { name: "" };

export interface Unsent {
  readonly entry: string;
  /** A promise while a value is checked or uploaded. */
  readonly body: StepRequest | Promise<StepRequest>;
  /** Grows when a promised body is ready. */
  size: number;
}

/** Sends the results of shielded steps even after the loss of their run. */
export interface LateSender {
  /** Resolves when no late report is under way; undefined before the first. */
  readonly sent: Promise<void> | undefined;
  readonly isPending: boolean;
  /** Notes that a shielded step or child begins. */
  expect(call: string): void;
  /** @param mark a step of the library that must precede this result */
  add(step: string, value: Data, mark?: string): void;
  confirm(entry: string): void;
  sendIfLost(): void;
}

export function unsent(entry: string, body: Unsent["body"], valueBytes = 0): Unsent {
  const request = { entry, body, size: valueBytes + OVERHEAD_BYTES };
  if (body instanceof Promise) body.then((it) => (request.size += sizeOf(JSON.stringify(it))), ignore); // a failure has ended the run
  return request;
}

export function storing(name: string, value: Data = "", tookMillis = 0): Unsent {
  if (tookMillis > 0) return unsent(name, { name, ...field("value", value), tookMillis }, sizeOf(value));
  return unsent(name, typeof value === "string" ? { name, value } : { name, ...field("value", value) }, sizeOf(value));
}

/** Returns whether an entry tells the mesh that the handler uses steps. */
export function showsSteps(entry: string): boolean {
  return entry === BEGUN.entry || isByHandler(entry);
}

function isPromised(request: Unsent): boolean {
  return request.body instanceof Promise;
}

/** Resolves when the sizes of all requests are known. */
function sized(requests: Unsent[]): Promise<unknown> {
  return Promise.allSettled(requests.map(async (it) => it.body));
}

/** Returns how many requests go into the next report. ADDITIONS and DECIDED stay with the request after them. */
function batchLength(requests: Unsent[]): number {
  let size = 0;
  const count = requests.findIndex((it, index) => (size += it.size) > BATCH_BYTES && index > 0);
  if (count < 0) return requests.length;
  if (![ADDITIONS, DECIDED.entry].includes(requests[count - 1]?.entry ?? "")) return count;
  return count > 1 ? count - 1 : 2;
}

async function bodiesOf(requests: Unsent[]): Promise<StepRequest[]> {
  const bodies: StepRequest[] = [];
  for (const { body } of requests) bodies.push(body instanceof Promise ? await body : body);
  return bodies.filter((it) => it !== NEEDLESS);
}

/**
 * The requests of a run that the mesh does not have yet.
 *
 * Requests wait for the next flush, and keep their order. Results and chunks overtake them, and leave by themselves.
 */
export class UnsentRequests {
  /** The endings set this; an exact run has none. */
  late: LateSender | undefined;
  /** Goes in front of each report, until the mesh has confirmed one. */
  private opening: (Unsent & { readonly body: StepRequest })[] = [];
  private ahead: Unsent[] = [];
  private others: Unsent[] = [];
  /** Says that the very first steps have begun, or a repeatable one. */
  private start: Unsent[] = [];
  private riders: Unsent[] = [];
  /** The results of repeatable steps, until the mesh has confirmed them. */
  private repeatable: Unsent[] = [];
  /** The number of requests that have left `ahead` and `others`, and are not confirmed. */
  private underWay = 0;
  private sending: Promise<void> | undefined;
  private lingerMillis = Infinity;
  private stopLinger = ignore;
  private stopStandby = ignore;
  private chunks = 0;
  private chunkBytes = 0;
  private room: Promise<void> | undefined;
  private isClosed = false;

  constructor(private readonly host: Host) {}

  add(request: Unsent): void {
    this.others.push(request);
  }

  /** Lets a request go in front of all others. It causes no report. */
  addOpening(body: StepRequest): void {
    this.opening.unshift({ entry: body.name, body, size: OVERHEAD_BYTES });
  }

  /** Lets a note go with the next report, in place of one of its name that has not left. It causes no report. */
  setRider(note: Unsent): void {
    this.riders = [...this.riders.filter((it) => it.entry !== note.entry), note];
  }

  addAhead(request: Unsent, lingerMillis = RESULT_LINGER_MILLIS): void {
    if (this.isClosed) return;
    this.ahead.push(request);
    this.linger(lingerMillis);
  }

  /** Adds a result that lingers as long as a start, so that further steps share its commit. */
  addRepeatable(result: Unsent): void {
    if (this.isClosed) return;
    this.repeatable.push(result);
    this.addAhead(result, START_LINGER_MILLIS);
  }

  /** Whether the mesh lacks only a few results of repeatable steps. They fit into one report, so the next note is never stored without them. */
  get holdsOnlyRepeatable(): boolean {
    const count = this.ahead.length + this.others.length + this.underWay;
    return count === this.repeatable.length && count < MAX_REPEATABLE && this.repeatable.reduce((sum, it) => sum + it.size, 0) <= BATCH_BYTES;
  }

  /** Sends a request at once, behind the results and chunks. */
  sendAhead(request: Unsent): Promise<void> {
    this.addAhead(request);
    return this.send(false);
  }

  /** Adds a chunk to the stream. Resolves when less than a batch of chunks is unsent. */
  async addChunk(step: string, data: Data): Promise<void> {
    const request = storing(CHUNK.of(`${++this.chunks}:${step}`), data);
    this.addAhead(request, this.chunks > 1 ? CHUNK_LINGER_MILLIS : 0);
    this.chunkBytes += request.size;
    if (this.chunkBytes + request.size > BATCH_BYTES) await (this.room ??= this.send(false).catch(ignore));
  }

  addStart(requests: Unsent[]): void {
    this.stopStandby();
    // The note stays out, because it could arrive after a newer one.
    const mark = this.opening.filter((it) => it.entry === FIX.entry).map((it) => it.body);
    const begun = [this.host.begunRequest, ...mark, ...(this.host.takesNotes ? [{ name: WORKING.entry }] : [])];
    this.stopStandby = this.host.run.storeIfBlocked?.(begun) ?? ignore;
    this.replaceStart(requests);
  }

  /** Notes a step that does not wait for the mesh, in place of the step before it. */
  replaceStart(requests: Unsent[]): void {
    this.start = requests;
    this.linger(START_LINGER_MILLIS);
  }

  /** Takes a request back, and returns false if it has left already. */
  withdraw(entry: string): boolean {
    const index = this.others.findIndex((it) => it.entry === entry);
    if (index >= 0) this.others.splice(index, 1);
    return index >= 0;
  }

  /** Takes a request back with all later ones, unless it has left already. */
  withdrawFrom(entry: string): void {
    const index = this.others.findIndex((it) => it.entry === entry);
    if (index >= 0) this.others.length = index;
  }

  /** Takes back the first unsent call of the handler and all later requests, as a crash would. */
  withdrawCalls(): void {
    const first = this.others.find((it) => isOfCall(it.entry) || ANNOUNCED.has(it.entry));
    if (first) this.withdrawFrom(first.entry);
  }

  /** Resolves when the mesh has all requests. */
  flush(): Promise<void> | undefined {
    return this.ahead.length + this.others.length > 0 ? this.send(true) : this.sending;
  }

  private linger(millis: number): void {
    if (millis >= this.lingerMillis) return;
    this.stopLinger();
    this.lingerMillis = millis;
    this.stopLinger = this.host.later(millis, () => void this.send(false).catch(ignore));
  }

  /** Sends a round after the one that is under way. */
  private send(isFlush: boolean): Promise<void> {
    const round = (this.sending ?? Promise.resolve()).then(() => this.sendRound(isFlush));
    this.sending = round.catch(ignore);
    return round;
  }

  /** Sends only what is here now, because a step may emit without a pause. */
  private async sendRound(isFlush: boolean): Promise<void> {
    if (this.isClosed && !isFlush) return;
    this.stopLinger();
    this.lingerMillis = Infinity;
    this.chunkBytes = 0;
    this.room = undefined;
    const { host } = this;
    const round = [...this.ahead.splice(0), ...(isFlush ? this.others.splice(0) : [])];
    this.underWay = round.length;
    if (round.some(isPromised)) await sized(round);
    // A start must not overtake the results that have come during this round.
    while (round.length > 0 || (!isFlush && this.start.length > 0 && this.repeatable.length === 0)) {
      const { start } = this;
      const own = round.splice(0, batchLength(round));
      const batch = [...this.opening, ...this.riders.splice(0), ...this.framed(own, isFlush)];
      try {
        const bodies = batch.some(isPromised) ? await bodiesOf(batch) : batch.map((it) => it.body as StepRequest);
        await host.ask(() => host.run.store(bodies));
      } catch (error) {
        // A bad child must not cost the results before it, so those go with the end of the run.
        this.others = own.slice(0, Math.max(0, own.findIndex((it) => START.wraps(it.entry, CHILD))));
        // Later results of repeatable steps may rest on the refused ones.
        if (own.some((it) => this.repeatable.includes(it))) this.ahead = this.ahead.filter((it) => !this.repeatable.includes(it));
        throw error;
      }
      this.underWay = round.length;
      if (this.repeatable.length > 0) this.repeatable = this.repeatable.filter((it) => !own.includes(it));
      if (this.opening.length > 0) this.opening = this.opening.filter((it) => !batch.includes(it));
      for (const { entry } of own) this.late?.confirm(entry);
      host.isBegunStored ||= batch.some((it) => showsSteps(it.entry));
      if (host.isBegunStored) this.stopStandby();
      if (this.start === start && (host.isBegunStored || batch.some((it) => it.entry === NOTE.entry))) this.start = [];
    }
    if (this.start.length > 0) this.linger(START_LINGER_MILLIS);
  }

  /** Adds what tells the mesh that the run has begun, or still works. */
  private framed(batch: Unsent[], isFlush: boolean): Unsent[] {
    const lacksNote = this.host.takesNotes && batch.every((it) => it.entry !== NOTE.entry);
    if (lacksNote && this.start.length === 0) return [...batch, storing(WORKING.entry)];
    return lacksNote || !isFlush ? [...this.start, ...batch] : batch;
  }

  /** Lets nothing leave by itself any more, and returns the requests that go with the end of the run. */
  async close(end: End | undefined): Promise<StepRequest[]> {
    // A refused end would let the clean-up begin without these results.
    if (this.late?.isPending) await this.send(false).catch(ignore);
    this.isClosed = true;
    this.stopStandby();
    if (this.sending) await this.sending;
    const left = [...this.ahead, ...this.others];
    if (left.some(isPromised)) await sized(left);
    const size = left.length && left.reduce((sum, it) => sum + it.size, sizeOf(JSON.stringify(end ?? {})));
    if (size > 2 * BATCH_BYTES) await this.flush()?.catch(ignore);
    this.stopLinger();
    // A result needs no mark, unless a child inherits it.
    const needsMark = (end?.result ?? end?.resultBase64) === undefined || this.others.some((it) => START.wraps(it.entry, CHILD));
    const rest = [...this.opening.filter((it) => needsMark || it.entry !== FIX.entry), ...this.riders, ...this.ahead, ...this.others];
    const bodies: StepRequest[] = [];
    for (const { body } of rest) {
      const ready = body instanceof Promise ? await body.catch(ignore) : body;
      if (!ready) break;
      bodies.push(ready);
    }
    const isKnown = this.host.isBegunStored || rest.slice(0, bodies.length).some((it) => showsSteps(it.entry));
    const needed = bodies.filter((it) => it !== NEEDLESS);
    return this.host.hasRunStep && !isKnown ? [{ name: BEGUN.entry, value: "" }, ...needed] : needed;
  }

  /** Forgets the requests that `close` has returned. */
  clear(): void {
    [this.opening, this.ahead, this.others, this.start, this.riders, this.repeatable] = [[], [], [], [], [], []];
  }

  /** Takes the requests of a kept run's next claim. */
  reopen(): void {
    this.isClosed = false;
    this.lingerMillis = Infinity;
    this.chunks = this.chunkBytes = 0;
    this.room = undefined;
  }
}
