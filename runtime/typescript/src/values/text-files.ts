/** Files that people edit, however an editor or a shell has saved them. */

import { TextDecoder } from "node:util";

/**
 * Returns a decoder for UTF-8 or UTF-16, by a file's first bytes. It drops a leading byte order mark.
 * Without a mark, our formats begin with a character of ASCII, whose other byte in UTF-16 is zero.
 */
function decoderFor([first, second]: Uint8Array, fatal: boolean): TextDecoder {
  if (first === 0 || (first === 0xfe && second === 0xff)) return new TextDecoder("utf-16be", { fatal });
  return new TextDecoder(second === 0 || (first === 0xff && second === 0xfe) ? "utf-16le" : "utf-8", { fatal });
}

/** Returns a PEM file as OpenSSL reads it. Bytes of another encoding become U+FFFD, which spoils a certificate but no comment. */
export function pemOf(bytes: Uint8Array): string {
  return decoderFor(bytes, false).decode(bytes).replaceAll("\uFEFF", "").replace(/\r\n?/g, "\n");
}

/** Decodes a long file without comments. Throws `invalid` at bytes of another encoding. */
export async function* decodeStrictly(chunks: AsyncIterable<Uint8Array>, invalid: Error): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  const decode = (chunk?: Uint8Array): string => {
    try {
      return decoder?.decode(chunk, { stream: chunk !== undefined }) ?? "";
    } catch {
      throw invalid;
    }
  };
  for await (const chunk of chunks) {
    decoder ??= decoderFor(chunk, true);
    yield decode(chunk);
  }
  yield decode();
}
