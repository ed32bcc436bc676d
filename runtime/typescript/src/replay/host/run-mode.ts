/**
 * The rules by which a handler runs. ../execution.ts decides the mode once for each run, and chooses its `Endings` by that.
 *
 * The fields answer all other questions about the mode.
 */
export interface RunMode {
  /** Whether the run follows "Exact runs" in docs/internals/histories.md. */
  readonly isExact: boolean;
  /** Whether the handler is written for an exact kind, even if its task is older. */
  readonly hasExactKind: boolean;
  /** Whether the cancel is sticky, and a result that the mesh could not keep fails the task. */
  readonly isTyped: boolean;
  /** Whether the run may guess what its handler means. If not, a call is known only by its name and its id. */
  readonly guesses: boolean;
  /** Whether a signal that does not fit is set aside, so that a wait takes its signals only when it ends. */
  readonly setsAside: boolean;
  /** Whether the stored copy of an error names the class that was thrown, for callers in any language. */
  readonly namesErrors: boolean;
  /** Whether nothing beyond its schema is stored of a value. */
  readonly projectsValues: boolean;
  /** Whether the history begins with `mesh.exact`, which stands for `begun:` and `mesh.additions`. */
  readonly marksHistory: boolean;
  /** Whether the outcome of a step says how long its last try took. */
  readonly timesSteps: boolean;
  /** Whether the task gets a warning if the copy of an error lacks a part. */
  readonly warnsOfCopies: boolean;
  /** Whether the copy of an HTTP client's error has the headers and the body of the response. */
  readonly keepsResponses: boolean;
  /** Whether the log and the task show a step's own error when the handler lets its copy out. */
  readonly showsOriginalErrors: boolean;
  /** Whether a turn beside other waits also lasts through `process.nextTick`, by which Node closes a web stream in memory. */
  readonly awaitsTicks: boolean;
}

const EXACT: RunMode = {
  isExact: true,
  hasExactKind: true,
  isTyped: true,
  guesses: false,
  setsAside: true,
  namesErrors: true,
  projectsValues: true,
  marksHistory: true,
  timesSteps: true,
  warnsOfCopies: false,
  keepsResponses: true,
  showsOriginalErrors: true,
  awaitsTicks: true,
};

const TYPED: RunMode = {
  isExact: false,
  hasExactKind: false,
  isTyped: true,
  guesses: true,
  setsAside: false,
  namesErrors: false,
  projectsValues: false,
  marksHistory: false,
  timesSteps: false,
  warnsOfCopies: true,
  keepsResponses: false,
  showsOriginalErrors: false,
  awaitsTicks: false,
};

export const RunMode = {
  /** As an untyped handler in Java. Only the suite of histories asks for this mode. */
  UNTYPED: { ...TYPED, isTyped: false },
  /** A task of any kind that is not exact. */
  TYPED,
  EXACT,
  /** A task of an exact kind that has begun before its kind was exact, or below feature level 4. */
  OLDER_TASK: { ...TYPED, hasExactKind: true },
} as const satisfies Record<string, RunMode>;
