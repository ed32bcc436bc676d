import assert from "node:assert/strict";
import { test } from "node:test";
import { idWithTeam, teamPrefixOf } from "../src/http/teams.js";

const SECRET = "0a".repeat(32);
const RANDOM = "7c9e6679-7425-40de-944b-e07fc1f90ae7";

void test("only the token of a team has a prefix", () => {
  const tokens = [`mesh_billing_${SECRET}`, `mesh_${SECRET}`, "mesh_billing_short", undefined];
  assert.deepEqual(tokens.map((it) => teamPrefixOf(it)), ["billing.", "", "", ""]);
});

void test("only an id that begins with a UUID gets the team", () => {
  assert.equal(idWithTeam("billing.", `${RANDOM}:a`), `billing.${RANDOM}:a`);
  for (const id of [`billing.${RANDOM}`, `shop.${RANDOM}`, "order-17"]) assert.equal(idWithTeam("billing.", id), id);
});
