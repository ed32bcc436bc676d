import type { Api } from "../http/api.js";
import { route } from "../http/routes.js";
import { type Duration, durationText } from "../values/durations.js";
import type { Abortable } from "./arguments.js";

/** A browser's right to one task's stream, or to one signal. */
export interface Pass {
  /** The path that the browser uses at a peer or at its proxy. It is a secret. */
  readonly path: string;
  readonly expires: Date;
}

export interface PassOptions extends Abortable {
  /** How long the pass is valid: 1 s to 30 days, 15 minutes by default. */
  readonly ttl?: Duration;
  /** The only origin whose pages may use the pass, like https://shop.example.org. */
  readonly origin?: string;
}

export interface SignalPassOptions extends PassOptions {
  /** Of the passes with one signal and id, only the first used one counts. */
  readonly signalId?: string;
  /** The text on the button that sends the value. */
  readonly label?: string;
}

export async function makePass(api: Api, id: string, { ttl, signal, ...options }: SignalPassOptions, fields: object = {}): Promise<Pass> {
  const body = JSON.stringify({ ...options, ...fields, ttl: ttl === undefined ? undefined : durationText(ttl) });
  const { path, expires } = await api.json<{ path: string; expires: string }>({ method: "POST", path: route`/v1/tasks/${id}/passes`, body, signal });
  return { path, expires: new Date(expires) };
}
