/** Handlers that break a rule. A new process imports `kit`. */
import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { kind, type TaskContext } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";

export const world: unknown[] = [];
const settings = new Map([["price", 5]]);
const tenant = new AsyncLocalStorage<{ id?: number }>();
const NAMES = ["a", "b", "c", "d"];
let lookups = 0;

class Cart {
  cents = 0;
  add = (): number => ++this.cents;
}

const send = (task: TaskContext, args: unknown, id = "x"): Promise<number> => task.step("send", () => world.push(args), { args, id });

export const mistakes = {
  uuidOutside: (task) => send(task, { key: randomUUID() }),
  branchOnTheDay: (task) => send(task, 1, String(Math.floor(Date.now() / 86_400_000))),
  async stepFillsAList(task) {
    const lines: number[] = [];
    await task.step("add", () => lines.push(1));
    await task.step("bill", () => world.push(lines.length));
  },
  async stepSetsAVariable(task) {
    let total = 0;
    await task.step("price", () => (total = 42));
    return total;
  },
  async stepChangesItsArgument(task) {
    const args = { cents: 2 };
    await task.step("discount", () => args.cents--, { args });
    await task.step("charge", () => world.push(args.cents), { args });
  },
  async changeThenSleep(task) {
    let cents = 100;
    await task.step("discount", () => (cents = 1));
    await task.sleep("1m");
    await task.step("charge", () => world.push(cents));
  },
  async stepFillsAGlobal(task) {
    await task.step("login", () => void settings.set("token", 7));
    await send(task, settings.get("token"));
  },
  async shrinkingQueryOutside(task) {
    for (const name of NAMES.filter((it) => !world.includes(it))) await send(task, name, name);
  },
  async effectOutside(task) {
    world.push(1);
    await task.step("a", () => 0);
  },
  stepSetsAContextVariable: (task) => tenant.run({}, async () => {
    await task.step("who", () => (tenant.getStore()!.id = 1));
    await task.step("query", () => world.push(tenant.getStore()?.id));
  }),
  async stateInAnObject(task) {
    const cart = new Cart();
    await task.step("add", cart.add);
    await task.step("pay", () => world.push(cart.cents));
  },
  lookupsBeforeSteps: (task) => Promise.all(NAMES.map(async (name) => {
    for (let left = lookups++ % 3; left > 0; left--) await Promise.resolve();
    await send(task, name, name);
  })),
  async toolChangesTheContext(task) {
    const cart: string[] = [];
    const tools = [() => cart.push("book"), () => world.push(cart.length)];
    for (const id of [0, 1]) await task.step("tool", tools[await task.step("model", () => id, { id })]!, { id });
  },
  settingReadOutside: (task) => send(task, settings.get("price")),
} satisfies Record<string, (task: TaskContext) => unknown>;

export function register(to: WorkflowKit, exact = true): WorkflowKit {
  for (const [name, handler] of Object.entries(mistakes)) to.worker.handle(kind(name, { exact }), (_, task) => handler(task));
  return to;
}

export const kit = register(new WorkflowKit());
