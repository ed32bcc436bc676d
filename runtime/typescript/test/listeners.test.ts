/** The mailbox as a user tests it in the kit. The suite of histories has the rules of single runs. */

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { z } from "zod";
import { type ExactHandler, kind, PermanentFailure, signal } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Ledger } from "./ledger.js";
import { random, seed } from "./peer.js";
import { seedCount } from "./timing.js";

const cart = kind("cart", { exact: true, retries: 0 });
const add = signal("add", { value: z.number(), reply: z.number() });

test("a cart answers, rejects and sets aside requests, each with the headers of its sender", () =>
  WorkflowKit.bothWays(async (kit) => {
    kit.worker.handle(cart, async (_, task) => {
      const users: unknown[] = [];
      let total = 0;
      task.listen(add, async (count, { headers, reject, reply }) => {
        if (count < 0) return reject("too few");
        total += await task.step("price", () => 2 * count, { id: users.push(headers["user"]) });
        await reply(total);
      });
      return [await task.until(() => total > 5, { timeout: "1h" }), await task.until(() => total > 50, { timeout: "1h" }), users];
    });
    const hers = await kit.client.start(cart, null);
    assert.equal(await hers.ask(add, 1, { headers: { user: "ada" } }), 2);
    await assert.rejects(hers.ask("add", {}), /aside.*expected number/);
    await assert.rejects(hers.ask(add, -1), /too few/);
    assert.equal(await hers.ask(add, 2, { headers: { user: "bob" } }), 6);
    assert.deepEqual(await hers.result(), [true, false, ["ada", "bob"]]);
  }));

test("a listener runs in the context of its call while a step works, and can await that step", () =>
  WorkflowKit.bothWays(async (kit) => {
    const user = new AsyncLocalStorage<string>();
    kit.worker.handle(cart, async (_, task) => {
      const seen: unknown[] = [];
      const long = task.step("long", ({ signal }) => new Promise((resolve, reject) => {
        signal.addEventListener("abort", () => resolve("half"));
        kit.client.task(task.id).signal("stop", 0).catch(reject);
      }));
      user.run("ada", () => task.listen("stop", async () => {
        await long.cancel();
        seen.push(await long, user.getStore());
      }));
      return [await long, ...seen];
    });
    assert.deepEqual(await kit.client.run(cart, null), ["half", "half", "ada"]);
  }));

for (const last of ["return", "unwind", "continueAsNew"]) {
  test(`the ${last} of a handler waits for the listener that has woken it`, () =>
    WorkflowKit.bothWays(async (kit) => {
      const log: string[] = [];
      kit.worker.handle(cart, async (isSequel, task) => {
        if (isSequel) return;
        void task.sleep("1d").catch(String);
        await new Promise<void>((wake) => task.listen("go", async () => {
          wake();
          await task.sleep("1m");
          await task.step("note", () => log.push("noted"));
        }));
        if (last !== "return") await (last === "unwind" ? task.unwind() : task.continueAsNew(true));
      });
      await (await kit.client.signalOrStart(cart, false, { id: "c" }, "go", 0)).result();
      assert.deepEqual(log, ["noted"]);
    }));
}

test("the error of a listener passes the handler's catch, and runs the undos", () =>
  WorkflowKit.bothWays(async (kit) => {
    const log: string[] = [];
    kit.worker.handle(cart, async (_, task) => {
      await task.step("pay", () => 1, { undo: () => task.step("refund", () => log.push("refund")) });
      task.listen("go", () => Promise.reject(new PermanentFailure("broken")));
      await task.sleep("1d").catch(() => log.push("caught"));
    });
    await assert.rejects((await kit.client.signalOrStart(cart, null, { id: "c" }, "go", 0)).result(), /broken/);
    assert.deepEqual(log, ["refund"]);
  }));

test(`a replay sees listeners and branches in the order that stored steps have seen (MESH_SEED=${seed})`, async () => {
  const draw = random("listeners");
  const handler: ExactHandler = async (_, task) => {
    const seen: unknown[] = [];
    let heard = 0;
    const witness = async (id: string): Promise<void> => {
      const before = seen.join();
      assert.equal(await task.step("witness", () => before, { id }), before);
      seen.push(id);
    };
    task.listen(add, async (number) => {
      assert.equal(number, ++heard);
      seen.push(number);
      if (number % 2 === 0) await Promise.all([witness(`${number}`), task.sleep(1)]);
    });
    await Promise.all([2, 5].map(async (count) => {
      await witness(`a${count}`);
      seen.push(await task.until(() => heard >= count, { timeout: 1 }));
      await witness(`b${count}`);
    }));
    await task.until(() => heard === 6);
    await witness("end");
  };
  for (let round = 0; round < seedCount(15); round++) {
    const ledger = Object.assign(new Ledger(), { level: 4 });
    let [sent, fitting] = [0, 0];
    const happen = (): void => {
      if (draw(2) === 0) ledger.entries.push(...ledger.coming.splice(draw(2), 1));
      else if (fitting < 6) ledger.entries.push({ name: ++sent > 1 ? `signal:add:${sent}` : "signal:add", value: draw(4) ? `${++fitting}` : "null" });
    };
    ledger.onWire = async () => {
      if (draw(4) === 0) happen();
      if (draw(12) === 0) throw new Error("the worker crashes");
    };
    for (let end; end?.result === undefined; happen()) {
      end = await ledger.run(cart, handler);
      assert.equal(end?.error, undefined, `round ${round}: ${end?.error}`);
    }
  }
});
