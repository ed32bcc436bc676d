package dev.mesh.cli.job;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Pause;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Collects tasks on one thread, while another thread submits the batch before. A batch has the
 * tasks that have arrived so far: a slow input gives small batches at once, and a quick input gives
 * full ones.
 */
final class Batches {
  private static final int MAX_TASKS = 200;
  private static final int MAX_CHARS = 256 * 1024;

  private final List<ObjectNode> batch = new ArrayList<>();
  private int chars;
  private boolean hasInputEnded;

  /** Reads all tasks. Waits while the batch is full. */
  void fill(Iterator<ObjectNode> tasks) {
    try {
      while (tasks.hasNext()) {
        ObjectNode task = tasks.next();
        add(task, task.toString().length());
      }
    } catch (InterruptedException e) {
      throw Pause.interrupted();
    } finally {
      endInput();
    }
  }

  private synchronized void add(ObjectNode task, int length) throws InterruptedException {
    batch.add(task);
    chars += length;
    notifyAll();
    while (batch.size() >= MAX_TASKS || chars >= MAX_CHARS) {
      wait();
    }
  }

  private synchronized void endInput() {
    hasInputEnded = true;
    notifyAll();
  }

  /** Returns whether more tasks may come. */
  synchronized boolean hasMore() {
    return !hasInputEnded || !batch.isEmpty();
  }

  /** Returns the next batch, which is empty if no task has arrived in time. */
  @SuppressWarnings("WaitNotInLoop") // the caller asks again
  synchronized List<ObjectNode> take(long timeoutMillis) {
    try {
      if (batch.isEmpty() && !hasInputEnded) {
        wait(timeoutMillis);
      }
    } catch (InterruptedException e) {
      throw Pause.interrupted();
    }
    List<ObjectNode> taken = List.copyOf(batch);
    batch.clear();
    chars = 0;
    notifyAll();
    return taken;
  }
}
