/** The adapter as users get it: its recipe, its entry of the package, and a cancel at a real peer. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";
import { promisify } from "node:util";
import { streamText } from "ai";
import * as adapter from "../../src/ai-sdk/index.js";
import { atPeer, direct, serve, until } from "../peer.js";
import { KEY, provider, resultsIn, turnOf } from "./provider.js";
import { scaled } from "../timing.js";

const ROOT = new URL("../../../", import.meta.url);

test("the manual's recipe runs", atPeer, async (t) => {
  const recipe = /```js\n(.*?)```/s.exec(readFileSync(new URL("../docs/agents/ai-sdk.md", ROOT), "utf8"))![1]!;
  assert(recipe.split("\n").length < 40);
  const input = { order: "17" };
  const { url } = await provider(t, (it) => (turnOf(it) === 0 ? { calls: [["lookUp", input], ["askBoss", input], ["askBoss", input]] } : { text: resultsIn(it).join(" ") }));
  const env = { ...process.env, OPENAI_BASE_URL: url, OPENAI_API_KEY: KEY };
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", recipe], { cwd: ROOT, env, signal: t.signal });
  assert.equal(stdout, '{"order":"17","cents":4200} yes yes\nresult: {"order":"17","cents":4200} yes yes\n');
});

test("a cancel aborts the request to the provider", atPeer, async (t) => {
  let isClosed = false;
  const { model, requests } = await provider(t, (_, response) => void response.on("close", () => (isClosed = true)));
  const [chat] = serve(t, (_, task) => adapter.durable(task, streamText)({ model, prompt: "never answered" }).text, direct, { lease: scaled(2000) });
  const task = await direct.start(chat, null);
  await until(() => requests.length > 0);
  await task.cancel();
  await until(() => isClosed);
  await assert.rejects(task.result(), /cancelled/);
  assert.equal(requests.length, 1);
});

test("CommonJS gets the same names", () => {
  assert.deepEqual(Object.keys(createRequire(import.meta.url)("mesh-coordinator/ai-sdk") as object).sort(), Object.keys(adapter));
});
