package dev.mesh.protocols.tasks.history;

/**
 * The timers of a history that have not ended, the earliest end first. An immutable leftist heap,
 * so that a timer costs little however long the history is, and however many others run.
 *
 * @param due when the first timer ends, by the steady clock
 * @param position the position of that timer's start in the history
 * @param rank the length of the path along the right children
 */
record RunningTimers(long due, int position, int rank, RunningTimers left, RunningTimers right) {
  static final RunningTimers NONE =
      new RunningTimers(Long.MAX_VALUE, Integer.MAX_VALUE, 0, null, null);

  boolean isEmpty() {
    return rank == 0;
  }

  RunningTimers plus(long end, int start) {
    return merge(this, new RunningTimers(end, start, 1, NONE, NONE));
  }

  RunningTimers withoutFirst() {
    return merge(left, right);
  }

  private static RunningTimers merge(RunningTimers one, RunningTimers other) {
    if (one.isEmpty() || other.isEmpty()) {
      return one.isEmpty() ? other : one;
    } else if (other.due < one.due || (other.due == one.due && other.position < one.position)) {
      return merge(other, one);
    }
    RunningTimers rest = merge(one.right, other);
    return one.left.rank < rest.rank
        ? new RunningTimers(one.due, one.position, one.left.rank + 1, rest, one.left)
        : new RunningTimers(one.due, one.position, rest.rank + 1, one.left, rest);
  }
}
