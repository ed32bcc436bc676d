import { MeshError, OutcomeUnknown } from "../workflow/errors.js";

/** One request to the mesh. */
export interface Call {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** The encoded path and query. */
  readonly path: string;
  readonly body?: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** How long a peer may be silent during one try. */
  readonly timeoutMillis?: number;
  /** How long the request is repeated. With 0, each peer gets one try. */
  readonly patienceMillis?: number;
  /** Whether the request would count twice, and so is repeated only if it surely had no effect. */
  readonly once?: boolean;
  /** Whether the request is a long poll, which its caller repeats until something has happened. */
  readonly isWait?: boolean;
  /** Whether a successful answer comes in `pieces`. */
  readonly streamed?: boolean;
}

export interface Answer {
  readonly status: number;
  /** The headers, with names in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
  readonly pieces?: AsyncIterable<string>;
  /** Whether an earlier try may have taken effect. */
  readonly isRepeated?: boolean;
  /** Of a stream: turns later calls to the next peer, because this one is cut off, and returns the address of this one. */
  readonly leavePeer?: () => string;
}

/** The way to a mesh. A final refusal is an answer, too. */
export interface Transport {
  send(call: Call): Promise<Answer>;
}

/** The body of a refusal. */
export interface Problem {
  readonly error?: string;
  readonly message?: string;
  readonly subject?: string;
  readonly status?: string;
  readonly reason?: string;
  readonly setAside?: boolean;
  readonly outcomeKnown?: boolean;
  readonly refused?: readonly { readonly id: string }[];
}

export function problemOf(answer: Answer): Problem {
  try {
    return { ...(JSON.parse(answer.body.toString()) as Problem) };
  } catch {
    return {};
  }
}

export function refusalOf(answer: Answer): MeshError {
  const { status } = answer;
  const { error, outcomeKnown = status < 500, message = `the answer ${status} is not that of a peer; check the address and any proxy` } = problemOf(answer);
  const lacksRoute = String(message).startsWith("there is no route "); // peers of 0.3 say so only in words
  if (lacksRoute) return new MeshError(`${message}; check the address, and that all peers have release 0.4`, status, "no-route");
  if (String(message).includes("no query parameter 'withHeaders'")) { // peers of 0.4 have no code for that
    return new MeshError("a task has headers, for which all peers need release 0.5; finish the upgrade first", status, error);
  }
  if (String(message).includes("no query parameter 'withStartAgain'")) {
    return new MeshError("a task has 'again', for which all peers need release 0.7; finish the upgrade first", status, error);
  }
  if (String(message).includes("no query parameter 'withSignalHeaders'")) {
    return new MeshError("a signal has headers, for which all peers need release 0.6; finish the upgrade first", status, error);
  }
  return new (outcomeKnown ? MeshError : OutcomeUnknown)(message, status, error);
}

export function hasCode(error: unknown, ...codes: string[]): boolean {
  return error instanceof MeshError && codes.includes(error.code);
}

/** Returns a callback for `catch` that turns the refusals with these codes into undefined. */
export function unless(...codes: string[]): (error: unknown) => undefined {
  return (error) => {
    if (!hasCode(error, ...codes)) throw error;
  };
}
