/** The door between a handler and the engine. */

import { messageOf } from "../../values/errors.js";
import type { Soon } from "../../values/soon.js";
import { refusal } from "../../workflow/defects.js";
import { Cancelled } from "../../workflow/errors.js";
import type { Pending } from "../../workflow/task.js";
import { Source } from "../history/sources.js";
import { ignore, LEFT } from "../host/host.js";
import { type Scope, shielded } from "../host/scope.js";
import type { Flow } from "./flow.js";
import type { Turns } from "./turns.js";
import { AllWait } from "./waits.js";

const OUT_OF_TURN =
  "the handler has awaited a promise that is not its task's while it also waits for its task," +
  " which a replay cannot repeat; put that work into a step, and use task.sleep for setTimeout";
const AFTER_END = "a branch calls its task after the handler has ended, so the call does nothing; await each branch, as with Promise.all(items.map(...))";

/** Checks each call of a handler. Of the engine's errors, only Cancelled gets through. */
export class Door {
  /** Called when the handler gets a promise that stays pending. */
  onPark: () => void = ignore;

  constructor(readonly flow: Flow, readonly turns: Turns) {}

  /** Returns undefined if the run is over. */
  call<T>(body: () => T): T | undefined {
    const { host, cancels } = this.flow;
    const { scope } = host;
    if (scope?.onTaskCall) return void scope.onTaskCall();
    if (scope?.step) {
      const why = `step '${scope.step.name}' uses its task, but a replay skips the work of a step; make that call in the handler`;
      if (!host.isOver) host.refuse(why);
      throw refusal(why);
    }
    try {
      if (host.end && host.end.error === undefined && !this.turns.isUnwound) {
        host.hasDroppedCall = true;
        host.run.warn(host.end.waitFor ? OUT_OF_TURN : AFTER_END);
      }
      host.checkGoesOn();
      if (this.flow.halted || (this.flow.isEnding && scope && !scope.undo)) return undefined;
      if (this.turns.isOutOfTurn) throw host.refuse(OUT_OF_TURN);
      host.branches.addCall();
      cancels.enter(this.flow.isEnding ? shielded(scope ?? host.main) : (scope ?? host.main));
      return body();
    } catch (error) {
      if (error instanceof Cancelled) throw error;
      if (error !== LEFT && error !== this.flow.halted) host.refuse(messageOf(error));
      return undefined;
    }
  }

  async promise<T>(body: () => Promise<T>): Promise<T> {
    try {
      return await (this.call(body) ?? this.park());
    } catch (error) {
      if (this.flow.cancels.refused) await this.turns.chore(ignore); // the run settles before this turn
      throw error;
    }
  }

  /** Makes a call that stops the other branches. While a listener runs, that call waits for its return. */
  promiseAfterListener<T>(body: () => Promise<T>): Promise<T> {
    const { hearing, isInside } = this.turns.listeners;
    if (!hearing || isInside || this.flow.host.scope?.step) return this.promise(body);
    return new Promise<void>((resolve) => hearing.deferred.push(resolve)).then(() => this.promise(body));
  }

  park(): Promise<never> {
    if (this.flow.host.scope?.onTaskCall) return new Promise(ignore);
    this.onPark();
    return this.turns.park();
  }

  start<T>(body: () => Source): Started<T> {
    this.flow.host.branches.noteStart();
    try {
      const source = this.call(body);
      if (source?.schema) this.flow.host.run.noteSchema?.(source.name, source.schema);
      return new Started(this, source ?? LEFT);
    } catch (error) {
      if (error instanceof Cancelled) return new Started(this, error);
      throw error;
    }
  }

  /** Returns what a Pending stands for, or throws the cancel that has kept it from starting. */
  sourceOf(pending: unknown): Source {
    if (!(pending instanceof Started) || pending.door !== this) {
      throw this.flow.host.refuse(
        "task.all or task.first has got something that is no step, child, timer or signal of this run;" +
          " use Promise.all or Promise.race for other promises",
      );
    }
    if (pending.source instanceof Source) return pending.source;
    throw pending.source;
  }

  get<T>(source: Source): Promise<T> {
    return this.turns.wait(new AllWait(this.flow, source.call, [source], () => this.flow.resultOf(source) as Soon<T>));
  }
}

/** A promise that knows when it is awaited. Only then does it wait, and only then can it reject. */
export class Started<T> implements Pending<T> {
  readonly [Symbol.toStringTag] = "Pending";
  #outcome: Promise<T> | undefined;
  /** The scope that waits for `#outcome`. */
  #scope: Scope | undefined;
  #hasResult = false;

  constructor(readonly door: Door, readonly source: Source | Error) {}

  /** A getter, because Promise.race reads it while it wraps this object, and calls the function in a later microtask. */
  get then(): Promise<T>["then"] {
    this.door.flow.host.branches.skipWrapper();
    return (onResult, onFailure) => this.#await().then(onResult, onFailure);
  }

  catch<U = never>(onFailure?: ((reason: unknown) => U | PromiseLike<U>) | null): Promise<T | U> {
    return this.#await().catch(onFailure);
  }

  finally(onEnd?: (() => void) | null): Promise<T> {
    return this.#await().finally(onEnd);
  }

  /** Shares one wait among those who await. After a cancel, `uncancellable` may wait again, and a listener cannot share a paused wait. */
  #await(): Promise<T> {
    const { door } = this;
    const scope = door.flow.host.scope ?? door.flow.host.main;
    const canShare = !scope.step && scope.isShielded === this.#scope?.isShielded && scope.hearing === this.#scope.hearing;
    if (this.#outcome && (this.#hasResult || canShare)) return this.#outcome;
    const outcome = door.promise(() => door.get<T>(door.sourceOf(this)));
    outcome.then(
      () => ([this.#outcome, this.#hasResult] = [outcome, true]),
      () => (this.#outcome = undefined),
    );
    door.flow.host.branches.skipWatcher(outcome);
    this.#scope = scope;
    return (this.#outcome = outcome);
  }
}
