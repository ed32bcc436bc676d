import { readFileSync } from "node:fs";
import { Api, type Log } from "../http/api.js";
import { Peers } from "../http/peers.js";
import { teamPrefixOf } from "../http/teams.js";
import type { Transport } from "../http/transport.js";
import { type Duration, millis } from "../values/durations.js";
import { InvalidValue, messageOf } from "../values/errors.js";
import { pemOf } from "../values/text-files.js";
import { type Interceptor, Interceptors } from "../workflow/interceptors.js";
import { checkOptions } from "../workflow/kinds.js";
import { callingRun } from "./blocking.js";

const CERTIFICATE = "-----BEGIN CERTIFICATE-----";

export interface ClientOptions {
  /** The peers, as an array or separated by commas. MESH_URL by default, or else port 7070 of this machine. */
  readonly urls?: string | readonly string[];
  /** MESH_HTTP_TOKEN by default. */
  readonly token?: string;
  /** The mesh's ca.pem, as a path or as its content. MESH_KEYS by default. */
  readonly ca?: string | Uint8Array;
  /** How long a request is repeated while no peer can answer it; 60 s by default. */
  readonly patience?: Duration;
  /** Gets the warnings of peers, of the client and of its workers; `console.warn` by default. */
  readonly log?: Log;
  /** Wrap the starts of this client, and the runs and steps of its workers. The first is the outermost. */
  readonly interceptors?: readonly Interceptor[];
  /** Internal: takes the place of HTTP in the test kit. */
  readonly transport?: Transport;
}

export function connect(given: ClientOptions | URL | string | readonly string[]): Api {
  const isAddress = typeof given === "string" || given instanceof URL || Array.isArray(given);
  const options = isAddress ? { urls: [given as string].flat().join() } : (given as ClientOptions);
  checkOptions("a client", options, ["urls", "token", "ca", "patience", "log", "interceptors", "transport"]);
  const { log = toConsole } = options;
  if (typeof log !== "function") throw new InvalidValue("the option log is no function; pass one like (message) => logger.warn(message)");
  const transport = options.transport ?? peersOf(options, log);
  const token = transport instanceof Peers ? transport.access.token : undefined;
  return new Api(transport, log, Interceptors.of(options.interceptors), teamPrefixOf(token));
}

function peersOf({ urls, token = process.env.MESH_HTTP_TOKEN, ca = process.env.MESH_KEYS, patience = "60s" }: ClientOptions, warn: Log): Peers {
  const listed = String(urls ?? (process.env.MESH_URL || `${ca ? "https" : "http"}://127.0.0.1:7070`));
  if (token && /[^ -~]/.test(token.trim())) throw new InvalidValue("the token has a line break or is not ASCII; pass what `mesh token add` has printed");
  const access = {
    urls: listed.split(",").map((it) => it.trim()),
    token: token?.trim(),
    ca: ca ? readCertificate(Buffer.from(ca)) : undefined,
    patienceMillis: millis(patience),
  };
  return new Peers(access, { warn, isHandler: () => callingRun.getStore() !== undefined });
}

function readCertificate(ca: Buffer): string {
  try {
    const given = pemOf(ca);
    const pem = given.includes("-----BEGIN") ? given : pemOf(readFileSync(ca.toString()));
    if (!pem.includes(CERTIFICATE)) throw new Error("no certificate in PEM");
    return pem;
  } catch (cause) {
    throw new InvalidValue(`the option ca or MESH_KEYS is unusable (${messageOf(cause)}); name the mesh's ca.pem`, { cause });
  }
}

function toConsole(message: string, error?: unknown): void {
  console.warn("mesh:", message, ...(error === undefined ? [] : [error]));
}
