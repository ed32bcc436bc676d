/** The questions in which an exact run differs from a run by the rules of release 0.5. */
export interface RunRules {
  /** Whether the run may guess what its handler means. If not, a call is known only by its name and its id. */
  readonly guesses: boolean;
  /** Whether the task stays open after a cancel, and ends only when its work has stopped. */
  readonly settles: boolean;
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

export const EXACT_RULES: RunRules = {
  guesses: false,
  settles: true,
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

export const RULES_OF_05: RunRules = {
  guesses: true,
  settles: false,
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
