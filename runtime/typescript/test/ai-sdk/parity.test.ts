/** Compares the answers, requests and effects of exact agents with those of the bare SDK. MESH_SEED draws other programs. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { kind, type TaskHandle } from "../../src/index.js";
import { WorkflowKit } from "../../src/testing/index.js";
import { atPeer, direct, random, seed, unique } from "../peer.js";
import { killable, limit, WAYS } from "./kit.js";
import { provider } from "./provider.js";
import { Blocked, followPlan, play, type Program, SITUATIONS } from "./situations.js";

/** The SDK signs outside steps, so this situation must run alone. */
const SIGNED = "a signed approval";

/** Returns all that the world sees of a program. It takes an effect once for each idempotency key. */
async function observe(t: TestContext, groups: Program["groups"], run: (program: Program) => Promise<unknown>, onRequest?: () => unknown) {
  const effects = new Map<unknown, unknown>();
  const { url, requests } = await provider(t, async (request) => {
    if ("key" in request && "effect" in request) effects.set(request.key, request.effect);
    await onRequest?.();
    return "key" in request ? { body: {} } : followPlan(request);
  });
  const result = await run({ url, groups });
  return { result, effects: [...effects.values()].sort(), requests: requests.filter((it) => it.messages).map((it) => JSON.stringify(it)).sort() };
}

async function quietResultOf(task: TaskHandle<unknown>): Promise<unknown> {
  const result = await task.result();
  assert.equal((await task.describe()).warnings, undefined);
  return result;
}

for (const [at, name] of Object.keys(SITUATIONS).entries()) {
  test(`as without the mesh: ${name}`, limit, async (t) => {
    // Each situation generates and streams, once with an agent and once with a function.
    for (const way of (at + Number(seed)) % 2 ? [0, 3] : [1, 2]) {
      const groups = [[[name, way]]] as const;
      const expected = await observe(t, groups, play);
      await WorkflowKit.bothWays(async (kit) => {
        const chat = kind<Program, unknown>("chat", { exact: true, errors: [Blocked] });
        kit.worker.handle(chat, play);
        assert.deepEqual(await observe(t, groups, async (it) => quietResultOf(await kit.client.start(chat, it))), expected);
      });
    }
  });
}

test(`all situations together survive kills (seed ${seed})`, atPeer, async (t) => {
  const draw = random("situations");
  const names = Object.keys(SITUATIONS).filter((it) => it !== SIGNED).map((name) => ({ name, rank: draw(1000) })).sort((a, b) => a.rank - b.rank);
  const groups: Program["groups"][number][] = [[[SIGNED, draw(WAYS.length)]]];
  while (names.length > 0) groups.push(names.splice(0, 2 + draw(4)).map(({ name }) => [name, draw(WAYS.length)] as const));
  let count = 0;
  const expected = await observe(t, groups, play, () => count++);
  const third = Math.floor(count / 3);
  const kills = new Set([0, 1, 2].map((part) => count + part * third + draw(third)));
  const chat = unique();
  const replaceWorker = killable(t, "situations-worker.js", chat);
  const seen = await observe(t, groups, async (it) => quietResultOf(await direct.start(chat, it)), () => kills.delete(count++) && replaceWorker());
  assert.deepEqual([seen.result, seen.effects, new Set(seen.requests), kills.size], [expected.result, expected.effects, new Set(expected.requests), 0]);
});
