/**
 * Follows the promises of a handler, to learn what the history cannot show.
 *
 * The library orders all that its own waits cause (`Turns`). Any other promise may end at another time in each run,
 * so the code after such a promise surely follows only the calls that it had followed when it began to wait, and
 * those that have led to that promise's end.
 */

import v8 from "node:v8";
import type { BranchObserver } from "../replay/host/branch-observer.js";
import { scopes } from "../replay/host/scope.js";
import { joined, nextCall, type Point, START } from "./points.js";

const nextTick = process.nextTick.bind(process);

/** A promise that the handler's code has created. */
interface Link {
  readonly branches: Branches;
  readonly createdAt: Point;
  readonly serial: number;
  /** Where the promise was settled, joined with the ends of the members that came before. */
  settledAt: Point;
  /** The promise to which this one reacts. */
  readonly parent: object | undefined;
  /** The link of the parent, until this promise has reacted. */
  watched: Link | undefined;
  /** The number of reactions that wait for this promise. */
  watchers: number;
  /** The last promise without a parent before this one. For a member of Promise.all or Promise.race, that is their promise. */
  readonly head: Link | undefined;
  isSettled: boolean;
  /** Whether the reaction of a member has settled this promise. */
  isDecided: boolean;
}

/** Returns its argument from `new`, so that a subclass adds its private fields to that object. */
const Carrier = function (target: object) {
  return target;
} as unknown as new (target: object) => object;

/** Keeps a link in a private field of its promise. A WeakMap costs far more, above all in the garbage collector. */
class Linked extends Carrier {
  readonly #link: Link;

  constructor(promise: object, link: Link) {
    super(promise);
    this.#link = link;
  }

  static linkOf(promise: object): Link | undefined {
    return #link in promise ? promise.#link : undefined;
  }
}

let reacting: Link | undefined;
let runs = 0;
let stopHooks: (() => void) | undefined;

const HOOKS = {
  init(promise: object, parent: object | undefined): void {
    const scope = scopes.getStore();
    if (scope && !scope.step && scope.owner.branches instanceof Branches) new Linked(promise, scope.owner.branches.link(parent));
  },
  before(promise: object): void {
    reacting = Linked.linkOf(promise);
    reacting?.branches.react(reacting);
  },
  settled(promise: object): void {
    const link = Linked.linkOf(promise);
    link?.branches.settle(link);
  },
};

/** Returns undefined in a runtime without promise hooks. Deno has them only in the module's default export. */
function startHooks(hooks: v8.HookCallbacks): (() => void) | undefined {
  try {
    return v8.promiseHooks.createHook(hooks) as () => void;
  } catch {
    return undefined;
  }
}

let reportsPromises: boolean | undefined;

/** Returns whether the runtime has promise hooks that work. */
export function hasHooks(): boolean {
  if (reportsPromises !== undefined) return reportsPromises;
  reportsPromises = false;
  const stop = startHooks({ init: () => void (reportsPromises = true) });
  void Promise.resolve();
  stop?.();
  return reportsPromises;
}

/** The branches of one run: which calls the present code follows, and which signals went to the loser of a race. */
export class Branches implements BranchObserver {
  /** Whether the runtime reports promises. If not, all calls seem to come from one branch. */
  isWatched = false;
  /** Whether the present code has awaited a promise that needed neither its task nor I/O, as that of a free limiter. */
  private isAfterInstantAwait = false;
  /** Whether the handler has started something after such a promise, or another run has woken it. */
  private hasPassedGate = false;
  /** The number of promises for which several reactions wait. */
  private sharedPromises = 0;
  private latest = START;
  private serials = 0;
  /** The last serial before the present turn. */
  private formerSerials = 0;
  /** Undefined between turns. A turn lasts until its microtasks are done. */
  private present: Point | undefined;
  private head: Link | undefined;
  private formerHead: Link | undefined;
  /** The signals that this turn delivers, until the handler makes a call. */
  private delivered: readonly string[] = [];
  /** The reaction of the race to the promise that has lost, by the name of its signal. */
  private readonly losers = new Map<string, Link>();
  /** The reaction that has last been taken for a loser's. */
  private suspect: Link | undefined;
  /** The pending promises that have a head. */
  private readonly members = new Set<Link>();

  /** Turns the hooks on, and returns what turns them off. They cost time, so they are on only while a handler runs. */
  watch(): () => void {
    if (runs++ === 0) stopHooks = startHooks(HOOKS);
    return () => {
      if (--runs > 0) return;
      stopHooks?.();
      reacting = undefined;
    };
  }

