/**
 * The workflows whose histories are in runtime/conformance/recordings. Each result shows all that its handler has seen.
 *
 * The recordings need these handlers and class names as they are, so only add new ones. record.py compiles this
 * file with a release, so it uses only the public API.
 */

import { bytes, Cancelled, type Handler, kind, type Kind, NotCompleted, type Pending, PermanentFailure } from "../src/index.js";
import { type Schema, signal, type Task, TimedOut, type Worker } from "../src/index.js";

/** Is told when a step begins to work. */
export type Witness = (step: string) => unknown;

class Declined extends Error {
  readonly details = { card: "credit", tries: [1, 2] };

  constructor(readonly code: number) {
    super("declined", { cause: new RangeError("the bank is closed") });
  }
}

const BRIEF = 100;
const LONG = "1h";
const PADDING = " ".repeat(262_144);
const date: Schema<Date> = { "~standard": { version: 1, vendor: "test", validate: (it) => ({ value: new Date(it as string) }) } };
const named = <P = string>(name: string, retries = 0): Kind<P, unknown> => kind(name, { retries, errors: [Declined] });
const child = named("child");

async function outcome(pending: Pending<unknown>): Promise<unknown> {
  try {
    return await pending;
  } catch (error) {
    if (error instanceof Declined) return [error.message, error.code, error.details, String(error.cause)];
    if (error instanceof PermanentFailure) return `permanent: ${error.message}`;
    if (error instanceof NotCompleted) return "not completed";
    throw error;
  }
}

