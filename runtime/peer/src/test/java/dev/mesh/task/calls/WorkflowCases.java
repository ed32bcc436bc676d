package dev.mesh.task.calls;

import static dev.mesh.testing.Patience.scaledSeconds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.data.RetentionRule;
import dev.mesh.task.data.StreamItem;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.ledger.TaskViews;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Large values, replies, streams, tags and repairs, which {@link SeveralLedgersTest} tries across
 * its peers.
 */
abstract class WorkflowCases {
  private static final int PIECE = 256 * 1024;
  private static final Duration WAIT = scaledSeconds(30);

  abstract Mesh mesh(int peer);

  private Tasks at(int peer) {
    return mesh(peer).tasks();
  }

  private static <T> T get(CompletionStage<T> call) throws InterruptedException {
    return Stages.await(call);
  }

  private static byte[] random(int bytes) {
    byte[] value = new byte[bytes];
    new Random(bytes).nextBytes(value);
    return value;
  }

  private byte[] resultOf(String id) throws InterruptedException {
    return TaskViews.result(get(at(2).await(id, WAIT))).value().toArray();
  }

  @Test
  void valuesOfAnySizeAndLookalikesOfReferencesComeBackUnchanged() throws Exception {
    at(1)
        .handle(
            "relay",
            task -> {
              byte[] step = task.step("copy", task::payload);
              assertArrayEquals(step, task.signal("same"));
              return CompletableFuture.completedStage(task.run(Task.of("echo").payload(step)));
            });
    byte[] lookalike = LargeValue.of(Bytes.utf8("absent")).reference().toArray();
    for (byte[] value : List.of(lookalike, random(PIECE), random(PIECE + 1), random(5 * PIECE))) {
      Task task = Task.of("relay").payload(value);
      get(at(0).enqueue(task));
      assertArrayEquals(
          value, get(at(2).describe(task.id(), Duration.ZERO)).payload().orElseThrow().toArray());
      get(at(2).signal(task.id(), "same", value));
      assertArrayEquals(value, resultOf(task.id()));
      assertArrayEquals(value, get(at(0).enqueue(task)).view().result().orElseThrow().toArray());
    }
  }

  @Test
  void aLongQueueOfSignalsComesBeforeALaterStep() throws Exception {
    List<String> effects = new CopyOnWriteArrayList<>();
    at(1)
        .handle(
            "account",
            task -> {
              if (task.payload().length == 0) {
                task.signal("next-month");
                return task.continueAsNew("closing");
              }
              Pending<?> close = task.start(Step.of("close", () -> effects.add("closed")));
              close.get();
              int items = 0;
              while (!task.first("next-" + items, List.of(task.nextSignal("item"), close))
                  .equals(close)) {
                items++;
              }
              String bill = "billed " + items;
              task.step("bill", () -> effects.add(bill));
              return CompletableFuture.completedStage(new byte[0]);
            });
    runWithItems(Task.of("account"));
    assertEquals(List.of("closed", "billed 80"), effects);
  }

  @Test
  void aStepWorksOnceWhileItsHandlerDrainsALongQueue() throws Exception {
    AtomicInteger audits = new AtomicInteger();
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    CompletableFuture<Boolean> drained = new CompletableFuture<>();
    at(1)
        .handle(
            "audited",
            task -> {
              if (task.payload().length == 0) {
                task.signal("next-month");
                return task.continueAsNew("opening");
              } else if (new String(task.payload(), UTF_8).contains("opening")) {
                task.all(
                    List.of(
                        task.start(Step.of("a", () -> {})), task.start(Step.of("b", () -> {}))));
                return task.continueAsNew("closing");
              }
              Pending<?> audit =
                  task.start(
                      Step.of(
                          "audit",
                          () -> {
                            audits.incrementAndGet();
                            begun.complete(true);
                            drained.get();
                          }));
              task.step(
                  "close",
                  () -> {
                    begun.get();
                  });
              for (int item = 0; item < 80; item++) {
                task.signal("item");
              }
              drained.complete(true);
              audit.get();
              return CompletableFuture.completedStage(new byte[0]);
            });
    runWithItems(Task.of("audited"));
    assertEquals(1, audits.get());
  }

  private void runWithItems(Task task) throws Exception {
    get(at(0).enqueue(task));
    for (int item = 0; item < 80; item++) {
      get(at(2).queueSignal(task.id(), "item", "i" + item, new byte[0]));
    }
    get(at(2).signal(task.id(), "next-month", new byte[0]));
    resultOf(task.id());
  }

  @Test
  void keysKeepTheirOrderAroundUploads() throws Exception {
    List<String> starts = new CopyOnWriteArrayList<>();
    at(1)
        .handle(
            "ordered",
            task -> {
              starts.add(task.id());
              return CompletableFuture.completedStage(new byte[0]);
            });
    Random sizes = new Random(7);
    List<Task> all =
        IntStream.range(0, 24)
            .mapToObj(i -> Task.of("ordered").key("line").payload(random(sizes.nextInt(2 * PIECE))))
            .toList();
    all.subList(0, 12).forEach(at(0)::enqueue);
    get(at(0).enqueueAll(all.subList(12, 24)));
    resultOf(all.get(23).id());
    assertEquals(all.stream().map(Task::id).toList(), starts);
  }

