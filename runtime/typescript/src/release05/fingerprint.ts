import { createHash } from "node:crypto";
import { types } from "node:util";
import { classNameOf, isObject, isRecord } from "../values/builtins.js";

const MAX_PARTS = 1_000;
const MAX_TEXT = 1_024;

/** Returns 48 bits that are the same in every process. They cover the start of plain data, and of an instance's class and own enumerable data. */
export function fingerprintOf(value: unknown): string {
  const parts: string[] = [];
  const queue = [value];
  for (const it of queue) {
    const room = Math.max(0, MAX_PARTS - queue.length);
    if (Array.isArray(it)) {
      parts.push(`[${it.length}`);
      queue.push(...(it as unknown[]).slice(0, room));
    } else if (isRecord(it)) {
      const keys = Object.keys(it).filter((key) => it[key] !== undefined);
      parts.push(`{${keys.length}`);
      for (const key of keys.sort().slice(0, room >> 1)) queue.push(key, it[key]);
    } else if (isObject(it) && !types.isDate(it)) {
      parts.push(`new ${classNameOf(it)}`);
      if (room > 0) queue.push(dataOfInstance(it));
    } else {
      const text = types.isDate(it) ? String(it.getTime()) : typeof it === "function" ? "" : String(it);
      parts.push(`${typeof it} ${text.length} ${text.slice(0, MAX_TEXT)}`);
    }
  }
  return createHash("sha256").update(parts.join("\0")).digest("base64url").slice(0, 8);
}

/** Returns the own enumerable fields of an instance, or the start of its bytes. Calls no getter. */
function dataOfInstance(it: object): unknown {
  if (ArrayBuffer.isView(it)) return [it.byteLength, Buffer.from(it.buffer, it.byteOffset, Math.min(it.byteLength, MAX_TEXT)).toString("latin1")];
  return Object.fromEntries(Object.keys(it).map((key) => [key, Object.getOwnPropertyDescriptor(it, key)?.value]));
}
