/** Watches the branches of one run's handler. The engine tells it which promises and turns are the library's own. */
export interface BranchObserver {
  /** Begins to watch, at the start of the run or after a wait. Returns what stops that. */
  watch(): (() => void) | undefined;
  /** Begins a turn that the library has caused, and that delivers these signals. */
  beginTurn(signals?: readonly string[]): void;
  /** Notes that the present code calls its task. */
  addCall(): void;
  /** Notes that the handler starts something for which its run may end. */
  noteStart(): void;
  /** Skips a reaction that the library has just added to a promise. */
  skipWatcher(promise: object): void;
  /** Skips the promise in which Promise.race has just wrapped a thenable. */
  skipWrapper(): void;
}

export const UNWATCHED: BranchObserver = {
  watch: () => undefined,
  beginTurn() {},
  addCall() {},
  noteStart() {},
  skipWatcher() {},
  skipWrapper() {},
};
