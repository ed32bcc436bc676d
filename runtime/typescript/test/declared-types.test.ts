/** An exact kind stores nothing beyond a schema, and notes on types travel in fields of their own. */

import assert from "node:assert/strict";
import { test } from "node:test";
import * as v from "valibot";
import { z } from "zod";
import { withTypeFields } from "../src/http/type-fields.js";
import { bytes, kind, type Schema } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";
import { write } from "../src/values/writer.js";
import { Ledger } from "./ledger.js";
import { atPeer, direct, serve, through, url } from "./peer.js";

class Row {
  readonly name = "Ada";
  readonly password = "secret";
}
class AdminRow extends Row {}

const User = z.object({ name: z.string() });

function returning(value: unknown, result: Schema<unknown>) {
  return Object.assign(new Ledger(), { level: 4 }).run(kind("k", { result, exact: true }), () => value);
}

test("a schema projects a richer value of an exact kind, without notes or warnings", async () => {
  const Cents = z.codec(z.string(), z.int(), { decode: Number, encode: String });
  const cases: [Schema<unknown>, unknown, string][] = [
    [User, { ...new Row(), save: () => 1 }, '{"name":"Ada"}'],
    [User.refine(() => Promise.resolve(true)), new Row(), '{"name":"Ada"}'],
    [v.array(v.object({ name: v.string(), n: v.optional(v.number(), 1) })), [new Row()], '[{"name":"Ada"}]'],
    [z.object({ cents: Cents, user: User }), { cents: 5, user: new Row() }, '{"cents":"5","user":{"name":"Ada"}}'],
    [z.object({ at: z.string().transform((it) => new URL(it)) }), { at: new URL("a:b"), pin: 1 }, '{"at":"a:b"}'],
  ];
  for (const [schema, value, stored] of cases) {
    const report = await returning(value, schema);
    assert.deepEqual([report?.error, report?.result, report?.steps ?? []], [undefined, stored, []]);
    const kit = new WorkflowKit();
    kit.worker.handle(kind("k", { payload: bytes }), (it) => Buffer.from(it).toString());
    assert.equal(await kit.client.run(kind("k", { payload: schema, exact: true }), value), stored);
  }
});

test("an exact kind refuses an undeclared class, and a value that changes at each reading", async () => {
  const cases: [Schema<unknown>, unknown, RegExp][] = [
    [z.object({ row: z.unknown() }), { row: new Row() }, /class Row arrives as a plain object/],
    [User.transform(() => new Row()), new AdminRow(), /class AdminRow arrives as.*union/],
    [z.object({ n: z.int().transform((it) => it * 2) }), { n: 1, pin: 1 }, /at 'n'/],
  ];
  for (const [schema, value, words] of cases) assert.match(String((await returning(value, schema))?.error), words);
});

test("notes leave the values of a request, but never a user's own JSON", () => {
  const body = JSON.stringify({ steps: [{ value: write("it", new Date(0), true).text }, { value: "a\t\n" }] });
  const sent = (path: string) => withTypeFields({ method: "POST", path, body }).body;
  assert.equal(sent("/v1/tasks/t/steps"), JSON.stringify({ steps: [{ value: JSON.stringify(new Date(0)), valueTypes: "ts0D" }, { value: "a\t\n" }] }));
  for (const path of ["/v1/tasks/t/signals/steps", "/v1/tasks/t/values", "/v1/memory/a/b"]) assert.equal(sent(path), body);
});

test("the notes of each library pass a peer unchanged", atPeer, async (t) => {
  const lines: string[] = [];
  const [client] = await through(t, (it) => void lines.push(it));
  const [served] = serve(t, async (payload, task) => [payload, await task.signal("go")]);
  const task = await client.start(served, new Date(1));
  await task.signal("go", new Set([1n]));
  assert.deepEqual(await task.result(), [new Date(1), new Set([1n])]);
  assert.match(lines.join(), /withTypes=true/);
  for (const payloadTypes of ['{"javaKept":["größe"]}', "py:eNqrrgUAAXUA+Q=="]) {
    const body = JSON.stringify({ kind: "echo", payload: 7, payloadTypes });
    const answer = await fetch(`${url}/v1/tasks?wait=30s`, { method: "POST", headers: { "content-type": "application/json" }, body });
    const stored = new TextEncoder().encode(((await answer.json()) as { result: string }).result);
    assert.deepEqual(await direct.run(kind("echo", { payload: bytes, result: bytes }), stored), stored);
  }
});
