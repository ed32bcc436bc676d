package dev.mesh.pekko;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.events.PeerMode;
import dev.mesh.task.Interceptor;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TypedTask;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests {@link MeshStreams#outcomes} while the mesh takes no writes. */
@Tag("lane2")
class HeldSourceTest {
  private static final Kind<Integer, Integer> BOOK =
      Kind.of("book", Integer.class, Integer.class).exact();

  /** What the mesh seems to do with a submission. */
  private interface Fault {
    void onTry(int number, Task task, Consumer<Task> submit);
  }

  @TempDir private Path folder;
  private final List<Mesh> peers = new ArrayList<>();
  private final Queue<Integer> booked = new ConcurrentLinkedQueue<>();
  private final Map<String, Integer> tries = new ConcurrentHashMap<>();
  private final List<String> log = new CopyOnWriteArrayList<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(MeshStreams.class);
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
          log.add(line.getFormattedMessage());
        }
      };
  private Mesh mesh;

  @BeforeEach
  void listen() {
    appender.start();
    logger.addAppender(appender);
  }

  @AfterEach
  void stop() {
    logger.detachAppender(appender);
    peers.forEach(Mesh::close);
  }

  private Mesh startOneOfTwo(int port, int seed) {
    Mesh peer =
        Mesh.builder(folder.resolve("peer-" + port))
            .seeds(2, "127.0.0.1:" + seed)
            .port(port)
            .set("mesh.replication.groups", 1)
            .start();
    peers.add(peer);
    return peer;
  }

  private void startAlone(Fault fault) {
    peers.add(Mesh.builder(folder).set("mesh.replication.groups", 1).start());
    work(fault);
  }

  private void work(Fault fault) {
    mesh = peers.get(0);
    mesh.intercept(
        new Interceptor() {
          @Override
          public void start(Task task, Consumer<Task> next) {
            fault.onTry(tries.merge(task.id(), 1, Integer::sum), task, next);
          }
        });
    mesh.workflows()
        .handle(
            BOOK,
            (number, steps) -> {
              if (number < 0) {
                throw new IllegalArgumentException("a bad number");
              }
              booked.add(number);
              return number;
            });
  }

  private static void refuse(int number, Task task, Consumer<Task> submit) {
    throw new TasksException(Code.READ_ONLY, "no majority");
  }

  private CompletionStage<List<TaskOutcome<Integer>>> run(Source<TypedTask<Integer>, ?> tasks) {
    return tasks.via(MeshStreams.outcomes(mesh, 16)).runWith(Sink.seq(), mesh.system());
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(3 * SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  /** Returns the result of each completed task, and the code of each failure. */
  private static List<Object> resultsOf(CompletionStage<List<TaskOutcome<Integer>>> outcomes) {
    return join(outcomes).stream()
        .<Object>map(it ->
            it instanceof TaskOutcome.Failed<Integer> failed
                ? ((TasksException) failed.cause()).code()
                : ((TaskOutcome.Completed<Integer>) it).result())
        .toList();
  }

  private int mostTries() {
    return tries.values().stream().max(Integer::compare).orElse(0);
  }

  @Test
  void holdsItsSourceWithoutAMajorityAndThenRunsEachTaskOnce() {
    int first = Ports.free();
    int second = Ports.free();
    startOneOfTwo(first, first);
    Mesh other = startOneOfTwo(second, first);
    peers.forEach(it -> join(it.ready()));
    work((number, task, submit) -> submit.accept(task));
    other.close();
    await().until(mesh::mode, PeerMode.READ_ONLY::equals);

    AtomicInteger taken = new AtomicInteger();
    var outcomes =
        run(
            Source.range(1, 2_000)
                .map(any -> taken.incrementAndGet())
                .map(it -> it % 2 == 0 ? BOOK.task(it).id("row-" + it) : BOOK.task(it)));
    await().until(() -> mostTries() > 3);
    assertEquals(16, taken.get());
    assertFalse(outcomes.toCompletableFuture().isDone());
    assertTrue(log.get(0).contains("holds its source back"), log::toString);

    startOneOfTwo(second, first);
    List<Integer> all = IntStream.rangeClosed(1, 2_000).boxed().toList();
    assertEquals(all, resultsOf(outcomes));
    assertEquals(all, booked.stream().sorted().toList());
  }

  @Test
  void runsATaskOnceAfterUnknownOutcomes() {
    Set<String> ended = ConcurrentHashMap.newKeySet();
    startAlone((number, task, submit) -> {
      boolean hasEnded = ended.contains(task.id());
      submit.accept(task);
      if (!hasEnded) {
        mesh.workflows().task(BOOK, task.id()).resultAsync().thenRun(() -> ended.add(task.id()));
        throw new TasksException(Code.UNAVAILABLE, "the answer is lost", false);
      }
    });
    var tasks = List.of(BOOK.task(1), BOOK.task(2).id("two"), BOOK.task(3).id("three").again());
    assertEquals(List.of(1, 2, 3), resultsOf(run(Source.from(tasks))));
    assertEquals(List.of(1, 2, 3), booked.stream().sorted().toList());
  }

  @Test
  void keepsTheOrderOfKeysAndPredecessorsInAFullMesh() {
    startAlone((number, task, submit) -> {
      if (task.id().endsWith("first") && number < 3) {
        throw number == 1
            ? new TasksException(Code.TOO_MUCH, "full")
            : new TasksException.NoRoom("full");
      }
      submit.accept(task);
    });
    var tasks =
        List.of(
            BOOK.task(1).id("first").key("ada"),
            BOOK.task(2).key("ada"),
            BOOK.task(3).id("first"),
            BOOK.task(4).with(it -> it.after("first")));
    assertEquals(List.of(1, 2, 3, 4), resultsOf(run(Source.from(tasks))));
    assertEquals(List.of(1, 2), booked.stream().filter(it -> it < 3).toList());
  }

  @Test
  void theFailureOfOneTaskIsItsOutcome() {
    startAlone((number, task, submit) -> submit.accept(task));
    var tasks =
        List.of(
            BOOK.task(1).id("one"),
            BOOK.task(2).id("one"),
            BOOK.task(-3).retries(0),
            BOOK.task(4).with(it -> it.deadline(Instant.EPOCH.plusSeconds(1))),
            BOOK.task(5).again(),
            BOOK.task(6));
    assertEquals(
        List.of(1, Code.CONFLICT, Code.NOT_COMPLETED, Code.INVALID, Code.INVALID, 6),
        resultsOf(run(Source.from(tasks))));
    assertEquals(List.of(), log);
  }

  @Test
  void aCancelledStreamSubmitsNoMore() {
    startAlone(HeldSourceTest::refuse);
    var held =
        Source.single(BOOK.task(1).id("cancelled"))
            .via(MeshStreams.outcomes(mesh, 1))
            .viaMat(KillSwitches.single(), Keep.right())
            .toMat(Sink.seq(), Keep.both())
            .run(mesh.system());
    await().until(() -> mostTries() > 0);
    held.first().shutdown();
    assertEquals(List.of(), join(held.second()));

    int atCancel = mostTries();
    run(Source.single(BOOK.task(2).id("clock")));
    await().until(() -> tries.getOrDefault("clock", 0) > atCancel + 3);
    assertTrue(tries.get("cancelled") <= atCancel + 1, "only a try that had begun may follow");
  }

  @Test
  void heldIdleAndLaterStreamsOfAnotherSystemFailWhenThePeerEnds() {
    startAlone(HeldSourceTest::refuse);
    var local = ConfigFactory.parseString("pekko.actor.provider = local");
    ActorSystem streams = ActorSystem.create("streams", local.withFallback(ConfigFactory.load()));
    try {
      var flow = MeshStreams.<Integer>outcomes(mesh, 1);
      var held = Source.single(BOOK.task(1)).via(flow).runWith(Sink.seq(), streams);
      var idle = Source.<TypedTask<Integer>>never().via(flow).runWith(Sink.seq(), streams);
      await().until(() -> mostTries() > 0);
      mesh.close();
      var later = Source.single(BOOK.task(2)).via(flow).runWith(Sink.seq(), streams);
      for (var it : List.of(held, idle, later)) {
        Throwable cause = assertThrows(CompletionException.class, () -> join(it)).getCause();
        assertInstanceOf(TasksException.class, cause);
        assertTrue(cause.getMessage().startsWith("this peer has ended"), cause::toString);
      }
    } finally {
      streams.terminate();
    }
  }
}
