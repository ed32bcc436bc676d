package dev.mesh.limits;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.limits.HandlerTrials.numberIn;
import static dev.mesh.limits.TrialPeer.claimOf;
import static dev.mesh.limits.TrialPeer.join;
import static dev.mesh.limits.TrialPeer.list;
import static dev.mesh.limits.TrialPeer.name;
import static dev.mesh.limits.TrialPeer.object;
import static dev.mesh.limits.TrialPeer.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** The trials of the history of a workflow. */
final class HistoryTrials {
  private static final int LARGE = 256 * 1024;
  private static final int SENT_AT_ONCE = 200;
  private static final String FULL = "the history is full";

  private HistoryTrials() {}

  static void stepResult(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle(
        "step",
        task -> {
          byte[] result = task.step(name("step", 0, 100), () -> new byte[numberIn(task)]);
          task.sleep(Duration.ofMillis(1)); // the next run reads the result
          return "" + result.length;
        });
    assertEquals("" + max, peer.completes(peer.enqueue(Task.of("step", max))));
    assertEquals("" + (max + 1), peer.completes(peer.enqueue(Task.of("step", max + 1))));
  }

  /** Fills histories with entries of each kind. One of them waits through the restart. */
  static void entries(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle(
        "entries",
        task -> {
          int done = entriesOfEachKind(task);
          steps(task, numberIn(task) - done);
          try {
            return new String(task.signal("go"), UTF_8);
          } catch (Cancelled e) {
            return "cleaned up";
          }
        });
    String now = peer.enqueue(Task.of("entries", max));
    String later = peer.enqueue(Task.of("entries", max));
    String cancelled = peer.enqueue(Task.of("entries", max));
    peer.fails(peer.enqueue(Task.of("entries", max + 1)), FULL);
    List.of(now, later, cancelled).forEach(id -> awaitSignalWait(peer, id));

    finish(peer, now);
    peer.afterRestart(() -> finish(peer, later));
    join(peer.tasks().cancel(cancelled));
    peer.ends("cancelled", cancelled);
    peer.ends("completed", cancelled + ":cleanup");
  }

  /** Returns the number of entries that it has added. */
  private static int entriesOfEachKind(TaskContext task) throws Exception {
    task.run(Task.of("echo", "unnamed"));
    task.start("named", Task.of("echo", "named")).get();
    task.sleep(Duration.ofMillis(1));
    Step<String> failing =
        Step.of(
            "failing",
            String.class,
            () -> {
              throw new IllegalStateException("語".repeat(2_000));
            });
    try {
      task.start(failing.retries(1).backoff(Duration.ofMillis(1), Duration.ofMillis(1))).get();
    } catch (IllegalStateException expected) {
      task.version("caught");
    }
    return 6;
  }

  private static void steps(TaskContext task, int count) throws Exception {
    task.all(list(count, i -> task.start(Step.of(name("s", i, 100), Integer.class, () -> i))));
  }

  private static void awaitSignalWait(TrialPeer peer, String id) {
    until(() -> {
      JsonNode task = peer.get("/v1/tasks/%s?wait=200ms".formatted(id));
      assertNotEquals("failed", task.get("status").asText(), task.path("error").asText());
      return task.path("why").asText().contains("signal");
    });
  }

  private static void finish(TrialPeer peer, String id) {
    join(peer.tasks().signal(id, "go", "gone".getBytes(UTF_8)));
    assertEquals("gone", peer.completes(id));
  }

  static void children(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle(
        "parent",
        task ->
            ""
                + task.all(list(numberIn(task), i -> task.start("c" + i, Task.of("echo", i))))
                    .size());

    assertEquals("" + max, peer.completes(peer.enqueue(Task.of("parent", max))));
  }

  static void results(TrialPeer peer, Row row) {
    int max = row.number(1);
    peer.handle(
        "bytes",
        task -> {
          for (int i = 0, left = numberIn(task); left > 0; i++, left -= LARGE) {
            int size = Math.min(left, LARGE) - 100;
            task.step(name("s", i, 100), () -> new byte[size]);
          }
          return new String(task.signal("go"), UTF_8);
        });
    String now = peer.enqueue(Task.of("bytes", max));
    String later = peer.enqueue(Task.of("bytes", max + LARGE)); // the last result is a large value
    List.of(now, later).forEach(id -> awaitSignalWait(peer, id));

    finish(peer, now);
    peer.afterRestart(() -> finish(peer, later));
  }

  /** Fills a history with entries whose values cannot leave it. */
  static void failures(TrialPeer peer, Row row) {
    int count = row.number(1) / LARGE;
    String id = peer.enqueue(Task.of("failures"));
    JsonNode run = peer.claim(claimOf("failures"));
    for (int i = 0; i <= count; i++) {
      ObjectNode failure = object("name", "failed:s" + i, "value", "x".repeat(LARGE - 100));
      peer.report(run, "steps", "steps", List.of(failure)).expect(i < count ? 200 : 409);
    }

    peer.fails(id, FULL);
  }

