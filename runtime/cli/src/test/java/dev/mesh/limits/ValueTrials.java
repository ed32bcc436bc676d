package dev.mesh.limits;

import static dev.mesh.limits.HandlerTrials.numberIn;
import static dev.mesh.limits.TrialPeer.PATIENCE;
import static dev.mesh.limits.TrialPeer.join;
import static dev.mesh.limits.TrialPeer.list;
import static dev.mesh.limits.TrialPeer.name;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.Task;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.data.RetentionRule;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Pending;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** The trials of large values, streams, replies, tags, retentions and repairs. */
final class ValueTrials {
  private ValueTrials() {}

  static void refused(Code code, Supplier<CompletionStage<?>> call) {
    assertEquals(code, assertThrows(TasksException.class, () -> Stages.await(call.get())).code());
  }

  static void largestValues(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle(
        "large",
        task -> "x".repeat(task.step("s", task::payload).length + task.signal("go").length - max));
    String id = peer.enqueue(Task.of("large").payload(new byte[max]));
    peer.afterRestart(() -> {
      join(peer.tasks().signal(id, "go", new byte[max]));
      assertEquals(max, join(peer.tasks().await(id, PATIENCE)).result().orElseThrow().length());
    });
  }

  static void tooLargeValues(TrialPeer peer, Row row) {
    byte[] value = new byte[row.number(0) + 1];
    refused(Code.TOO_LARGE, () -> peer.tasks().enqueue(Task.of("echo").payload(Bytes.wrap(value))));
    refused(Code.TOO_LARGE, () -> peer.tasks().signal("any", "go", value));
    refused(Code.TOO_LARGE, () -> peer.tasks().claims().complete("any", 1, value));
    peer.tasks()
        .handle(
            "too-large",
            task ->
                CompletableFuture.completedStage(
                    numberIn(task) == 0 ? value : task.step("s", () -> value)));
    peer.enqueue(2, i -> Task.of("too-large", i))
        .forEach(id -> peer.fails(id, "result has " + value.length));
  }

  static void largeHistory(TrialPeer peer, Row row) {
    int count = row.number(0) / LargeValue.MAX_BYTES;
    peer.handle(
        "large-history",
        task -> {
          for (int i = 0; i < numberIn(task); i++) {
            task.step("s" + i, () -> new byte[LargeValue.MAX_BYTES]);
          }
          return "";
        });
    assertEquals(
        List.of(TaskStatus.COMPLETED, TaskStatus.FAILED),
        list(
            2,
            i ->
                join(peer.tasks()
                        .await(peer.enqueue(Task.of("large-history", count + i)), PATIENCE))
                    .status()));
  }

  static void stream(TrialPeer peer, Row row) {
    int chunk = row.number(0);
    int kept = row.number(1) / chunk;
    peer.handle(
        "chunks",
        task -> {
          // The oldest chunk stays until the others fill the stream by themselves.
          int count = numberIn(task) == chunk ? kept + 1 : kept;
          for (int i = 0; i < count; i++) {
            task.emit(new byte[numberIn(task)]);
          }
          return "";
        });
    peer.fails(peer.enqueue(Task.of("chunks", chunk + 1)), "" + (chunk + 1));
    for (int size : List.of(chunk - row.number(2), chunk)) {
      String id = peer.enqueue(Task.of("chunks", size));
      peer.completes(id);
      peer.afterRestart(() ->
          assertEquals(size == chunk, join(peer.tasks().stream(id, 0, Duration.ZERO)).hasGap()));
    }
  }

  static void replies(TrialPeer peer, Row row) {
    int max = row.number(0);
    peer.handle(
        "replies",
        task -> {
          while (true) {
            Pending<byte[]> request = task.nextSignal("ask");
            task.reply(request, new byte[max + request.get().length]);
          }
        });
    String id = peer.enqueue(Task.of("replies"));
    IntFunction<CompletionStage<Optional<Bytes>>> ask =
        i -> peer.tasks().request(id, "ask", "r" + i, new byte[0], PATIENCE);
    for (int i = 0; i <= row.number(1) / max; i++) {
      assertEquals(max, join(ask.apply(i)).orElseThrow().length());
    }
    peer.afterRestart(() -> {
      refused(Code.GONE, () -> ask.apply(0));
      assertTrue(join(ask.apply(2)).isPresent());
      refused(
          Code.NOT_COMPLETED, () -> peer.tasks().request(id, "ask", "more", new byte[1], PATIENCE));
    });
  }

