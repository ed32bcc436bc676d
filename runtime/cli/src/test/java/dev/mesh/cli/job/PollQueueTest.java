package dev.mesh.cli.job;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PollQueueTest {
  private static final int TASKS = 200;

  private final PollQueue queue = new PollQueue(0);

  @BeforeEach
  void fill() {
    for (int i = 1; i <= TASKS; i++) {
      queue.add("t" + i);
    }
  }

  @Test
  void followsTheTasksThatStart() {
    List<PollQueue.Entry> first = queue.take(TASKS, 0);
    assertEquals(PollQueue.AHEAD, first.size());
    assertEquals(List.of(), queue.take(TASKS, 0));
    queue.putBack(first.get(0));
    queue.hasStarted(first.get(1));
    assertEquals(
        List.of("t1", "t51", "t52"), queue.take(TASKS, 0).stream().map(it -> it.id()).toList());
  }

  @Test
  void pollsAllTasksNowAndThen() {
    List<PollQueue.Entry> all = queue.take(TASKS, PollQueue.SWEEP.toNanos());
    assertEquals(TASKS, all.size());
    all.forEach(queue::putBack);
    assertEquals(PollQueue.AHEAD, queue.take(TASKS, PollQueue.SWEEP.toNanos()).size());
  }
}
