package dev.mesh.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.cli.job.Job;
import dev.mesh.client.Reply;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Counts the outcomes of the demo's tasks. Thread-safe. */
final class DemoTally implements Job.Listener {
  private static final int MAX_FAILURES = 5;

  private final Set<String> accepted = ConcurrentHashMap.newKeySet();
  private final Set<String> ended = ConcurrentHashMap.newKeySet();
  private final Map<String, String> results = new ConcurrentHashMap<>();
  private final Map<String, Integer> shares = new ConcurrentHashMap<>();
  private final List<String> failures = new ArrayList<>();
  private final int half;
  private final Runnable atHalf;
  private int failed;

  /**
   * @param tasks the number of tasks of the job
   * @param atHalf the action to run once, when half of the tasks have ended
   */
  DemoTally(int tasks, Runnable atHalf) {
    this.half = Math.max(1, tasks / 2);
    this.atHalf = atHalf;
  }

  @Override
  public void accepted(String id) {
    accepted.add(id);
  }

  @Override
  public void refused(String id, String reason, JsonNode answer) {
    fail(id, reason);
  }

  @Override
  public void lost(String id, String reason) {
    note(id, reason);
  }

  @Override
  public void ended(Reply<TaskView> answer) {
    TaskView task = answer.value();
    String id = task.id();
    if (task.status() != TaskStatus.COMPLETED) {
      fail(id, TaskText.reason(task));
    } else {
      results.put(id, TaskText.result(task));
      shares.merge(TaskText.orDash(task.peer()), 1, Integer::sum);
    }
    if (countEnded(id)) {
      atHalf.run();
    }
  }

  /** Counts an ended task, and returns whether half of the tasks have now ended. */
  private synchronized boolean countEnded(String id) {
    return ended.add(id) && ended.size() == half;
  }

  private synchronized void fail(String id, String reason) {
    failed++;
    note(id, reason);
  }

  private synchronized void note(String id, String reason) {
    if (failures.size() < MAX_FAILURES) {
      failures.add(id + ": " + reason);
    }
  }

  int completed() {
    return results.size();
  }

  synchronized int failed() {
    return failed;
  }

  /** Returns how many of the accepted tasks have not ended. */
  int lost() {
    return (int) accepted.stream().filter(id -> !ended.contains(id)).count();
  }

  /** Returns the results of the completed tasks, by task id. */
  Map<String, String> results() {
    return Map.copyOf(results);
  }

  /** Returns how many tasks each peer has completed, ordered by peer id. */
  Map<String, Integer> shares() {
    return new TreeMap<>(shares);
  }

  /** Returns the reasons for the first {@value #MAX_FAILURES} task failures. */
  synchronized List<String> failures() {
    return List.copyOf(failures);
  }
}
