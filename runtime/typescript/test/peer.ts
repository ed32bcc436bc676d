/** What the tests at a real peer share. They are skipped without MESH_URL. */
import assert from "node:assert/strict";
import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { Client, type Handler, type Interceptor, type Kind, kind, Worker, type WorkerOptions } from "../src/index.js";
import { PATIENCE_MILLIS } from "./timing.js";

export const url = process.env.MESH_URL?.split(",")[0];
export const atPeer = { skip: !url && "needs MESH_URL", timeout: 2 * PATIENCE_MILLIS, concurrency: true };
/** For tests with short leases, which their neighbours must not hold up. */
export const aloneAtPeer = { ...atPeer, concurrency: false };
export const direct = new Client({ urls: url || undefined, log: () => undefined });
export const seed = process.env.MESH_SEED ?? "1";

export const unique = (): string => `ts-${randomUUID()}`;

/** Returns a source of whole numbers below a bound. */
export function random(purpose: string): (bound: number) => number {
  let count = 0;
  return (bound) => createHash("sha256").update(`${seed} ${purpose} ${count++}`).digest().readUInt32BE() % bound;
}

export async function until(condition: () => unknown): Promise<void> {
  for (const end = Date.now() + PATIENCE_MILLIS; !(await condition()); await setTimeout(20)) {
    assert(Date.now() < end, `never true: ${String(condition)}`);
  }
}

/** Replaces setTimeout for one test. */
export function mockTimeouts(t: TestContext): void {
  t.mock.timers.enable({ apis: ["setTimeout"] });
}

export async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const it of items) found.push(it);
  return found;
}

/** Starts a worker for a new kind, until the end of the test. */
export function serve<P, R>(t: TestContext, handler: Handler<P, R>, client = direct, options: WorkerOptions = {}): [Kind<P, R>, Worker] {
  const served = kind<P, R>(unique(), { retries: 0 });
  const worker = new Worker(client, { grace: 0, ...options }).handle(served, handler).start();
  t.after(() => worker.stop());
  return [served, worker];
}

type Fault = "drop request" | "drop answer" | { cutAfterBytes: number } | { status: number; json: object } | undefined;

/** Starts a proxy in front of the peer. Returns a client with two addresses of that proxy, and its warnings. */
export async function through(t: TestContext, faultOf: (line: string) => Fault | Promise<Fault>, interceptors?: Interceptor[]): Promise<[Client, string[]]> {
  async function forward(request: http.IncomingMessage, response: http.ServerResponse): Promise<unknown> {
    const { method, headers } = request;
    const body = await buffer(request);
    const path = request.url!.replace(/^\/second/, "");
    const fault = await faultOf(`${method} ${path}`);
    if (fault === "drop request") return response.destroy();
    if (typeof fault === "object" && "json" in fault) return response.writeHead(fault.status).end(JSON.stringify(fault.json));
    const upstream = http.request(url!, { method, headers, path }).on("error", () => response.destroy());
    response.on("close", () => upstream.destroy());
    const [answer] = (await once(upstream.end(body), "response")) as [http.IncomingMessage];
    if (fault === "drop answer") return response.destroy();
    response.writeHead(answer.statusCode!, answer.headers).flushHeaders();
    let left = fault?.cutAfterBytes ?? Infinity;
    for await (const piece of answer as AsyncIterable<Buffer>) {
      if (piece.length >= left) return response.write(piece.subarray(0, left), () => response.destroy());
      left -= piece.length;
      response.write(piece);
    }
    return response.end();
  }
  const server = http.createServer((request, response) => void forward(request, response).catch(() => response.destroy()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const warnings: string[] = [];
  return [new Client({ urls: [address, `${address}/second/`], interceptors, log: (it) => warnings.push(it) }), warnings];
}
