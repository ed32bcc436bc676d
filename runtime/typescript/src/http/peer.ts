import { setMaxListeners } from "node:events";
import http from "node:http";
import https from "node:https";
import type { TLSSocket } from "node:tls";
import { urlToHttpOptions } from "node:url";
import { MeshError, OutcomeUnknown } from "../workflow/errors.js";
import { safeForm } from "./routes.js";
import { type Answer, type Call, refusalOf } from "./transport.js";
import { withTypeFields } from "./type-fields.js";

const CONNECT_MILLIS = 3_000;
const ANSWER_MILLIS = 15_000;
/** Peers and usual proxies keep an idle connection for longer. */
const IDLE_MILLIS = 30_000;

export interface Credentials {
  readonly token?: string;
  /** The certificate of the mesh's authority, as PEM. */
  readonly ca?: string;
}

/** The connections to one address. Idle connections do not keep the process alive. */
export class Peer {
  readonly #url: string;
  readonly #prefix: string;
  readonly #target: http.RequestOptions;
  readonly #headers: Record<string, string> = { "content-type": "application/json", "mesh-values": "references", "mesh-types": "fields" };
  #hasAnswered = false;
  /** As this peer has said in its latest answer. */
  #takesTypeFields = false;

  constructor(address: string, { token, ca }: Credentials) {
    const url = URL.canParse(address) ? new URL(address) : undefined;
    if (!url || !/^https?:$/.test(url.protocol) || url.search || url.hash || url.username) {
      throw new TypeError(`'${address}' is no address of a peer; write it like http://127.0.0.1:7070`);
    }
    const pool = { keepAlive: true, timeout: IDLE_MILLIS };
    const { protocol, hostname, port } = urlToHttpOptions(url);
    const agent = protocol === "https:" ? new https.Agent({ ...pool, ca }) : new http.Agent(pool);
    this.#target = { protocol, hostname, port, agent };
    this.#prefix = url.pathname.replace(/\/+$/, "");
    this.#url = url.origin + this.#prefix;
    if (token) this.#headers.authorization = `Bearer ${token}`;
  }

  /** Tries a call once. Throws MeshError without a whole answer. */
  async send(call: Call): Promise<Answer> {
    const safe = safeForm(this.#takesTypeFields ? withTypeFields(call) : call);
    const answer = await this.#exchange(safe);
    this.#takesTypeFields = "mesh-types" in answer.headers;
    const needsPlainForm = // peers of 0.3 refuse the safe one
      safe !== call && !answer.headers["mesh-api"] && [400, 404, 405].includes(answer.status) && refusalOf(answer).code;
    return needsPlainForm ? this.#exchange(call) : answer;
  }

  #exchange({ method, path, body, headers, signal, streamed, timeoutMillis = ANSWER_MILLIS }: Call): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const request = http.request({ method, path: this.#prefix + path, headers: { ...this.#headers, ...headers }, ...this.#target });
      let isConnected = request.reusedSocket;
      const silence = new Silence((millis) => request.destroy(new Error(`silent for ${millis} ms`)));
      const fail = (cause: Error): void => reject(this.#failure(cause, request.socket as TLSSocket | null, isConnected));
      const abort = (): void => void request.destroy();
      silence.allow(isConnected ? timeoutMillis : Math.min(CONNECT_MILLIS, timeoutMillis));
      if (!isConnected) {
        request.on("socket", (socket) =>
          socket.once(this.#target.protocol === "https:" ? "secureConnect" : "connect", () => {
            isConnected = true;
            silence.allow(timeoutMillis);
          }),
        );
      }
      if (signal) setMaxListeners(0, signal); // any number of calls may share a signal
      signal?.addEventListener("abort", abort);
      request.on("error", fail).on("close", () => {
        silence.end();
        signal?.removeEventListener("abort", abort);
      });
      request.on("response", (response) => {
        const head = { status: response.statusCode ?? 0, headers: response.headers };
        this.#hasAnswered = true;
        response.on("error", fail);
        if (streamed && head.status === 200) return resolve({ ...head, body: Buffer.alloc(0), pieces: piecesOf(response, silence) });
        const pieces: Buffer[] = [];
        response.on("data", (piece: Buffer) => {
          pieces.push(piece);
          silence.restart();
        });
        response.on("end", () => resolve({ body: Buffer.concat(pieces), ...head }));
      });
      request.end(body);
    });
  }

  #failure(cause: NodeJS.ErrnoException, socket: TLSSocket | null, isConnected: boolean): MeshError {
    const why = cause.message.trim() || cause.code;
    if (!isConnected && socket?.authorizationError) {
      const message = `${this.#url} is not trusted (${why}); give the mesh's ca.pem as the option ca or in MESH_KEYS`;
      return new MeshError(message, 401, "untrusted", { cause });
    }
    const mayNeedTls = isConnected && !this.#hasAnswered && this.#target.protocol === "http:";
    const message = `${this.#url} does not answer (${why}${mayNeedTls ? "; a secure peer needs https" : ""})`;
    return new (isConnected ? OutcomeUnknown : MeshError)(message, 0, "unavailable", { cause });
  }
}

/** Yields the text of an answer until the answer ends or breaks. */
async function* piecesOf(response: http.IncomingMessage, silence: Silence): AsyncGenerator<string> {
  try {
    for await (const piece of response.setEncoding("utf8")) {
      yield piece as string;
      silence.restart();
    }
  } catch {
    // The reader resumes after any end, because a proxy may turn a break into an orderly end.
  }
}

/** A time-out that counts ticks, so that a blocked event loop does not pass for a silent peer. */
class Silence {
  static readonly #TICKS = 4;
  #timer: NodeJS.Timeout | undefined;
  #ticks = 0;

  constructor(private readonly onTimeout: (millis: number) => void) {}

  allow(millis: number): void {
    this.end();
    this.restart();
    this.#timer = setInterval(() => ++this.#ticks === Silence.#TICKS && this.onTimeout(millis), millis / Silence.#TICKS);
  }

  restart(): void {
    this.#ticks = 0;
  }

  end(): void {
    clearInterval(this.#timer);
  }
}
