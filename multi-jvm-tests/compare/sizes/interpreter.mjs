// The TypeScript library's worker for the programs of bounds.py. Its arguments are a kind and a mode, and it prints each effect.
import { createHash } from "node:crypto";
import { writeSync } from "node:fs";
import process from "node:process";
import { Client, kind, PermanentFailure, TimedOut, Worker } from "mesh-coordinator";

const [KIND, MODE] = process.argv.slice(2);
const OPTIONS = { retries: 1, ...(MODE === "exact" && { exact: true }) };
const ECHO = kind(`${KIND}-echo`, OPTIONS);
const retried = new Set();

/** Returns the meaning of each verb. It gives the values that the handler has got, if any. */
function meanings(task, { name, count, bytes }) {
  const numbers = [...Array(count).keys()];
  const items = [];
  const value = (number) => String(number).padEnd(bytes - 2, ".");
  const work = (effect, result) => () => (writeSync(1, `${task.id} ${effect}\n`), result);
  const step = (number, options, own = `${name}-${number}`) => task.step(own, work(own, value(number)), options);
  const undo = (own) => (was) => task.step(own, work(`${was.result.length} ${own}`, ""));
  const child = (number, of = ECHO) => task.child(`${name}-${number}`, of, value(number));
  const timer = (number, span = 1) => task.timer(`${name}-${number}`, span);
  const timers = async () => void (await task.all(numbers.map((it) => timer(it))));
  const inOrder = (call) => async () => {
    for (const it of numbers) items.push(await call(it));
    return items;
  };
  const beat = (start) => async () => {
    for (const rival = start(0); ; ) {
      const item = task.signal("item");
      if (await task.first(`${name}-${items.length}`, [item, rival])) return items;
      items.push(await item);
    }
  };
  const awaitCaller = async () => {
    task.tag("at", name);
    await task.signal("go");
  };
  return {
    steps: inOrder((it) => task.step(name, work(`${name}-${it}`, value(it)), OPTIONS.exact ? { id: it } : { args: it })),
    repeatable: inOrder((it) => step(it, { repeatable: true })),
    undos: inOrder((it) => step(it, { undo: undo(`${name}-${it}-back`) })),
    branches: () => Promise.all(numbers.map(async (it) => (await step(it)) + (await step(it, {}, `${name}-${it}b`)))),
    parallel: () => task.all(numbers.map((it) => step(it))),
    caught: inOrder((it) => task.step(`${name}-${it}`, () => Promise.reject(new PermanentFailure(value(it)))).catch(String)),
    children: () => task.all(numbers.map((it) => child(it))),
    attach: () => numbers.forEach((it) => child(it, `${KIND}-unserved`)),
    timers,
    sleep: timers,
    first: async () => [await task.first(name, numbers.map((it) => timer(it, it < count - 1 ? "1h" : 1)))],
    chunks: () => task.step(name, async () => {
      for (const it of numbers) await task.emit(value(it));
    }),
    publish: () => task.publish(value(0)),
    queue: awaitCaller,
    resend: awaitCaller,
    names: awaitCaller,
    cancel: awaitCaller,
    take: inOrder(() => task.signal("item")),
    relay: async () => [await task.signal("item")],
    async poll() {
      try {
        for (;;) items.push(await task.signal("item", { timeout: 0 }));
      } catch (error) {
        if (!(error instanceof TimedOut)) throw error;
        return items;
      }
    },
    "beat-step": beat(step),
    "beat-child": beat(child),
    "beat-timer": beat(timer),
    async listen() {
      const listening = task.listen("item", (it) => items.push(it));
      await timer(0);
      listening.close();
      return items;
    },
    unwind: () => task.unwind(),
    retry() {
      if (retried.has(task.id)) return;
      retried.add(task.id);
      throw new Error("the first attempt fails");
    },
    afresh: () => [value(0)],
  };
}

async function interpret(program, task) {
  const seen = [...program.seen, `carried: ${program.carried.length}`];
  for (const [at, it] of program.statements.entries()) {
    const values = (await meanings(task, it)[it.verb]()) ?? [];
    seen.push(`${it.name}: ${values.length} with the checksum ${createHash("sha256").update(values.join(" ")).digest().readUInt32BE()}`);
    if (it.verb === "afresh" || it.verb === "relay") {
      const again = it.verb === "relay" && it.count > 1 ? [{ ...it, count: it.count - 1 }] : [];
      await task.continueAsNew({ statements: [...again, ...program.statements.slice(at + 1)], seen, carried: values[0] });
    }
  }
  return seen;
}

new Worker(new Client(), { concurrency: 8, lease: "2m" }).handle(ECHO, (it) => it).handle(kind(KIND, OPTIONS), interpret).start();
