// Offers large values as downloads. The page itself gets only their references.

import { readBlob } from './api.js';
import { el, form, number } from './dom.js';
import { taskPath } from './taskapi.js';

const REFERENCE = /^\{\s*"mesh\.value"\s*:\s*"([0-9a-f]{64}-(\d+))"\s*}\s*$/;
const KEEP_MILLIS = 60_000;

/** Makes a button that saves the value behind a reference. Returns nothing for any other text. */
export function download(id, what, text = '') {
  const [, name, length] = REFERENCE.exec(text) ?? [];
  async function save() {
    const value = await readBlob(`${taskPath(id)}/values/${name}`); // a link could not send the token
    if (value.size !== Number(length)) throw new Error(`Only ${number(value.size)} bytes have arrived; try again`);
    const href = URL.createObjectURL(value);
    el('a', { href, download: `${id}-${what}.bin` }).click();
    setTimeout(() => URL.revokeObjectURL(href), KEEP_MILLIS);
    return 'Downloaded.';
  }
  return name && form(`Download ${number(Number(length))} bytes`, save);
}

/** Returns the size of the value behind a reference; 0 for any other text. */
export const largeBytesOf = text => Number(REFERENCE.exec(text)?.[2] ?? 0);
