package dev.mesh.limits;

import static dev.mesh.limits.TrialPeer.claimOf;
import static dev.mesh.limits.TrialPeer.join;
import static dev.mesh.limits.TrialPeer.list;
import static dev.mesh.limits.TrialPeer.name;
import static dev.mesh.limits.TrialPeer.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** The trials of what a handler may do in one run. */
final class HandlerTrials {
  private HandlerTrials() {}

  /** Returns the payload of a task that was made from a number. */
  static int numberIn(TaskContext task) {
    return Integer.parseInt(new String(task.payload(), UTF_8));
  }

  /** Work that stays inside until it is let out, and notes how much was inside at once. */
  private static final class Room {
    final CountDownLatch door = new CountDownLatch(1);
    final AtomicInteger inside = new AtomicInteger();
    final AtomicInteger most = new AtomicInteger();

    String stay() throws InterruptedException {
      most.accumulateAndGet(inside.incrementAndGet(), Math::max);
      door.await();
      inside.decrementAndGet();
      return "";
    }
  }

  static void slots(TrialPeer peer, Row row) {
    int slots = Runtime.getRuntime().availableProcessors();
    Room room = new Room();
    peer.handle("slot", task -> room.stay());
    List<String> ids = peer.enqueue(slots + 1, i -> Task.of("slot"));
    until(() -> room.inside.get() >= slots);
    peer.get("/v1/tasks/%s?wait=100ms".formatted(ids.get(slots))); // a chance for one more
    room.door.countDown();

    ids.forEach(peer::completes);
    assertEquals(slots, room.most.get());
  }

  static void parallelSteps(TrialPeer peer, Row row) {
    int max = row.number(0);
    Room room = new Room();
    peer.handle(
        "parallel",
        task ->
            ""
                + task.all(
                        list(max + 1, i -> task.start(Step.of("s" + i, String.class, room::stay))))
                    .size());
    String id = peer.enqueue(Task.of("parallel"));
    until(() -> room.inside.get() >= max);
    peer.get("/v1/tasks/%s?wait=100ms".formatted(id)); // a chance for one more
    room.door.countDown();

    assertEquals("" + (max + 1), peer.completes(id));
    assertEquals(max, room.most.get());
  }

  static void state(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle(
        "state",
        task -> {
          task.publish("s".repeat(numberIn(task) - "\"\"".length()));
          task.step("after", () -> {});
          return "";
        });
    JsonNode ended = peer.ends("completed", peer.enqueue(Task.of("state", max)));

    assertEquals(max, ended.get("state").toString().length());
    peer.fails(peer.enqueue(Task.of("state", max + 1)), "the published state has " + (max + 1));
  }

  static void first(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle(
        "first",
        task -> {
          List<Pending<byte[]>> all = list(numberIn(task), i -> task.nextSignal(name("s", i, 100)));
          return "" + all.indexOf(task.first("any", all));
        });
    peer.fails(peer.enqueue(Task.of("first", max + 1)), "the first of " + (max + 1));
    String id = peer.enqueue(Task.of("first", max));
    until(() -> peer.get("/v1/tasks/" + id).path("why").asText().contains("signal"));

    peer.afterRestart(() -> {
      join(peer.tasks().signal(id, name("s", max - 1, 100), new byte[0]));
      assertEquals("" + (max - 1), peer.completes(id));
    });
  }

  static void stepRetries(TrialPeer peer, Row row) {
    int max = row.number(1);
    AtomicInteger runs = new AtomicInteger();
    Step<Integer> step =
        Step.of(
                name("stubborn", 0, 100),
                Integer.class,
                () -> {
                  if (runs.incrementAndGet() <= max) {
                    throw new IllegalStateException("語".repeat(2_000));
                  }
                  return runs.get();
                })
            .backoff(Duration.ofMillis(1), Duration.ofMillis(1));
    peer.handle("stubborn", task -> "" + task.start(step.retries(numberIn(task))).get());

    assertEquals("" + (max + 1), peer.completes(peer.enqueue(Task.of("stubborn", max))));
    peer.fails(peer.enqueue(Task.of("stubborn", max + 1)), "" + (max + 1));
  }

  /** Tries texts of one to four bytes a character. A cut never leaves half a character. */
  static void texts(TrialPeer peer, Row row) {
    int maxNote = row.number(0);
    int maxError = row.number(1);
    for (String letter : List.of("e", "語", "😀")) {
      for (int excess = 0; excess < 2; excess++) {
        String id = peer.enqueue(Task.of("texts"));
        JsonNode run = peer.claim(claimOf("texts"));
        String note = "n".repeat(excess) + letter.repeat(maxNote / letter.length());
        peer.report(run, "progress", "progress", note).expect(200);
        assertEquals(start(note, maxNote), peer.get("/v1/tasks/" + id).get("progress").asText());

        String error = "e".repeat(excess) + letter.repeat(maxError / letter.length());
        peer.report(run, "result", "error", error).expect(200);
        assertEquals(
            start(error, maxError) + "...".repeat(excess),
            peer.ends("failed", id).get("error").asText());
      }
    }
  }

  private static String start(String text, int length) {
    return text.substring(0, length - (Character.isHighSurrogate(text.charAt(length - 1)) ? 1 : 0));
  }

  static void outputAndStack(TrialPeer peer, Row row) {
    String shown = "<" + "語".repeat(row.number(0) - 2) + ">";
    Room room = new Room();
    peer.handle(
        "deep",
        task -> {
          task.print("hidden" + shown);
          return descend(row.number(1), room);
        });
    String id = peer.enqueue(Task.of("deep"));
    try {
      until(() -> room.inside.get() == 1);
      until(() -> peer.get("/v1/tasks/" + id).get("status").asText().equals("running"));
      JsonNode handler = peer.get("/v1/tasks/%s/handler".formatted(id));
      assertEquals(shown, handler.get("output").asText());
      assertEquals(row.number(1), handler.get("stack").size());
    } finally {
      room.door.countDown();
    }
    peer.completes(id);
  }

  private static String descend(int frames, Room room) throws InterruptedException {
    return frames == 0 ? room.stay() : descend(frames - 1, room);
  }
}