  static void shownSteps(TrialPeer peer, Row row) {
    int max = row.number(0);
    for (int count : List.of(max, max + 1)) {
      String id = peer.enqueue(Task.of("shown"));
      List<ObjectNode> steps = list(count, i -> object("name", "s" + i, "value", "語語語語"));
      peer.report(peer.claim(claimOf("shown")), "result", "result", "", "steps", steps).expect(200);
      JsonNode shown = peer.ends("completed", id).get("steps");

      assertEquals("s" + (count - 1), shown.get(shown.size() - 1).get("name").asText());
      if (count == max) {
        assertEquals(max, shown.size());
      } else {
        assertTrue(shown.size() <= max);
        assertEquals("omitted:", shown.get(0).get("name").asText());
        assertEquals(count, shown.get(0).get("preview").asInt() + shown.size() - 1);
      }
    }
  }

  /** Half of the results are those of predecessors. The last one is a large value. */
  static void resultsOfOthers(TrialPeer peer, Row row) {
    int half = row.number(0) / LARGE / 2;
    Task large = Task.of("echo").payload(new byte[LARGE - 100]);
    List<String> before = peer.enqueue(half, i -> large.id("other" + i));
    peer.handle(
        "collector",
        task -> {
          int bytes = 0;
          for (String id : before) {
            bytes += task.resultOf(id).get().length;
          }
          for (int i = 0; i < half; i++) {
            bytes += task.run(large).length;
          }
          return "" + (bytes + task.run(large).length);
        });
    String result =
        peer.completes(peer.enqueue(Task.of("collector").after(before.toArray(String[]::new))));

    assertEquals("" + (2 * half + 1) * (LARGE - 100), result);
  }

  /** Queues signals with different long names, and takes them all after a fresh start. */
  static void signals(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle(
        "signals",
        task -> numberIn(task) == 0 ? task.<String>continueAsNew(max) : take(task, numberIn(task)));
    join(peer.tasks().pause("signals"));
    String id = peer.enqueue(Task.of("signals", 0));
    queueSignals(peer, id, max);

    peer.send("POST", "/v1/tasks/%s/signals/more?id=1".formatted(id)).expect(400);
    peer.afterRestart(() -> {
      join(peer.tasks().resume("signals"));
      assertEquals("" + max, peer.completes(id));
    });
  }

  /** Fails a fresh start by one byte, and retries the task with a payload that fits. */
  static void continuation(TrialPeer peer, Row row) {
    int count = (row.number(0) - LARGE) / EntryNames.signal(name("s", 0, 100), 1).length();
    List<String> taken = list(count, i -> EntryNames.signal(name("s", i, 100), 1));
    int room = row.number(0) - new Continuation(Bytes.EMPTY, taken).toBytes().length();
    AtomicInteger payloadBytes = new AtomicInteger(room + 1);
    peer.handle(
        "continued",
        task -> {
          if (task.payload().length > 0) {
            return "" + task.payload().length;
          }
          take(task, count);
          return task.continueAsNew(new byte[payloadBytes.getAndDecrement()]);
        });
    join(peer.tasks().pause("continued"));
    String id = peer.enqueue(Task.of("continued"));
    queueSignals(peer, id, count);
    join(peer.tasks().resume("continued"));

    assertHas(
        "has %d bytes".formatted(row.number(0) + 1),
        join(peer.tasks().await(id, TrialPeer.PATIENCE)).error());
    join(peer.tasks().retry(id));
    assertEquals("" + room, peer.completes(id));
  }

  private static void queueSignals(TrialPeer peer, String id, int count) {
    List<CompletionStage<?>> sent = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      sent.add(peer.tasks().postSignal(id, name("s", i, 100), name("id", i, 100), new byte[1]));
      join(sent.get(Math.max(0, i - SENT_AT_ONCE)));
    }
    sent.forEach(TrialPeer::join);
  }

  /** Takes so many numbered signals, and returns the number of their bytes. */
  private static String take(TaskContext task, int count) {
    return "" + IntStream.range(0, count).map(i -> task.signal(name("s", i, 100)).length).sum();
  }

  static void signalBytes(TrialPeer peer, Row row) {
    int count = row.number(1) / LARGE + 1; // the last signal is a large value
    int size = LARGE - "signal:".length() - 100;
    peer.handle("signal-bytes", task -> take(task, count));
    join(peer.tasks().pause("signal-bytes"));
    String id = peer.enqueue(Task.of("signal-bytes"));
    for (int i = 0; i < count; i++) {
      join(peer.tasks().signal(id, name("s", i, 100), new byte[size]));
    }

    join(peer.tasks().resume("signal-bytes"));
    assertEquals("" + count * size, peer.completes(id));
  }
}