  @Test
  void claimsAndVerifiedTasksHaveWholeValues() throws Exception {
    byte[] value = random(3 * PIECE + 1);
    get(at(0).enqueue(Task.of("echo").id("agreed").payload(value).tag("a", "b").agree(3, 2)));
    get(at(0).enqueue(Task.of("by-hand").id("by-hand").payload(value)));
    TaskClaims claims = at(1).claims();
    TaskClaims.Claimed task =
        get(claims.claim(
                new TaskClaims.Claim(
                    "w",
                    Set.of("by-hand"),
                    Set.of(),
                    Optional.empty(),
                    1,
                    WAIT,
                    WAIT,
                    Optional.empty())))
            .get(0);
    TaskView done = get(claims.complete(task.id(), task.token(), task.payload().toArray()));
    assertArrayEquals(value, done.result().orElseThrow().toArray());
    assertArrayEquals(value, resultOf("by-hand"));
    assertArrayEquals(value, resultOf("agreed"));
  }

  @Test
  void aSignalStartsAWorkflowThatRepliesOnceForEachRequest() throws Exception {
    at(1)
        .handle(
            "desk",
            task -> {
              Pending<byte[]> question = task.nextSignal("ask");
              task.reply(
                  question,
                  "%d %d".formatted(task.payload().length, question.get().length).getBytes(UTF_8));
              return CompletableFuture.completedStage(task.signal("close"));
            });
    for (int size : List.of(PIECE, PIECE + 1)) {
      byte[] value = random(size);
      Task task = Task.of("desk").payload(value);
      for (int peer = 0; peer < 3; peer++) {
        assertEquals(peer > 0, get(at(peer).signalOrStart(task, "ask", "r1", value)).existing());
      }
      assertEquals(
          Optional.empty(), get(at(0).request(task.id(), "ask", "r2", value, Duration.ZERO)));
      assertThrows(
          TasksException.NoReply.class,
          () -> get(at(0).request(task.id(), "close", "r3", value, WAIT)));
      assertEquals(
          size + " " + size,
          get(at(2).request(task.id(), "ask", "r1", value, Duration.ofSeconds(Long.MAX_VALUE)))
              .orElseThrow()
              .asUtf8());
      assertThrows(
          InvalidTaskException.class,
          () -> get(at(0).signalOrStart(task.after("x"), "ask", "r1", value)));
    }
  }

  @Test
  void tagsFindTasksOfAllLedgersAndOfSchedules() throws Exception {
    at(1)
        .handle(
            "tagged",
            task -> {
              task.tag("seen", "yes");
              task.publish(7);
              return CompletableFuture.completedStage(new byte[0]);
            });
    Task task = Task.of("tagged").tag("customer", "Ädä = 1");
    get(Stages.each(List.of(1, 2, 3, 4, 5), i -> at(0).submit(task.id("tagged-" + i))));
    get(at(0).submit(task.id("other").tag("customer", "Bob")));
    get(mesh(0).schedules().put(Schedule.of("tagged", "@yearly", task)));
    resultOf(get(mesh(0).schedules().runNow("tagged")));

    TaskSearch search =
        TaskSearch.all().tag("customer", "Ädä = 1").tag("seen", "yes").withState().limit(4);
    List<TaskDetails> rest =
        get(at(2).search(search.after(get(at(0).search(search)).next().orElseThrow()))).tasks();
    assertEquals(2, rest.size());
    assertEquals(search.tags(), rest.get(1).tags());
    assertEquals("7", rest.get(1).view().state().orElseThrow().asUtf8());
  }

  @Test
  void anOperatorReadsRerunsAndDeletesATypedTask() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    Kind<String, Integer> kind = Kind.of("priced", String.class, Integer.class);
    mesh(1)
        .workflows()
        .handle(
            kind,
            (name, steps) -> {
              steps.step("list", () -> random(2 * PIECE));
              return steps.step(
                  "price",
                  Integer.class,
                  () -> {
                    steps.emit("run " + runs.incrementAndGet());
                    return runs.get();
                  });
            });
    assertEquals(1, mesh(0).workflows().start(kind.task("a").id("priced")).result());
    TaskHistory first = get(at(0).history("priced", 0));
    assertArrayEquals(
        random(2 * PIECE), first.entries().get(first.entries().size() - 1).value().toArray());
    assertTrue(
        get(at(0).history("priced", first.next().orElseThrow())).entries().stream()
            .anyMatch(it -> it.name().equals("price")));

    TaskRepair again = TaskRepair.rerunFrom("price").reason("too high");
    assertEquals(
        Code.CONFLICT,
        assertThrows(TasksException.class, () -> get(at(0).repair("priced", again.check("2"))))
            .code());
    assertEquals(
        List.of("price"),
        get(at(0).repair("priced", again.check(get(at(2).planRepair("priced", again)).check())))
            .again());
    assertEquals("2", new String(resultOf("priced"), UTF_8));
    assertTrue(
        get(at(0).get("priced")).history().stream()
            .anyMatch(it -> it.attempt() == 0 && it.note().endsWith("too high")));
    assertEquals(
        "run 2",
        get(at(2).stream("priced", 0, WAIT)).events().stream()
            .map(StreamItem::text)
            .collect(Collectors.joining()));

    assertTrue(
        get(at(0).setRetention("priced", Optional.of(WAIT)))
            .contains(new RetentionRule("priced", WAIT, RetentionRule.Source.OPERATOR)));
    assertTrue(
        get(at(2).setRetention("priced", Optional.empty()))
            .contains(new RetentionRule("priced", Duration.ofDays(1), RetentionRule.Source.TYPED)));
    get(at(0).repair("priced", TaskRepair.delete()));

    assertEquals(3, mesh(0).workflows().start(kind.task("b").id("priced")).result());
  }
}