  /** The call at hand. */
  get point(): Point {
    return this.latest;
  }

  /** Whether the handler waits as a job of `p-limit` does: it was let in by a promise, and both its caller and the limiter wait for it. */
  get mayHoldPermit(): boolean {
    return this.hasPassedGate && this.sharedPromises > 0;
  }

  noteStart(): void {
    this.hasPassedGate ||= this.isAfterInstantAwait;
  }

  skipWatcher(promise: object): void {
    this.countWatcher(this.ownLink(promise), -1);
  }

  beginTurn(signals: readonly string[] = []): void {
    this.formerSerials = this.serials;
    this.resume(this.latest);
    this.delivered = signals;
    for (const it of signals) this.losers.delete(it);
  }

  addCall(): void {
    this.latest = nextCall(this.latest, this.present ?? this.latest);
    this.resume(this.latest);
    for (const it of this.delivered) this.losers.delete(it); // a signal that leads to a call is not swallowed
    this.delivered = [];
  }

  /** Returns whether the last signal of a name has reached nothing but a race that was over. */
  hasSwallowed(signal: string): boolean {
    return this.losers.has(signal);
  }

  /** Returns whether a promise that has lost a race may still be pending. */
  mayHavePendingLoser(): boolean {
    return !this.isWatched || [...this.members].some((it) => it.head?.isDecided);
  }

  skipWrapper(): void {
    this.head = this.formerHead;
  }

  link(parent: object | undefined): Link {
    const link: Link = {
      branches: this,
      createdAt: this.present ?? this.latest,
      serial: ++this.serials,
      settledAt: START,
      parent,
      watched: parent && this.ownLink(parent),
      watchers: 0,
      head: parent && this.head,
      isSettled: false,
      isDecided: false,
    };
    this.isWatched = true;
    this.clearSuspect();
    if (!parent) [this.formerHead, this.head] = [this.head, link];
    else if (this.losers.size > 0) {
      for (const [signal, loser] of this.losers) if (loser.parent === parent || loser === link.watched) this.losers.delete(signal);
    }
    if (link.head) this.members.add(link);
    this.countWatcher(link.watched, 1);
    return link;
  }

  settle(link: Link): void {
    if (link.head) this.members.delete(link);
    if (link !== reacting) this.clearSuspect();
    this.stopWatching(link);
    if (reacting?.branches !== this) this.hasPassedGate ||= (scopes.getStore()?.owner.branches ?? this) !== this;
    link.isSettled = true;
    link.isDecided = reacting?.head === link;
    link.settledAt = joined(link.isDecided ? link.settledAt : START, this.present ?? START);
  }

  react(link: Link): void {
    const { createdAt, serial, parent, head } = link;
    this.stopWatching(link);
    this.isAfterInstantAwait = serial > this.formerSerials;
    const cause = parent && this.ownLink(parent);
    const point = cause ? joined(createdAt, cause.settledAt) : createdAt;
    this.resume(point);
    if (head && !head.isSettled) head.settledAt = joined(head.settledAt, point);
    this.head = this.formerHead = undefined;
    this.suspect = head?.isDecided && link.watchers === 0 ? link : undefined;
    if (this.suspect) for (const it of this.delivered) this.losers.set(it, link);
  }

  /** An `await` looks like a member of a race, until it creates or settles another promise. A loser's reaction does neither. */
  private clearSuspect(): void {
    if (!this.suspect || this.suspect !== reacting) return;
    for (const it of this.delivered) this.losers.delete(it);
    this.suspect = undefined;
  }

  private ownLink(promise: object): Link | undefined {
    const link = Linked.linkOf(promise);
    return link?.branches === this ? link : undefined;
  }

  private stopWatching(link: Link): void {
    this.countWatcher(link.watched, -1);
    link.watched = undefined;
  }

  private countWatcher(link: Link | undefined, change: 1 | -1): void {
    if (!link) return;
    if (Math.max(link.watchers, link.watchers + change) === 2) this.sharedPromises += change;
    link.watchers += change;
  }

  private resume(point: Point): void {
    if (!this.present) nextTick(this.endTurn);
    this.present = joined(point, this.present ?? point);
  }

  private readonly endTurn = (): void => {
    this.present = undefined;
    this.formerSerials = this.serials;
    this.isAfterInstantAwait = false;
    this.delivered = [];
  };
}
