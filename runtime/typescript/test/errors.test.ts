/** The errors of well-known libraries, and of minified programs. */

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { runInThisContext } from "node:vm";
import { transformSync } from "esbuild";
import * as v from "valibot";
import { z } from "zod";
import { freeze, thaw } from "../src/replay/history/failures.js";
import { kind } from "../src/workflow/index.js";
import type { ErrorClass } from "../src/workflow/kinds.js";
import { Ledger } from "./ledger.js";

/** Returns what a replay catches from a step. */
async function caught(work: () => unknown, ...errors: ErrorClass[]): Promise<unknown> {
  const ledger = Object.assign(new Ledger(), { level: 3 });
  const seen: unknown[] = [];
  const job = kind("job", { errors, retries: 0 });
  for (let run = 0; run < 2; run++) await ledger.run(job, (_, task) => task.step("a", work).catch((it) => seen.push(it)).then(() => task.sleep(1)));
  assert.equal(seen.length, 2);
  assert.deepEqual(seen[0], seen[1]);
  return seen[1];
}

test("the errors of Zod and Valibot keep their classes and issues", async () => {
  const schema = z.object({ cents: z.int() });
  const ofZod = await caught(() => schema.parse({ cents: "1" }), z.ZodError);
  assert.ok(ofZod instanceof z.ZodError && ofZod instanceof Error);
  assert.deepEqual([ofZod.issues, ofZod.message], [schema.safeParse({ cents: "1" }).error?.issues, schema.safeParse({ cents: "1" }).error?.message]);
  assert.deepEqual(Object.keys(z.flattenError(ofZod).fieldErrors), ["cents"]);
  const ofValibot = await caught(() => v.parse(v.pipe(v.string(), v.email()), "ada"), v.ValiError);
  assert.ok(v.isValiError(ofValibot));
  assert.equal(ofValibot.issues[0].type, "email");
});

test("the error of fetch keeps the code of its cause", async (t) => {
  const server = http.createServer((request) => request.destroy());
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const error = await caught(() => fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`));
  assert.ok(error instanceof TypeError);
  assert.match((error.cause as { code: string }).code, /UND_ERR_SOCKET|ECONNRESET/);
});

test("an error keeps its dates and the status of its response, but not its request", async () => {
  const config = { auth: { password: "secret" }, adapter: String };
  const fields = { retryAt: new Date(9), config, response: { status: 402, data: { why: "funds" }, config } };
  const copy = await caught(() => Promise.reject(Object.assign(new Error("declined"), fields)));
  assert.deepEqual({ ...(copy as object) }, { retryAt: new Date(9), response: { status: 402, data: { why: "funds" } } });
});

/** Returns a kind with Declined and Fraud. The minifier gives its first name to the class that is used most. */
function build(body: (name: string) => string, favourite: string, target = "es2022"): { name: string; errors: (new () => Error)[] } {
  const classes = ["Declined", "Fraud"].map((it) => `class ${it} extends Error { ${body(it)} }`).join("\n");
  const source = `(() => { ${classes}; return [Declined, Fraud, ${favourite}, ${favourite}].slice(0, 2); })()`;
  return { name: "job", errors: runInThisContext(transformSync(source, { minify: true, target }).code) as (new () => Error)[] };
}

const BODIES: [body: (name: string) => string, hasName: boolean, target?: string][] = [
  [(it) => `name = "${it}";`, true],
  [(it) => `name = "${it}";`, true, "es2020"],
  [(it) => `constructor() { super(); this.name = "${it}"; }`, true],
  [() => "constructor() { super(); this.name = new.target.name; }", false],
  [() => "", false],
];

for (const [body, hasName, target] of BODIES) {
  test(`a minified class is the same in the next build: { ${body("X")} } ${target ?? ""}`, () => {
    const [old, next] = [build(body, "Declined", target), build(body, "Fraud", target)];
    assert.equal(old.errors[0]!.name, next.errors[1]!.name);
    // A class with a name needs nothing that release 0.4 has not stored.
    const { entry, hasNamelessClass } = freeze(new old.errors[0]!(), old, !hasName);
    assert.ok(thaw(entry, next) instanceof next.errors[0]!);
    assert.equal(hasNamelessClass, !hasName);
    const longer = { ...next, errors: [class Added extends Error {}, ...next.errors] };
    if (hasName) assert.ok(thaw(entry, longer) instanceof next.errors[0]!);
    else assert.throws(() => thaw(entry, longer), /known only by its place/);
  });
}
