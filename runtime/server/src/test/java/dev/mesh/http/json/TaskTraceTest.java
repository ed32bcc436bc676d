package dev.mesh.http.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.wire.WireException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TaskTraceTest {
  private static final String PARENT = "00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01";

  @Test
  void aTaskKeepsItsOwnTrace() {
    Task task = parse("'traceparent':'" + PARENT + "','tracestate':'own=1'");
    assertEquals(Optional.of("own=1"), traced(task, PARENT, "header=2"));
  }

  @Test
  void takesWhatIsValidFromTheHeaders() {
    Task task = Task.of("echo");
    assertEquals(Optional.of("a=1, t@b=x y,"), traced(task, PARENT, "a=1, t@b=x y,"));
    assertEquals(Optional.empty(), traced(task, PARENT, "a=1,no value"));
    assertEquals(Optional.empty(), traced(task, "malformed", "a=1"));
    String member = ",k=" + "v".repeat(250);
    assertEquals(
        Optional.of("a=1" + member.repeat(8)), traced(task, PARENT, "a=1" + member.repeat(9)));
  }

  @Test
  void readsALaterVersionAndIgnoresZeros() {
    Task task = Task.of("echo");
    String later = PARENT.replaceFirst("00", "01");
    for (String valid : List.of(later, later + "-more")) {
      assertEquals(Optional.of("a=1"), traced(task, valid, "a=1"));
    }
    for (String invalid :
        List.of(
            PARENT.replace('a', '0'),
            PARENT.replace('b', '0'),
            PARENT + "-more",
            later + "x",
            PARENT.replaceFirst("00", "ff"))) {
      assertEquals(Optional.empty(), traced(task, invalid, "a=1"), invalid);
    }
  }

  @Test
  void refusesAWrongField() {
    assertThrows(WireException.class, () -> parse("'tracestate':'a=1'"));
    assertThrows(
        InvalidTaskException.class,
        () -> parse("'traceparent':'" + PARENT + "','tracestate':'a=1\\r\\nHost: b'"));
  }

  private static Task parse(String fields) {
    return Submission.parse(
            ("{'kind':'echo'," + fields + "}").replace('\'', '"').getBytes(UTF_8), Instant.EPOCH)
        .task();
  }

  private static Optional<String> traced(Task task, String parent, String state) {
    return new Submission(task, false, Optional.empty())
        .traced(parent, state)
        .task()
        .relations()
        .tracestate();
  }
}
