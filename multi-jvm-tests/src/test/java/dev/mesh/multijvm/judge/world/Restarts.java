package dev.mesh.multijvm.judge.world;

import java.util.List;

/** Starts the root's id again once a play is over, and repeats each request early and late. */
record Restarts(Log log, Stage stage, RootTask root) {
  /** The number of the request that events send while the play goes on. */
  static final int EARLY = 0;

  void check(Runnable reachEnd) {
    int before = log.viewsOf(root.id()).size();
    for (List<Integer> requests : List.of(List.of(1, 1), List.of(1, 2, 1, 2), List.of(2, 1))) {
      freeKey();
      requests.forEach(it -> stage.start(root.again(it)));
      reachEnd.run();
    }
    synchronized (log) {
      List<Stage.View> tasks = log.viewsOf(root.id());
      log.require(
          tasks.size() == before + 2 && keysOf("n0ia" + EARLY) <= 1,
          "a request does not start one task",
          tasks);
      log.require(
          keysOf("n0ia1") == 1 && keysOf("n0ia[12]") == 2,
          "a new task lacks a key of its own",
          tasks);
    }
  }

  private void freeKey() {
    try {
      stage.skip(root.id());
    } catch (Stage.Refusal notBlocked) {
      // Only some failed tasks block a key.
    }
  }

  /** Counts the idempotency keys that the partner has got from some frames. */
  private long keysOf(String frames) {
    return log.orders.stream()
        .filter(it -> it.run().frame.matches(frames))
        .map(Log.Order::key)
        .distinct()
        .count();
  }
}
