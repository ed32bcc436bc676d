package dev.mesh.cli.task;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.cli.CommandTest;
import org.junit.jupiter.api.Test;

class TaskGroupCommandTest extends CommandTest {
  @Test
  void countsAwaitsAndCancelsTheTasksOfAGroup() {
    mesh("submit", "--kind", "echo", "--group", "g");
    printed();
    assertEquals(0, mesh("group", "g", "--wait", "1s"));
    assertEquals("1 completed\n", printed());
    mesh("submit", "--kind", "nobody-runs-this", "--group", "g");
    printed();
    assertEquals(4, mesh("group", "g", "--wait", "1ms"));
    assertEquals("1 open, 1 completed\n", printed());
    assertEquals(0, mesh("group", "g", "--cancel"));
    assertEquals("1 completed, 1 cancelled\n", printed());
    assertEquals(5, mesh("group", "g"));
  }
}
