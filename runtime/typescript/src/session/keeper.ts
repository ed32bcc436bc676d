/** The thread that renews sessions, and tells of first steps, while the event loop of their owner is blocked. */

import { Worker as Thread } from "node:worker_threads";
import type { Access } from "../http/peers.js";
import { IS_OVER, type Lease, MONOTONIC, TRUSTED, WALL } from "./lease.js";

/** A message to the thread. The message null only says that the owner's event loop turns. */
export interface Kept extends Pick<Lease, "session" | "timeoutMillis" | "cells"> {
  readonly access: Access;
}

export interface StandbyRequest {
  readonly access: Access;
  readonly path: string;
  readonly body: string;
}

/** Leaves a request with the thread under a number, or takes that request back. A message has a list of these, and shows that the event loop turns. */
export interface StandbyNews {
  readonly standby: number;
  readonly request?: StandbyRequest;
}

/** After so long without such a message, the thread sends those requests. */
export const BLOCKED_MILLIS = 50;
/** An endless loop must not hold tasks and locks for ever. */
const LONGEST_BLOCK_MILLIS = 600_000;
/** The part of the time-out after which the owner's own renewal is overdue. */
const OVERDUE = 0.35;

/** A text without imports of the package, because a bundler would leave a file behind, and would rewrite a function. */
const PROGRAM = String.raw`
const now = () => [process.hrtime.bigint() / 1000000n, BigInt(Date.now())];
const standbys = new Map();
let heardAt = 0;
let blockTimer;

function send(method, address, path, { token, ca }, millis, body) {
  const url = new URL(address.replace(/\/*$/, "") + path);
  const headers = { "content-type": "application/json", ...(token && { authorization: "Bearer " + token }) };
  const options = { method, headers, ca, agent: false, signal: AbortSignal.timeout(millis) };
  const { request } = require("node:" + url.protocol.slice(0, -1));
  return new Promise((resolve) => request(url, options, (it) => resolve(it.resume().statusCode)).on("error", () => resolve(0)).end(body));
}

function put(address, { session, timeoutMillis, access }) {
  return send("PUT", address, "/v1/sessions/" + encodeURIComponent(session), access, Math.ceil(Math.min(timeoutMillis / 4, 3000)));
}

async function post({ access, path, body }) {
  for (const address of access.urls) {
    const status = await send("POST", address, path, access, 3000, body);
    if (status > 0 && status < 500) return;
  }
}

function standBy(news) {
  for (const { standby, request } of news) {
    if (request) standbys.set(standby, request);
    else standbys.delete(standby);
  }
  clearTimeout(blockTimer);
  if (standbys.size === 0) return;
  blockTimer = setTimeout(() => {
    standbys.forEach(post);
    standbys.clear();
  }, ${BLOCKED_MILLIS});
}

async function keep(kept) {
  const { cells, timeoutMillis, access: { urls } } = kept;
  for (let failures = 0; Atomics.load(cells, ${IS_OVER}) === 0n; ) {
    await new Promise((resolve) => setTimeout(resolve, Math.min(timeoutMillis / 20, 1000)));
    const sentAt = now();
    const used = Math.max(...sentAt.map((millis, cell) => Number(millis - Atomics.load(cells, cell)))) / timeoutMillis;
    if (used >= ${TRUSTED}) break;
    if (used < ${OVERDUE} || performance.now() - heardAt >= ${LONGEST_BLOCK_MILLIS}) continue;
    let status = 0;
    for (let left = urls.length; left > 0 && status !== 200 && status !== 404; left--) {
      status = await put(urls[failures % urls.length], kept);
      if (status !== 200) failures++;
    }
    if (status === 404) break;
    if (status !== 200 || sentAt[${MONOTONIC}] < Atomics.load(cells, ${MONOTONIC})) continue;
    for (const cell of [${MONOTONIC}, ${WALL}]) Atomics.store(cells, cell, sentAt[cell]);
  }
  Atomics.store(cells, ${IS_OVER}, 1n);
}

require("node:worker_threads").parentPort.on("message", (message) => {
  heardAt = performance.now();
  if (message) (Array.isArray(message) ? standBy : keep)(message);
});
`;

export function startKeeper(): Thread {
  return new Thread(PROGRAM, { eval: true, execArgv: [] });
}
