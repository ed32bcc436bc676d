/** Brings an error past the SDK, which would show it to the model, log it or drop it, and then go on. */

import { isForHandler } from "./errors.js";
import type { OnError, Part } from "./sdk.js";

type Callback = (...args: never[]) => unknown;

const ENDS = ["finish-step", "finish", "error"];

function ignore(): void {}

/** The error that ends one call of the SDK. */
export class Halt {
  /** The rejection stays unhandled until the handler gets its error. So the library fails a handler that ends without it. */
  private raised: { readonly error: unknown; readonly rejection: Promise<never> } | undefined;

  /** Keeps the first error. */
  raise(error: unknown): void {
    // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors
    this.raised ??= { error, rejection: Promise.reject(error) };
  }

  get isRaised(): boolean {
    return this.raised !== undefined;
  }

  check(): void {
    if (this.raised) throw this.raised.error;
  }

  /** Returns a callback whose errors end the call, if they pass a test. */
  guard<A extends unknown[], R>(callback: (...args: A) => R, ends: (error: unknown) => boolean = isForHandler): (...args: A) => Promise<Awaited<R>> {
    return async (...args): Promise<Awaited<R>> => {
      try {
        return await callback(...args);
      } catch (error) {
        if (ends(error)) this.raise(error);
        throw error;
      }
    };
  }

  /** Guards `onStepEnd` and the like, whose errors the SDK drops. */
  guardListeners<T extends object>(settings: T): T {
    const isListener = ([key, it]: [string, unknown]): boolean => /^(experimental_)?on(?!Warning)[A-Z]/.test(key) && typeof it === "function";
    return { ...settings, ...Object.fromEntries(Object.entries(settings).filter(isListener).map(([key, it]) => [key, this.guard(it as Callback)])) };
  }

  /** Returns the transforms of a stream. The first breaks it at the end of a halted turn, and at an error that nobody listens to. */
  transforms(own: unknown, onError: OnError | undefined): unknown[] {
    const transform = async (part: Part, parts: TransformStreamDefaultController<Part>): Promise<void> => {
      if (part.type === "error" && (!onError || isForHandler(part.error))) this.raise(part.error);
      if (!this.raised || !ENDS.includes(part.type)) return parts.enqueue(part);
      await Promise.resolve(this.raised).then(({ error }) => onError?.({ error })).catch(ignore);
      this.check();
    };
    return [() => new TransformStream({ transform }), own ?? []].flat();
  }

  /** Returns the outcome of a call or of a stream's promise, or throws the error to the handler. */
  async outcomeOf<T>(promise: PromiseLike<T>): Promise<T> {
    try {
      return await promise;
    } finally {
      this.deliver();
    }
  }

  /** Returns the result of `streamText` in a form whose promises, loops and `consumeStream` throw the error. */
  watch<T extends object>(result: T): T {
    const get = (_: T, key: string | symbol): unknown => {
      const value: unknown = Reflect.get(result, key);
      return typeof value === "function" && key !== "constructor" ? (...args: unknown[]) => this.watchPart(value.apply(result, args)) : this.watchPart(value);
    };
    return new Proxy(result, { get });
  }

  private watchPart(part: unknown): unknown {
    if (part instanceof Promise) {
      part.catch(ignore);
      // A promise that nobody awaits must not count as delivered.
      const awaited = (): Promise<unknown> => this.outcomeOf(part);
      const lazy: Promise<unknown> = {
        then: (onResult, onFailure) => awaited().then(onResult, onFailure),
        catch: (onFailure) => awaited().catch(onFailure),
        finally: (onEnd) => awaited().finally(onEnd),
        [Symbol.toStringTag]: "Promise",
      };
      return lazy;
    }
    if (!(part instanceof ReadableStream)) return part;
    const iterate = part[Symbol.asyncIterator].bind(part);
    return Object.assign(part, { [Symbol.asyncIterator]: () => this.loop({ [Symbol.asyncIterator]: iterate }) });
  }

  private async *loop(parts: AsyncIterable<unknown>): AsyncGenerator<unknown> {
    try {
      yield* parts;
    } finally {
      this.deliver();
    }
  }

  private deliver(): void {
    this.raised?.rejection.catch(ignore);
    this.check();
  }
}
