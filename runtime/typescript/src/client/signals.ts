/** The requests that carry signals, and the wait for a reply. */

import { type Api, POLL } from "../http/api.js";
import { query, route } from "../http/routes.js";
import { type Call, problemOf } from "../http/transport.js";
import { type Data, dataOf } from "../values/data.js";
import { NoReply, Rejected } from "../workflow/errors.js";
import { checkHeaders, type TaskHeaders } from "../workflow/headers.js";
import type { OutgoingSignal } from "../workflow/interceptors.js";

/** Returns the request that sends a signal, or with the suffix "/start" that of signalOrStart. */
export function signalCall(taskId: string, name: string, parameters: Parameters<typeof query>[0], suffix = ""): Call {
  return { method: "POST", path: route`/v1/tasks/${taskId}/signals/${name}` + suffix + query(parameters) };
}

/** Adds the headers of a signal, unless they are those that the mesh would give it anyway. A peer that would drop them refuses the parameter. */
export function withSignalHeaders(call: Call, headers: TaskHeaders, usual: TaskHeaders = {}): Call {
  const json = JSON.stringify(headers);
  if (json === JSON.stringify(usual)) return call;
  const ascii = json.replace(/[^ -~]/g, (it) => `\\u${it.charCodeAt(0).toString(16).padStart(4, "0")}`);
  return { ...call, path: `${call.path}&withSignalHeaders=true`, headers: { ...call.headers, "mesh-signal-headers": ascii } };
}

/** Calls `send` inside the interceptors, with the headers as the last one has left them. */
export function interceptSignal<T>({ interceptors }: Api, outgoing: OutgoingSignal, send: (headers: TaskHeaders) => Promise<T>): Promise<T> {
  const headers = checkHeaders(outgoing.headers, "signal");
  return interceptors ? interceptors.signal({ ...outgoing, headers }, send) : send(headers);
}

/** Repeats the call of a signal until its reply is there. Throws Rejected or NoReply. */
export async function awaitReply(api: Api, call: Call, isAs04: boolean): Promise<Data> {
  for (;;) {
    const answer = await api.transport.send({ ...call, path: `${call.path}&wait=${POLL.wait}`, timeoutMillis: POLL.timeoutMillis });
    const { error, message = "", status, reason = "", setAside } = answer.status >= 400 ? problemOf(answer) : {};
    if (error === "rejected") throw new Rejected(message, reason, setAside);
    if (error === "no-reply" || error === "gone") throw new NoReply(message, status);
    if (error === "no-reply-yet" && isAs04) throw new NoReply(message, "failed");
    if (answer.status !== 202) return dataOf(api.read(answer), "reply");
  }
}
