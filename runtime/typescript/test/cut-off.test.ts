import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, it, type TestContext } from "node:test";
import { Client } from "../src/index.js";
import { PATIENCE_MILLIS } from "./timing.js";

/** Returns a client of mock peers, and its log. */
async function clientOf(test: TestContext, ...peers: RequestListener[]): Promise<[Client, string[]]> {
  const urls: string[] = [];
  const log: string[] = [];
  for (const peer of peers) {
    const server = createServer(peer).listen(0, "127.0.0.1");
    test.after(() => {
      server.close(); // returns nothing in Node 20.5
      server.closeAllConnections();
    });
    await once(server, "listening");
    urls.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  }
  return [new Client({ urls, patience: 0, log: (line) => log.push(line) }), log];
}

describe("peers that are cut off", { timeout: PATIENCE_MILLIS }, () => {
  it("are tried in turn by a watch, which warns once", async (test) => {
    const asked: string[] = [];
    const stale = ": stale\n\n";
    const script = [`event: ready\ndata: {"revision":3}\n\n${stale}`, stale, stale, 'event: delete\ndata: {"key":"k","revision":4}\n\n'];
    const peer = (name: string): RequestListener => (request, response) => {
      asked.push(name + (request.url?.split("since=")[1] ?? ""));
      response.write(script.shift());
    };
    const [client, log] = await clientOf(test, peer("a"), peer("b"));
    for await (const change of client.memory("n").watch({ signal: test.signal })) if (change.type === "delete") break;
    assert.deepEqual(asked, ["a", "b3", "a3", "b3"]);
    assert.equal(log.length, 1);
  });

  it("are left by a wait for a result", async (test) => {
    const [client, log] = await clientOf(
      test,
      (_, response) => response.writeHead(200, { "Mesh-Stale": "true" }).end('{"id":"a","status":"queued","stale":true}'),
      (_, response) => response.end('{"id":"a","status":"completed","result":"7"}'),
    );
    assert.equal(await client.task("a").result({ signal: test.signal }), 7);
    assert.match(log.join(), /may lack the latest changes/);
  });
});
