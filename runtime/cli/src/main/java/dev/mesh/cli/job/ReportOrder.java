package dev.mesh.cli.job;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Runs the callbacks that report the outcomes of tasks, in the order in which the tasks were added.
 * Thread-safe.
 */
final class ReportOrder {
  private final Deque<String> tasks = new ArrayDeque<>();

  /**
   * The reports that wait for earlier tasks, by task id. An id has several reports if it was
   * submitted more than once.
   */
  private final Map<String, Deque<Runnable>> ready = new HashMap<>();

  synchronized void add(String id) {
    tasks.add(id);
  }

  /** Runs a report once the reports of all earlier tasks have run. */
  synchronized void run(String id, Runnable report) {
    ready.computeIfAbsent(id, any -> new ArrayDeque<>()).add(report);
    while (!tasks.isEmpty() && ready.containsKey(tasks.peek())) {
      String next = tasks.remove();
      Deque<Runnable> reports = ready.get(next);
      reports.remove().run();
      if (reports.isEmpty()) {
        ready.remove(next);
      }
    }
  }
}
