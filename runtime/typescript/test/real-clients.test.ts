/** The answers and errors of real clients arrive in a handler, and replay in a new process. */

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { inspect } from "node:util";
import { kind } from "../src/index.js";
import { freeze, thaw } from "../src/replay/history/failures.js";
import { RunMode } from "../src/replay/host/run-mode.js";
import { WorkflowKit } from "../src/testing/index.js";
import { Anthropic, CALL, CALLS, kit, latest, OpenAI, readingsOf, SECRET } from "./real-clients.js";

const ANSWER = {
  object: "response",
  choices: [{ finish_reason: "new", message: { content: "hello" } }],
  content: [{ type: "new" }],
  output: [{ type: "message", content: [{ type: "output_text", text: '{"a":1}' }] }],
  data: [{ embedding: "AAAAgAAAgD8=" }],
  error: { code: "busy" },
};
const QUERIES = ["select 1.5 a, now(), 1::int8, 'a'::bytea, '{}'::jsonb, 'NaN'::float", "create temp table t (i int unique); insert into t values (1), (1)", "selec"];

function serve(request: http.IncomingMessage, response: http.ServerResponse): void {
  const name = request.url?.split("/")[1];
  response.writeHead(name === "busy" ? 429 : 200, { "content-type": "application/json", "retry-after": "3", "set-cookie": `a=${SECRET}` });
  if (name === "hang-up") request.socket.destroy();
  else if (name === "cut") response.write("{", () => request.socket.destroy());
  else if (name !== "silent") response.end(name === "html" ? "<html>" : JSON.stringify(ANSWER));
}

test("a handler reads the same as a bare program, but no credentials", async (context) => {
  const server = http.createServer(serve).listen(0, "127.0.0.1");
  context.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server, "listening");
  const urls = ["ok", "busy", "hang-up", "silent", "cut", "html"].map((it) => `http://127.0.0.1:${(server.address() as AddressInfo).port}/${it}`);
  const calls: [keyof typeof CALLS, string][] = process.env["MESH_TEST_POSTGRES"] ? QUERIES.map((it) => ["pg", it]) : [];
  for (const name of ["fetch", "axios", "chat", "parsed", "embedding", "message"] as const) for (const url of urls) calls.push([name, url]);
  for (const call of calls) {
    assert.deepEqual([call, await kit.client.run(CALL, call)], [call, readingsOf(latest.original)]);
    assert.ok(!inspect(latest.copy, { depth: null }).includes(SECRET), String(call));
  }
  assert.equal(await kit.replayInNewProcess(new URL("real-clients.js", import.meta.url)), calls.length);
});

test("the error of a child keeps the headers of Axios, as that of a step does", async (context) => {
  context.mock.method(console, "warn", () => undefined);
  const server = http.createServer(serve).listen(0, "127.0.0.1");
  context.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server, "listening");
  const ask = () => CALLS.axios(`http://127.0.0.1:${(server.address() as AddressInfo).port}/busy`);
  const read = ({ response, config }: { response: Response; config: { method: string } }) => [response.status, response.headers.get("Retry-After"), config.method];
  const { client, worker } = new WorkflowKit({ replayEveryStep: true });
  worker.handle(kind.job("ask", { retries: 0 }), ask).handle(kind.workflow("order"), async (_, task) => [
    await task.step("ask", ask, { retries: 0 }).catch(read as never),
    await task.child("ask", "ask", null).catch(read as never),
    await task.sleep(1).then(() => "replayed"),
  ]);
  assert.deepEqual(await client.run("order", null), [[429, "3", "get"], [429, "3", "get"], "replayed"]);
});

test("from level 5 on, a stored error keeps its class when a deploy lists a namesake", () => {
  const error: unknown = Reflect.construct(OpenAI.APIError, []);
  const stored = (isAtLevel5: boolean): string => freeze(error, { name: "k", errors: [OpenAI.APIError] }, true, RunMode.EXACT, { isAtLevel5 }).entry;
  assert.ok(thaw(stored(true), { name: "k", errors: [OpenAI.APIError, Anthropic.APIError] }, RunMode.EXACT) instanceof OpenAI.APIError);
  assert.doesNotMatch(stored(false), /family/);
});
