package dev.mesh.cli.job;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.Reply;
import dev.mesh.task.TaskView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The tasks of a job between their submission and their report. Tells the listener what becomes of
 * them. Thread-safe; never calls the listener while it holds its own lock.
 */
final class OpenTasks {
  private final Job.Listener listener;
  private final Optional<ReportOrder> order;
  private final int limit;

  /** The ids of the tasks that have not ended, once for each submission, oldest first. */
  private final List<String> unfinished = new ArrayList<>();

  /** Also counts the ended tasks whose report waits for an earlier task. */
  private int unreported;

  /**
   * @param limit the most tasks that may be unfinished
   */
  OpenTasks(Job.Listener listener, Job.Order order, int limit) {
    this.listener = listener;
    this.order =
        order == Job.Order.AS_SUBMITTED ? Optional.of(new ReportOrder()) : Optional.empty();
    this.limit = limit;
  }

  /** Returns how many more tasks may begin. */
  synchronized int room() {
    return Math.min(limit - unfinished.size(), Job.MAX_OPEN - unreported);
  }

  synchronized boolean isEmpty() {
    return unreported == 0;
  }

  synchronized List<String> unfinished() {
    return List.copyOf(unfinished);
  }

  /** Waits for one change, unless the condition holds. Returns whether the condition holds. */
  @SuppressWarnings("WaitNotInLoop") // the caller asks again
  synchronized boolean await(BooleanSupplier condition, long millis) throws InterruptedException {
    if (!condition.getAsBoolean()) {
      wait(millis);
    }
    return condition.getAsBoolean();
  }

  /** Lets {@link #await} check its condition now. */
  synchronized void wake() {
    notifyAll();
  }

  void begin(String id) {
    order.ifPresent(it -> it.add(id));
    synchronized (this) {
      unfinished.add(id);
      unreported++;
    }
  }

  void accepted(String id) {
    listener.accepted(id);
  }

  void isStillOpen(TaskView task) {
    listener.open(task);
  }

  void ended(Reply<TaskView> task) {
    listener.arrived(task.value());
    end(task.value().id(), () -> listener.ended(task));
  }

  void refused(String id, String reason, JsonNode answer) {
    end(id, () -> listener.refused(id, reason, answer));
  }

  void lost(String id, String reason) {
    end(id, () -> listener.lost(id, reason));
  }

  /** Frees the task's place only after a report that is due, because that may halt the job. */
  private void end(String id, Runnable report) {
    Runnable counted =
        () -> {
          report.run();
          reported();
        };
    order.ifPresentOrElse(it -> it.run(id, counted), counted);
    synchronized (this) {
      unfinished.remove(id);
      notifyAll();
    }
  }

  private synchronized void reported() {
    unreported--;
    notifyAll();
  }
}
