// Speaks to the peer that has served this page.

/** The peer sends something every 25 seconds. After a longer silence, the connection counts as broken. */
const SILENCE_MILLIS = 35_000;
const ANSWER_MILLIS = 30_000;

export const useToken = token => sessionStorage.setItem('token', token);

async function request(path, options) {
  const token = sessionStorage.getItem('token');
  const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
  const response = await fetch(`.${path}`, { ...options, headers });
  if (!response.ok) {
    const problem = await response.json().catch(() => ({ message: response.statusText }));
    throw Object.assign(new Error(problem.message), { status: response.status });
  }
  return response;
}

/** Calls a route with JSON or a Blob. After a write, the event `meshwrite` tells the page to read its data again. */
export async function call(method, path, body) {
  const signal = AbortSignal.timeout(ANSWER_MILLIS);
  const response = await request(path, { method, body: body instanceof Blob ? body : JSON.stringify(body), signal });
  if (method !== 'GET') dispatchEvent(new Event('meshwrite'));
  return response.status === 204 ? undefined : response.json();
}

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
      onEvent(event[1], JSON.parse(event[2]));
    }
  }
}
