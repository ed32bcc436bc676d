/** The bytes of a value, as the mesh stores and refers to them. */

import { Buffer, isUtf8 } from "node:buffer";

export const MAX_VALUE_BYTES = 256 * 1024;
export const MAX_LARGE_BYTES = 16 * 1024 * 1024;

/** Stored bytes. A string stands for its UTF-8. */
export type Data = string | Uint8Array;

export function sizeOf(data: Data): number {
  return Buffer.byteLength(data);
}

export function bytesOf(data: Data): Uint8Array {
  return typeof data === "string" ? Buffer.from(data) : data;
}

export function textOf(data: Data): string {
  return typeof data === "string" ? data : Buffer.from(data).toString();
}

type Field<N extends string> = Partial<Record<N | `${N}Base64`, string>>;

/** Returns the field NAME or NAMEBase64 of a request. */
export function field<N extends string>(name: N, data: Data): Field<N> {
  const isText = typeof data === "string" || isUtf8(data);
  return (isText ? { [name]: textOf(data) } : { [`${name}Base64`]: Buffer.from(data).toString("base64") }) as Field<N>;
}

/** Reads the field NAME or NAMEBase64 of an answer. */
export function dataOf(fields: object, name: string): Data {
  const { [name]: text, [`${name}Base64`]: base64 } = fields as Record<string, string | undefined>;
  return base64 ? Buffer.from(base64, "base64") : (text ?? "");
}

/** Returns the name of the large value that the data refers to, if it is a reference. */
export function referenceIn(data: Data): string | undefined {
  if (data.length > 128) return undefined;
  const match = /^\{\s*"mesh\.value"\s*:\s*"([0-9a-f]{64}-([1-9]\d{0,7}))"\s*}\s*$/.exec(textOf(data));
  return match && Number(match[2]) <= MAX_LARGE_BYTES ? match[1] : undefined;
}

export function needsReference(data: Data): boolean {
  return sizeOf(data) > MAX_VALUE_BYTES || referenceIn(data) !== undefined;
}

export function referenceTo(name: string): string {
  return JSON.stringify({ "mesh.value": name });
}
