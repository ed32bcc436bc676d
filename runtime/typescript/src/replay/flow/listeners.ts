import type { AsyncResource } from "node:async_hooks";
import type { NextSignal } from "../history/sources.js";
import { CANCEL, CANCELLED, HEARD, partOf, UNWIND } from "../host/entries.js";
import { readHeard, writeHeard } from "../host/entry-values.js";
import { listenerScope, runIn } from "../host/scope.js";
import { isOrHasCancel } from "./cancellation.js";
import type { Flow } from "./flow.js";
import { FirstWait, isAheadCut, type Open } from "./waits.js";

export interface Listener {
  next: NextSignal;
  /** Returns a source for the signal after `next`. */
  readonly follow: () => NextSignal;
  /** Whether `listen` was called inside `uncancellable`. */
  readonly isShielded: boolean;
  /** The variables at the call of `listen`. */
  readonly carried: AsyncResource;
  readonly call: (request: unknown) => Promise<unknown>;
}

/** One call of a listener. */
interface Hearing {
  readonly signal: string;
  /** Whether the listener lacks the shield that all paused waits have. */
  readonly isUnshielded: boolean;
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
  failure: { readonly error: unknown; readonly signal: string } | undefined;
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
    if (!entry || readHeard(history.text(entry)).place !== place) return undefined;
    if (!cancels.isSeen && history.has(CANCELLED.entry) && history.position(CANCELLED.entry) < history.position(entry)) return undefined;
    const listener = this.open.get(partOf(entry, 2));
    return listener && HEARD.of(listener.next.entry) === entry ? listener : undefined;
  }

  /**
   * Returns the listener that gets a new signal before the next turn.
   *
   * @param ending the wait that would have that turn
   */
  dueBefore(ending: Open | undefined, waits: readonly Open[]): Listener | undefined {
    const { flow, flow: { cancels, history } } = this;
    cancels.enter(listenerScope(flow.host, areShielded(waits)));
    const first = [...this.open.values()].reduce((best, it) => (flow.position(it.next) < flow.position(best.next) ? it : best));
    if (flow.position(first.next) >= (ending?.position ?? Infinity) || history.has(UNWIND.entry)) return undefined;
    if (history.hasUnmet || flow.host.run.isDry) return undefined;
    for (const { wait } of ending && !isAheadCut(flow) ? [ending] : waits) history.meetWait(wait.sources);
    return (!ending || ending.wait instanceof FirstWait ? history.isReplayed : history.isAtEnd) ? first : undefined;
  }

  /** Meets or stores `heard:`, and returns the signal. */
  take(listener: Listener, place: string, waits: readonly Open[]): NextSignal {
    const { history, mailbox } = this.flow;
    const signal = listener.next;
    const entry = HEARD.of(signal.entry);
    if (history.has(entry)) this.replayed++;
    else {
      this.flow.cross(entry);
      history.store(entry, writeHeard({ place, isUnshielded: areShielded(waits) && this.leavesShield(listener) }));
    }
    history.meetCall(entry);
    signal.number = mailbox.take(signal.signal);
    listener.next = listener.follow();
    return signal;
  }

  /** A listener shares the shield of the paused waits only if it was opened inside one, or its signal follows the cancel. */
  private leavesShield({ isShielded, next }: Listener): boolean {
    const { history, host } = this.flow;
    const followsCancel = history.has(CANCEL.entry) && history.position(CANCEL.entry) < history.position(next.entry);
    return host.isAtLevel5 && !isShielded && !followsCancel;
  }

  begin(listener: Listener, { entry, signal }: NextSignal, request: unknown, paused: Open[]): void {
    const { history, host } = this.flow;
    const { isUnshielded } = readHeard(history.text(HEARD.of(entry)));
    const hearing: Hearing = (this.hearing = { signal, isUnshielded, paused, deferred: [] });
    const finish = (end: Hearing["end"]): void => {
      hearing.end = end;
      host.wake();
    };
    const scope = listenerScope(host, areShielded(paused) && !isUnshielded, hearing, listener.carried);
    runIn(scope, () => listener.call(request)).then(() => finish({}), (error: unknown) => finish({ error }));
  }

  /** Returns the paused waits if the listener has ended, and notes its failure. The task's cancel is no failure. */
  takeEnd(): Open[] | undefined {
    if (!this.hearing?.end) return undefined;
    const { deferred, end, paused, signal } = this.hearing;
    this.hearing = undefined;
    const isCancel = this.flow.cancels.isSeen && isOrHasCancel(end.error);
    if ("error" in end && !isCancel) this.failure = { error: end.error, signal };
    else for (const goOn of deferred) goOn();
    return paused;
  }

  /** No `finally` can run without its `catch`, which must not see a listener's failure. So the run cannot know whether there is a clean-up. */
  warnOfSkippedCleanUp(): void {
    if (!this.failure || !this.flow.host.isAtLevel5) return;
    this.flow.values.warnings.add(
      `a listener of '${this.failure.signal}' has failed, so the handler's clean-up has not run, if it has one; catch the failure inside the listener, or give the work an undo`,
    );
  }
}

function areShielded(waits: readonly Open[]): boolean {
  return waits.every((it) => it.scope.isShielded);
}
