// Speaks to the peer that has served this page.

/** The peer sends something every 25 seconds. After a longer silence, the connection counts as broken. */
const SILENCE_MILLIS = 35_000;
const ANSWER_MILLIS = 30_000;
const LOOK_UP_MILLIS = 5000;
const REUSE_MILLIS = 10_000;
const DOWNLOAD_MILLIS = 600_000;
const ROLES = ['read', 'work', 'admin'];

/** The role and the name of the token. While they are unknown, the page offers everything, and the peer decides. */
let caller;

/** For each parsed object, the text of the numbers that JavaScript has rounded. */
const digits = new WeakMap();

/** For each parsed object whose order JavaScript may have changed, its keys in the order of the text. */
const keyOrders = new WeakMap();

export function useToken(token) {
  sessionStorage.setItem('token', token);
  caller = undefined;
}

export async function identify() {
  if (sessionStorage.getItem('token')) caller ??= await call('GET', '/v1/caller').catch(() => undefined);
}

export const hasRole = role => !caller || ROLES.indexOf(caller.role) >= ROLES.indexOf(role);
export const team = () => caller?.team;
export const onlyKinds = () => caller?.onlyKinds ?? [];
export const isScoped = () => Boolean(team()) || onlyKinds().length > 0;
export const mayActAs = name => hasRole('work') && (caller?.name ?? name) === name;
export const pause = millis => new Promise(resolve => setTimeout(resolve, millis));

/** Matches a number that JavaScript may write differently: a long one, or one with an exponent, a final zero or many leading zeros. */
const INEXACT = /[\d.]{16}|[:,[]-?[\d.]+[eE]|\.\d*0[,\]}]|\.0{6}/;

/** Matches a key that JavaScript moves to the front of its object. */
const INDEX_KEY = /"\d+"\s*:/;
const STRING_OR_KEY = /"[^"\\]*(?:\\.[^"\\]*)*"(\s*:)?/g;

function parse(text) {
  const value = JSON.parse(text, INEXACT.test(text) ? noteDigits : undefined);
  if (INDEX_KEY.test(text)) noteOrders(value, JSON.parse(text.replace(STRING_OR_KEY, (it, colon) => colon ? `"_${it.slice(1)}` : it)));
  return value;
}

/** Each key of `twin` has one more character at its front, so these keys have kept their order. */
function noteOrders(value, twin) {
  if (Array.isArray(value)) {
    value.forEach((it, i) => noteOrders(it, twin[i]));
  } else if (value && typeof value === 'object') {
    const keys = Object.keys(twin).map(it => it.slice(1));
    keyOrders.set(value, keys);
    keys.forEach(key => noteOrders(value[key], twin[`_${key}`]));
  }
}

function noteDigits(key, value, { source } = {}) {
  if (typeof value === 'number' && source && source !== String(value)) {
    digits.set(this, (digits.get(this) ?? new Map()).set(key, source));
  }
  return value;
}

/** Writes a field of an answer as JSON, with all digits of its numbers and with its keys in their order. */
export function exactJson(object, field) {
  const value = object[field];
  if (!value || typeof value !== 'object') return digits.get(object)?.get(field) ?? JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map((none, i) => exactJson(value, `${i}`)).join()}]`;
  return `{${(keyOrders.get(value) ?? Object.keys(value)).map(key => `${JSON.stringify(key)}:${exactJson(value, key)}`).join()}}`;
}

async function request(path, options) {
  const token = sessionStorage.getItem('token');
  const headers = {
    'Content-Type': 'application/json',
    'Mesh-Values': 'references',
    ...options.headers,
    ...(token && { Authorization: `Bearer ${token}` }),
  };
  const response = await fetch(`.${path}`, { ...options, headers });
  if (!response.ok) {
    const problem = await response.json().catch(() => ({ message: response.statusText }));
    throw Object.assign(new Error(problem.message), { status: response.status });
  }
  return response;
}

/** Calls a route with JSON or a Blob. After a write, the event `meshwrite` tells the page to read its data again. */
export async function call(method, path, body, ...aborts) {
  const signal = AbortSignal.any([AbortSignal.timeout(ANSWER_MILLIS), ...aborts]);
  const headers = { Accept: 'application/json', Prefer: 'respond-async' };
  const response = await request(path, { method, headers, body: body instanceof Blob ? body : JSON.stringify(body), signal });
  if (method !== 'GET') dispatchEvent(new Event('meshwrite'));
  return response.status === 204 ? undefined : parse(await response.text());
}

/** Reads a fact that a view can do without. Returns nothing if the peer refuses, or is slow. */
export const lookUp = path => call('GET', path, undefined, AbortSignal.timeout(LOOK_UP_MILLIS)).catch(() => undefined);

const recent = new Map();
addEventListener('meshwrite', () => recent.clear());

/** Works like {@link lookUp} for a view that changes often, and reuses each answer for some seconds. */
export function lookUpRecent(path) {
  if (!recent.has(path)) {
    recent.set(path, lookUp(path));
    setTimeout(() => recent.delete(path), REUSE_MILLIS);
  }
  return recent.get(path);
}

/** Returns the cursor in the header `Link` of a list; undefined at the end of the list. */
const cursorIn = link => link ? new URLSearchParams(/\?([^>]*)>/.exec(link)[1]).get('after') : undefined;

/** Reads one page of a list, with the cursor of the next page. */
export async function readPage(path) {
  const response = await request(path, { headers: { Accept: 'application/json' }, signal: AbortSignal.timeout(ANSWER_MILLIS) });
  return { page: parse(await response.text()), next: cursorIn(response.headers.get('Link')) };
}

export const readBlob = async path => (await request(path, { signal: AbortSignal.timeout(DOWNLOAD_MILLIS) })).blob();

/** Reads server-sent events until the stream ends. The browser's EventSource could not send a token. */
export async function readEvents(path, signal, onEvent) {
  const silence = new AbortController();
  const startTimer = () => setTimeout(() => silence.abort(), SILENCE_MILLIS);
  let timer = startTimer();
  const response = await request(path, { signal: AbortSignal.any([signal, silence.signal]) });
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = '', chunk; !(chunk = await reader.read()).done;) {
    clearTimeout(timer);
    timer = startTimer();
    const blocks = (rest + chunk.value).split('\n\n');
    rest = blocks.pop();
    for (const event of blocks.map(block => /^event: (\S+)\n.*?data: (.*)$/s.exec(block)).filter(Boolean)) {
      onEvent(event[1], parse(event[2]));
    }
  }
}