/** With `isNewCode`, the handlers have a version that the recorded ones have lacked. */
export function register(worker: Worker, witness: Witness, isNewCode: boolean): Worker {
  const working = <T>(step: string, result: T) => async (): Promise<T> => {
    await witness(step);
    return result;
  };
  const failing = (step: string, error: Error) => async (): Promise<never> => {
    await witness(step);
    throw error;
  };
  const step = (task: Task, name: string): Pending<string> => task.step(name, working(name, `${name} is done`));

  /** Waits once more, so that the last run takes all that it has seen from the history. */
  const end = async (task: Task, seen: unknown[]): Promise<unknown[]> => [...seen, await task.signal("go"), await step(task, "last")];

  const order: Handler = async (payload, task) => {
    const seen: unknown[] = [payload, task.version("first"), isNewCode && task.version("second")];
    const receipt = await task.step("charge", working("charge", { number: 2n ** 63n - 1n, sum: 42.1, note: null }));
    seen.push(receipt, typeof receipt.number);
    seen.push((await task.step("stamp", working("stamp", new Date("2030-01-02T03:04:05.678Z")), { result: date })).getTime());
    seen.push([...(await task.step("label", working("label", Uint8Array.of(0, 255)), { result: bytes }))]);
    seen.push(typeof (await task.step("mail", working("mail", undefined))));
    for (const floor of [1, 2]) {
      seen.push(await task.step("find", working("find", [{ town: "Oslo", floor }])));
      await task.sleep(BRIEF);
    }
    task.tag("stage", "paid");
    task.publish(payload);
    seen.push(await task.signal("address", { timeout: LONG }));
    seen.push(await task.signal("coupon", { timeout: BRIEF }).catch((error) => error instanceof TimedOut));
    return end(task, seen);
  };

  const failures: Handler = async (_, task) => {
    const seen = [
      await outcome(task.step("pay", failing("pay", new Declined(1)), { retries: 1, backoff: { first: BRIEF, longest: BRIEF } })),
      await outcome(task.step("check", failing("check", new PermanentFailure("no such card")))),
      await outcome(task.child("declined", child, "decline")),
      await outcome(task.child("accepted", child, "accept")),
      await outcome(task.child("dependent", "echo", "", { after: ["failures:declined"] })),
    ];
    const late = task.step("late", failing("late", new Declined(2)));
    await task.first("unread", [late]);
    await task.sleep(BRIEF);
    return end(task, [...seen, await outcome(late)]);
  };

  /** Fails its first attempt in a step. */
  const flaky: Handler = async (_, task) => {
    const shaky = task.attempt === 1 ? failing("shaky", new Declined(4)) : working("shaky", "steady");
    return end(task, [await step(task, "before"), await task.step("shaky", shaky, { retries: 0 })]);
  };

  const races: Handler = async (_, task) => {
    const timed = await task.first("timed", { never: task.signal("never"), soon: task.timer("soon", BRIEF) });
    const fast = task.signal("fast");
    const signalled = await task.first("signalled", [task.timer("far", LONG), fast]);
    return end(task, [timed, signalled, await fast, await task.all([step(task, "quick"), step(task, "slow")])]);
  };

  /** Has two waits open at a time, so that their order is stored. */
  const concurrent: Handler = async (_, task) => {
    const seen: unknown[] = [await step(task, "before")];
    const branch = async (): Promise<void> => {
      seen.push(await step(task, "beside"));
      seen.push(await outcome(task.step("pay", failing("pay", new Declined(6)))));
      seen.push(await step(task, "after"));
    };
    await Promise.all([task.signal("go").then((it) => seen.push(it)), branch()]);
    await task.sleep(BRIEF);
    return [...seen, await step(task, "last")];
  };

  const chat: Handler = async (_, task) => {
    const seen = [];
    await task.emit("hello");
    for (const floor of [1, 2]) {
      const { value, reply } = await task.request(signal<string, object>("ask"));
      await task.step("say", async ({ emit }) => {
        await witness("say");
        await emit("you said ");
        await emit(value);
      });
      await reply({ town: value, floor });
      seen.push(value);
    }
    return end(task, seen);
  };

  const counter: Handler<number> = async (start, task) => {
    let sum = start;
    for (let i = 0; i < 2; i++) {
      task.publish(sum);
      sum += await task.signal<number>("add");
      await step(task, "count");
    }
    return start ? sum : task.continueAsNew(sum);
  };

  const large: Handler<string> = async (payload, task) => {
    const loaded = await task.step("load", working("load", `step${PADDING}`));
    const texts = [payload, loaded, (await task.child("child", child, `child${PADDING}`)) as string, await task.signal<string>("more")];
    return [await end(task, texts.map((it) => it.trim() + it.length)), PADDING];
  };

  const account: Handler<number> = async (cents, task) => {
    const deposits = [...((await task.keyState<number[]>()) ?? []), await task.step("book", working("book", cents))];
    task.setKeyState(deposits);
    await task.signal("go");
    return deposits;
  };

  const refund: Handler = async (_, task) => {
    const seen = [];
    for (const name of ["approved", "rejected", "expired"]) {
      const within = name === "expired" ? BRIEF : LONG;
      const { status, decision, votes } = await task.vote(name, { question: "Refund?", voters: ["ada", "bob", "eve"], needed: 2, within });
      seen.push([status, decision, votes]);
    }
    return end(task, seen);
  };

  const booking: Handler = async (_, task) => {
    const seen: unknown[] = [await step(task, "reserve")];
    try {
      return await end(task, seen);
    } catch (error) {
      if (!(error instanceof Cancelled)) throw error;
      await task.uncancellable(async () => seen.push(await step(task, "warn"), await task.signal("undo"), await task.child("child", child, "release")));
    }
    return [task.id, seen, await step(task, "forbidden").catch((error) => error instanceof Cancelled)];
  };

  /** Has a kind that is only a name, and so knows no class of errors. */
  const plain: Handler = async (_, task) => {
    const seen = [await task.resultOf("flaky"), await outcome(task.resultOf("failures:declined")).catch(String)];
    seen.push(await task.step("pay", failing("pay", new Declined(5)), { retries: 0 }).catch((error: Declined) => [error.message, error.code]));
    try {
      return [...seen, await task.signal("go"), await task.signal("go"), await step(task, "last")];
    } catch (error) {
      await task.uncancellable(async () => [await step(task, "warn"), await task.signal("undo")]);
      throw error;
    }
  };

  return worker
    .handle(named<unknown>("order"), order)
    .handle(child, async (word, task) => (word === "decline" ? Promise.reject(new Declined(3)) : (await step(task, "inner")) + word))
    .handle(named("failures"), failures)
    .handle(named("flaky", 1), flaky)
    .handle(named("races"), races)
    .handle(named("special"), concurrent)
    .handle(named("chat"), chat)
    .handle(named<number>("counter"), counter)
    .handle(named("large"), large)
    .handle(named<number>("account"), account)
    .handle(named("refund"), refund)
    .handle(named("booking"), booking)
    .handle("plain", plain);
}
