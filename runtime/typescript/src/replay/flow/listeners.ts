import type { AsyncResource } from "node:async_hooks";
import type { NextSignal } from "../history/sources.js";
import { CANCELLED, HEARD, UNWIND } from "../host/entries.js";
import { listenerScope, runIn } from "../host/scope.js";
import { isOrHasCancel } from "./cancellation.js";
import type { Flow } from "./flow.js";
import { FirstWait, type Open } from "./waits.js";

export interface Listener {
  next: NextSignal;
  /** Returns a source for the signal after `next`. */
  readonly follow: () => NextSignal;
  /** The variables at the call of `listen`. */
  readonly carried: AsyncResource;
  readonly call: (request: unknown) => Promise<unknown>;
}

/** One call of a listener. */
interface Hearing {
  /** The waits that get no turn until the listener has ended. */
  readonly paused: Open[];
  /** The calls that go on when the listener has returned. */
  readonly deferred: (() => void)[];
  end?: { readonly error?: unknown };
}

/** Decides which signal a listener gets at which wait. `Turns` asks whenever the handler is idle. See "Listeners" in docs/internals/histories.md. */
export class Listeners {
  /** By the names of their signals, in the order of the calls. */
  readonly open = new Map<string, Listener>();
  hearing: Hearing | undefined;
  /** The error that a listener has thrown in the place of the handler. */
  failure: { readonly error: unknown } | undefined;
  /** The number of entries `heard:` of earlier runs that this run has met. */
  private replayed = 0;

  constructor(private readonly flow: Flow) {}

  /** Whether the present code belongs to the listener that runs. */
  get isInside(): boolean {
    return this.hearing !== undefined && this.flow.host.scope?.hearing === this.hearing;
  }

  get nextEntries(): string[] {
    return Array.from(this.open.values(), (it) => it.next.entry);
  }

  /** Returns the place of a handler with these waits; undefined if no listener can get a signal there. */
  placeOf(waits: readonly Open[], turn: number): string | undefined {
    const { cancels, isEnding } = this.flow;
    const [oldest] = waits;
    if (this.open.size === 0 || !oldest || this.hearing || isEnding || cancels.stops > 0) return undefined;
    if (!waits.every((it) => it.wait.hasPlace() && (it.scope.isShielded || !cancels.isSeen))) return undefined;
    return waits.length > 1 ? `${oldest.wait.call} ${turn}` : oldest.wait.call;
  }

  /** Returns the listener that an earlier run has called next, if it did so at this place. */
  storedAt(place: string): Listener | undefined {
    const { cancels, history } = this.flow;
    const entry = history.heard[this.replayed];
    if (!entry || history.text(entry) !== place) return undefined;
    if (!cancels.isSeen && history.has(CANCELLED.entry) && history.position(CANCELLED.entry) < history.position(entry)) return undefined;
    return [...this.open.values()].find((it) => HEARD.of(it.next.entry) === entry);
  }

  /**
   * Returns the listener that gets a new signal before the next turn.
   *
   * @param ending the wait that would have that turn
   */
  dueBefore(ending: Open | undefined, waits: readonly Open[]): Listener | undefined {
    const { flow, flow: { cancels, history } } = this;
    cancels.enter(listenerScope(flow.host, waits));
    const first = [...this.open.values()].reduce((best, it) => (flow.position(it.next) < flow.position(best.next) ? it : best));
    if (flow.position(first.next) >= (ending?.position ?? Infinity) || history.has(UNWIND.entry)) return undefined;
    if (history.hasUnmet || flow.host.run.isDry) return undefined;
    for (const { wait } of ending ? [ending] : waits) history.meetWait(wait.sources);
    return (!ending || ending.wait instanceof FirstWait ? history.isReplayed : history.isAtEnd) ? first : undefined;
  }

  /** Meets or stores `heard:`, and returns the signal. */
  take(listener: Listener, place: string): NextSignal {
    const { history, mailbox } = this.flow;
    const signal = listener.next;
    const entry = HEARD.of(signal.entry);
    if (history.has(entry)) this.replayed++;
    else {
      this.flow.cross(entry);
      history.store(entry, place);
    }
    history.meetCall(entry);
    signal.number = mailbox.take(signal.signal);
    listener.next = listener.follow();
    return signal;
  }

  begin(listener: Listener, request: unknown, paused: Open[]): void {
    const { host } = this.flow;
    const hearing: Hearing = (this.hearing = { paused, deferred: [] });
    const finish = (end: Hearing["end"]): void => {
      hearing.end = end;
      host.wake();
    };
    const scope = listenerScope(host, paused, hearing, listener.carried);
    runIn(scope, () => listener.call(request)).then(() => finish({}), (error: unknown) => finish({ error }));
  }

  /** Returns the paused waits if the listener has ended, and notes its failure. The task's cancel is no failure. */
  takeEnd(): Open[] | undefined {
    if (!this.hearing?.end) return undefined;
    const { deferred, end, paused } = this.hearing;
    this.hearing = undefined;
    const isCancel = this.flow.cancels.isSeen && isOrHasCancel(end.error);
    if ("error" in end && !isCancel) this.failure = { error: end.error };
    else for (const goOn of deferred) goOn();
    return paused;
  }
}
