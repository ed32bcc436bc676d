/** The judge's worker for the URLs in its argument, or its kit if that is empty. It talks in lines of JSON. */

import { createInterface } from "node:readline";
import { setImmediate as nextLoop } from "node:timers/promises";
import { Client, MeshError, NoReply, Rejected, Worker } from "../../src/index.js";
import { WorkflowKit } from "../../src/testing/index.js";
import { register } from "./interpreter.js";
import { type Frame, interceptors, kindOf, millis } from "./program.js";

type Command = [string, ...never[]];
interface NewTask { kind: string; frame: Frame; id: string; key?: string; again?: string; deadline?: number; headers: Record<string, string> }

const lines = createInterface({ input: process.stdin }).on("close", () => process.exit())[Symbol.asyncIterator]();
const read = async () => JSON.parse((await lines.next()).value as string) as Command;
const write = (line: object) => void process.stdout.write(`${JSON.stringify(line)}\n`);
const deployed = new Map<string, string[]>();

async function serveAsWorker(urls: string): Promise<void> {
  const answers = new Map<number, (answer: string) => void>();
  let orders = 0;
  const order = (request: object, signal?: AbortSignal) => new Promise<string>((resolve) => {
    signal?.addEventListener("abort", () => resolve("interrupt"));
    answers.set(++orders, resolve);
    write({ ...request, order: orders });
  });
  const worker = register(new Worker(new Client({ urls: urls.split(","), interceptors }), { concurrency: 64 }), { deployed, write, order });
  for (;;) {
    const [command, value, more] = await read();
    if (command === "work") void worker.run().then(() => process.exit());
    if (command === "deploy") deployed.set(value!, more!);
    answers.get(more!)?.(value!);
    answers.delete(more!);
  }
}

let kit: WorkflowKit;
let interrupt: AbortSignal | undefined;
let lastTurn: Promise<unknown> = Promise.resolve();
/** The calls of runFor. No step awaits one, because that of a lost run would wait for the next run. */
const passing: Promise<void>[] = [];

/** Lets one party at a time talk to the judge, so that a seed repeats its play. */
function inTurn<T>(talk: () => Promise<T>): Promise<T> {
  const turn = lastTurn.then(() => nextLoop()).then(talk);
  lastTurn = turn;
  return turn;
}

const carryOut = ([command, ...values]: Command) => commands[command]!(...values).then((result) => ({ result }), (error) => ({ refusal: String(error) }));

const orderInKit = (request: object, signal?: AbortSignal) => inTurn(async (): Promise<string> => {
  interrupt = signal;
  write({ ...request, order: 0 });
  for (let command = await read(); ; command = await read()) {
    if (command[0] === "answer") return command[1]!;
    write(await carryOut(command));
  }
});

async function serveAsKit(): Promise<void> {
  console.warn = () => undefined; // most programs fail on purpose
  for (let command = await read(); ; ) {
    let end = await carryOut(command);
    while (await inTurn(async () => passing.length)) await passing.shift()!.catch((error) => (end = { refusal: String(error) }));
    command = await inTurn(() => (write(end), read()));
  }
}

const runUntil = (end: number): Promise<void> => kit.runFor(millis(Math.max(0, end - kit.now().getTime()))).catch((finding: unknown) => {
  if (!String(finding).includes("' waits for a fix: ")) throw finding;
  return runUntil(end);
});

const optionsOf = ({ id, key, again, headers, deadline }: NewTask) =>
  ({ id, key, headers, ...(again && { again }), deadline: deadline ? millis(deadline) : undefined });

const commands: Record<string, (...values: never[]) => Promise<unknown>> = {
  async reset(mode: string, keepsRuns: boolean) {
    kit = new WorkflowKit({ interceptors, replayEveryStep: mode === "replays", checks: mode === "checks", keepRuns: keepsRuns && mode !== "replays" });
    deployed.clear();
    register(kit.worker, { deployed, write, order: orderInKit });
  },
  start: (task: NewTask) => kit.client.start(kindOf(task.kind), task.frame, optionsOf(task)),
  signal: (task: string, name: string, value: string, id: string) => kit.client.task(task).signal(name, value || Uint8Array.of(255), id ? { id, headers: { by: id } } : {}),
  signal_or_start: (task: NewTask, name: string, id: string) => kit.client.signalOrStart(kindOf(task.kind), task.frame, optionsOf(task), name, id, { id }),
  ask: (task: string, name: string, id: string) => kit.client.task(task).ask(name, id, { id }).catch((error: unknown) => {
    if (error instanceof Rejected) return "rejected";
    if (error instanceof NoReply) return "no reply";
    if (error instanceof MeshError && error.code === "no-reply-yet") return "not yet";
    throw error;
  }),
  cancel: (task: string) => kit.client.task(task).cancel({ ifOpen: true }),
  retry: (task: string) => kit.client.task(task).retry(),
  skip: (task: string) => kit.client.task(task).skip(),
  supply: (task: string, entry: string, result: string) => kit.client.task(task).repair({ action: "supply", entry, ...(result ? { result } : { failure: "drawn absence" }) }),
  terminate: (task: string) => kit.client.task(task).repair({ action: "terminate" }),
  async views() {
    const views = [];
    for await (const { id } of kit.client.tasks()) views.push({ ...(await kit.client.task(id).describe()), payload: null });
    return views;
  },
  key: (key: string) => kit.client.key(key),
  async deploy(play: string, code: string[]) {
    const isPromoted = code.includes("promoted");
    if (isPromoted !== !!deployed.get(play)?.includes("promoted")) kit.use(register(new Worker(kit.client), { deployed, write, order: orderInKit }, isPromoted));
    deployed.set(play, code);
  },
  async run_for(count: number) {
    passing.push(runUntil(kit.now().getTime() + count));
    passing.at(-1)!.catch(() => undefined); // reported at the end of the outermost command
  },
  interrupted: () => nextLoop().then(() => interrupt?.aborted),
};

await (process.argv[2] ? serveAsWorker(process.argv[2]) : serveAsKit());
