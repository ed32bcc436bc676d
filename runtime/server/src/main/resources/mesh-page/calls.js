// The names of calls with ids, such as `charge~ada_40x.org`. CallName.java describes their form.

/** The step by which a library marks an exact history. It is no call of the handler. */
export const EXACT = 'mesh.exact';

/** Returns a call as people read it: `charge[ada@x.org]`. A long id has only its beginning. */
export const showCall = call => call.replace(/~([^~:]*)(~[^:]*)?/, (all, id, hash) => {
  const whole = hash ? id.replace(/_.?$/, '') : id;
  const parts = whole.match(/_[0-9A-F]{2}|./gi) ?? [];
  const bytes = Uint8Array.from(parts, it => it.length > 1 ? parseInt(it.slice(1), 16) : it.charCodeAt(0));
  // As a stream, the decoder leaves out a character that the cut has split.
  return `[${new TextDecoder().decode(bytes, { stream: Boolean(hash) })}${hash ? '...' : ''}]`;
});

export const withoutId = call => call.replace(/~[^:]*$/, '');
