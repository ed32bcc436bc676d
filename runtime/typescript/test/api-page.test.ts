/** Holds docs/reference/typescript-api.md against the built package. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { page, PAGE } from "./api-page.js";

test("the page has the signatures and doc comments of today", () => {
  assert.deepEqual(readFileSync(PAGE, "utf8").split(/\r?\n/), page().split("\n"), "write the page again: npm run api-page, in runtime/typescript");
});