  static void tags(TrialPeer peer, Row row) {
    String value = "語".repeat(row.number(2));
    Map<String, String> tags = new HashMap<>();
    list(row.number(0), i -> name("t", i, row.number(1))).forEach(it -> tags.put(it, value));
    Task task = Task.of("tags").metadata(TaskMetadata.NONE.withTags(tags));
    refused(Code.INVALID, () -> peer.tasks().enqueue(task.tag("more", "x")));
    refused(Code.INVALID, () -> peer.tasks().enqueue(Task.of("tags").tag("t", value + "x")));
    refused(
        Code.INVALID,
        () -> peer.tasks().enqueue(Task.of("tags").tag(name("t", 0, row.number(1) + 1), "x")));
    peer.handle(
        "tags",
        run -> {
          run.tag("more", "x");
          return "";
        });
    peer.fails(peer.enqueue(task), "tags");
    TaskSearch search = TaskSearch.all().tag(name("t", 0, row.number(1)), value);
    peer.afterRestart(
        () -> assertEquals(tags, join(peer.tasks().search(search)).tasks().get(0).tags()));
  }

  static void headers(TrialPeer peer, Row row) {
    Map<String, String> headers = new HashMap<>();
    int length = row.number(2) / row.number(0) - row.number(1);
    list(row.number(0), i -> name("h", i, row.number(1)))
        .forEach(it -> headers.put(it, "x".repeat(length)));
    Task task = Task.of("headers").metadata(TaskMetadata.NONE.withHeaders(headers));
    String first = name("h", 0, row.number(1));
    refused(Code.INVALID, () -> peer.tasks().enqueue(task.header(first, "").header("more", "")));
    refused(Code.INVALID, () -> peer.tasks().enqueue(task.header(first, "x".repeat(length + 1))));
    refused(Code.INVALID, () -> peer.tasks().enqueue(Task.of("headers").header(first + "h", "")));
    join(peer.tasks().enqueue(task));
    peer.afterRestart(() ->
        assertEquals(
            headers, join(peer.tasks().describe(task.id(), Duration.ZERO)).metadata().headers()));
  }

  private static CompletionStage<List<RetentionRule>> keep(
      TrialPeer peer, String kind, long millis) {
    return peer.tasks().setRetention(kind, Optional.of(Duration.ofMillis(millis)));
  }

  static void retention(TrialPeer peer, Row row) {
    refused(Code.INVALID, () -> keep(peer, "kept", row.millis(0) - 1));
    refused(Code.INVALID, () -> keep(peer, "kept", row.millis(1) + 1));
    join(keep(peer, "brief", row.millis(0)));
    List<RetentionRule> rules = join(keep(peer, "kept", row.millis(1)));
    peer.afterRestart(
        () -> assertTrue(rules.size() >= 2 && join(peer.tasks().retentions()).containsAll(rules)));
  }

  static void kindsWithRetention(TrialPeer peer, Row row) {
    for (int i = join(peer.tasks().retentions()).size(); i < row.number(2); i++) {
      join(keep(peer, name("kept", i, 100), row.millis(1)));
    }
    refused(Code.INVALID, () -> keep(peer, "one-more", row.millis(1)));
  }

  static void repair(TrialPeer peer, Row row) {
    String id = peer.enqueue(Task.of("repaired"));
    peer.report(
        peer.claim(TrialPeer.claimOf("repaired")),
        "steps",
        "steps",
        list(row.number(1) + 1, i -> TrialPeer.object("name", "s" + i, "value", 1)));
    String reason = "語".repeat(row.number(0));
    refused(
        Code.INVALID, () -> peer.tasks().repair(id, TaskRepair.rerunFrom("").reason(reason + "x")));
    assertEquals(
        1, join(peer.tasks().repair(id, TaskRepair.rerunFrom("").reason(reason))).unlisted());
    peer.afterRestart(() ->
        assertTrue(
            join(peer.tasks().get(id)).history().stream()
                .anyMatch(it -> it.note().endsWith(reason))));
  }
}
