import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, it, type TestContext } from "node:test";
import { Client, type MeshError } from "../src/index.js";
import { all, atPeer, direct, serve } from "./peer.js";
import { PATIENCE_MILLIS } from "./timing.js";

/** Returns a client of mock peers, and its log. */
async function clientOf(test: TestContext, ...peers: RequestListener[]): Promise<[Client, string[]]> {
  const urls: string[] = [];
  const log: string[] = [];
  for (const peer of peers) {
    const server = createServer(peer).listen(0, "127.0.0.1");
    test.after(() => {
      server.close();
      server.closeAllConnections();
    });
    await once(server, "listening");
    urls.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  }
  return [new Client({ urls, patience: 0, log: (line) => log.push(line) }), log];
}

function answer(status: number, body: object, isStale = false): RequestListener {
  return (_, response) => response.writeHead(status, isStale ? { "Mesh-Stale": "true" } : {}).end(JSON.stringify(body));
}

/** Returns a peer that gives each answer once, and then refuses for good. */
function inTurn(...answers: RequestListener[]): RequestListener {
  return (request, response) => (answers.shift() ?? answer(400, {}))(request, response);
}

const PAID = answer(200, { id: "a", kind: "pay", status: "completed", result: "7" });
const OLD_FAILURE = answer(200, { id: "a", kind: "pay", status: "failed" }, true);
const OLD_OPEN = answer(200, { id: "a", kind: "pay", status: "queued" }, true);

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

  it("are left by a read, which stays with the fresh peer", async (test) => {
    for (const old of [OLD_FAILURE, answer(410, { error: "gone" }, true)]) {
      const [client, log] = await clientOf(test, inTurn(old), inTurn(PAID, PAID));
      assert.equal(await client.task("a").result({ signal: test.signal }), 7);
      assert.equal((await client.task("a").describe()).status, "completed");
      assert.match(log.join(), /may lack the latest changes/);
    }
  });

  it("lose to a fresh refusal", async (test) => {
    const [client] = await clientOf(test, OLD_FAILURE, answer(410, { error: "gone" }));
    await assert.rejects(client.task("a").describe(), { code: "gone" });
  });

  it("answer if no peer has more", async (test) => {
    const [client] = await clientOf(test, OLD_FAILURE, OLD_OPEN, answer(503, {}), answer(404, {}), (_, response) => response.destroy());
    assert.equal((await client.task("a").describe()).status, "failed");
  });

  it("keep a read that asks for a stale answer", async (test) => {
    const [client] = await clientOf(test, answer(200, { entries: [] }, true), answer(404, { error: "not-found" }));
    assert.deepEqual(await all(client.memory("n").entries({ stale: true })), []);
  });

  it("give a step no answer, but let its wait go on", atPeer, async (test) => {
    const [mixed] = await clientOf(test, OLD_FAILURE, PAID);
    const [cutOff] = await clientOf(test, OLD_FAILURE, OLD_OPEN);
    const [healing] = await clientOf(test, inTurn(PAID, OLD_OPEN, PAID), OLD_OPEN);
    const statusAt = (client: Client): Promise<string> => client.task("a").describe().then((it) => it.status, (error: MeshError) => error.code);
    const [served] = serve(test, (_, task) => task.step("read", async () => [await statusAt(mixed), await statusAt(cutOff), await healing.task("a").result()]));
    assert.deepEqual(await (await direct.start(served, null)).result(), ["completed", "read-only", 7]);
  });
});
