/** Holds the table of entries, and their values, against docs/internals/histories.md. */

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import * as entries from "../src/replay/host/entries.js";
import * as values from "../src/replay/host/entry-values.js";

const SOURCES = new URL("../../src/", import.meta.url);
const page = readFileSync(new URL("../../../docs/internals/histories.md", import.meta.url), "utf8");
const kinds = Object.values(entries).filter((it) => it instanceof entries.EntryKind);

test("the kinds of entries are those of the specification", () => {
  const cells = page.slice(0, page.indexOf("## Exact runs")).match(/^\| `.*? \|/gm) ?? [];
  const names = cells.flatMap((cell) => Array.from(cell.matchAll(/`(.*?)`/g), (it) => it[1]!));
  // Capitals stand for a subject, and the subject of a stop or a sent signal may be a child.
  const specified = names.map((it) => it.replace(/((?<=:)child:)?[A-Z].*/, ""));
  const unlisted = [entries.ALL, entries.UNTIL, entries.CONTINUE_AS_NEW, entries.MORE, entries.PARKED, entries.TERMINATED];
  assert.deepEqual(kinds.filter((it) => !unlisted.includes(it)).map((it) => it.prefix).sort(), [...new Set(specified)].sort());
});

test("only the table spells a prefix", () => {
  const words = kinds.map((it) => it.prefix.split(":")[0]).filter(Boolean).join("|");
  const spelled = new RegExp(`(["'\`^|:]|\\^\\(+)(${words})\\)?:(?! )`);
  const files = readdirSync(SOURCES, { recursive: true, encoding: "utf8" }).filter((it) => it.endsWith(".ts"));
  const codeOf = (file: string): string => readFileSync(new URL(file, SOURCES), "utf8").replace(/^ *(\/\*|\*).*| \/\/ .*/gm, "");
  assert.deepEqual(files.filter((it) => spelled.test(codeOf(it))).map((it) => it.replaceAll("\\", "/")), ["replay/host/entries.ts"]);
});

function checkForms<T>(write: (value: T) => string, read: (text: string) => T | undefined, forms: Record<string, NoInfer<T>>): void {
  for (const [text, value] of Object.entries(forms)) assert.deepEqual([write(value), read(text)], [text, value]);
}

test("each value with several parts has the form of the specification", () => {
  checkForms(values.writeAnnouncement, values.readAnnouncement, {
    "k undo once": { key: "k", hasUndo: true, isAtMostOnce: true },
    "k once": { key: "k", hasUndo: false, isAtMostOnce: true },
    "- undo": { key: undefined, hasUndo: true, isAtMostOnce: false },
    "- undo job": { key: undefined, hasUndo: true, isAtMostOnce: false, isJob: true },
  });
  checkForms(values.writeChildStart, values.readChildStart, {
    "t:a ship attached": { id: "t:a", check: "ship", isAttached: true },
    "t:a attached detached": { id: "t:a", check: "attached", isAttached: false },
  });
  checkForms(values.writeReason, values.readReason, { cancel: { cause: "cancel" }, "failure no return": { cause: "failure", error: "no return" } });
  checkForms(values.writeWaitNote, values.readWaitNote, {
    "": { lapsed: undefined, working: [], awaited: [] },
    "start:a start:b b child:c": { lapsed: undefined, working: ["a", "b"], awaited: ["b", "child:c"] },
    "first:s:1 timer:s:1 signal:s": { lapsed: "first:s:1", working: [], awaited: ["timer:s:1", "signal:s"] },
  });
  checkForms(values.writeHeard, values.readHeard, { unshielded: { place: "unshielded", isUnshielded: false }, "pay 2 unshielded": { place: "pay 2", isUnshielded: true } });
  checkForms(values.writeCachedReport, values.readCachedReport, { "7": { length: 7, isKept: false }, "7 kept": { length: 7, isKept: true } });
  checkForms(values.writeCachedClaim, values.readCachedClaim, { "3 7 0 2": { token: 3, length: 7, positions: [0, 2] } });
  checkForms((it: string) => values.writeLastFailure(3, it), values.readLastFailure, { '3 {"message":"a b"}': '{"message":"a b"}' });
  checkForms(values.writeSenderHeaders, values.readSenderHeaders, { '0\n{"user":"ada"}': { user: "ada" } });
  checkForms(values.writeWarnings, values.readWarnings, { "": [], "a b\nc": ["a b", "c"] });
  checkForms(values.writeCheckpoints, values.readCheckpoints, { '{"a":"1"}': new Map([["a", "1"]]) });
});

test("a further word does not change what the others say", () => {
  assert.deepEqual(values.readAnnouncement("k once undone"), values.readAnnouncement("k once"));
  assert.deepEqual(values.readChildStart("t ship attached more"), values.readChildStart("t ship attached"));
});
