package dev.mesh.cli.job;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Reply;
import dev.mesh.http.FakePeer;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A job continues while peers come and go. */
class JobTest {

  private final RecordingListener record = new RecordingListener();
  private FakePeer first;
  private FakePeer second;

  @BeforeEach
  void start() {
    first = FakePeer.start();
    second = first.another();
  }

  @AfterEach
  void stop() {
    first.close();
    second.close();
  }

  @Test
  void continuesWithAnotherPeerWhenOneDies() {
    int count = 1_500;
    record.atEnd(300, first::close);
    new Job(client(SOON), SOON, record).run(tasks(count));
    assertEquals(count, record.ended.size());
    assertEquals(count, record.accepted.size());
  }

  @Test
  void submitsTasksAgainIfTheMeshHadTooMany() {
    first.fakeTasks().failWith(new TasksException(TasksException.Code.TOO_MUCH, "later"), 7);
    new Job(client(SOON), SOON, record).run(tasks(10));
    assertEquals(10, record.ended.size());
    assertEquals(0, record.refused.size());
  }

  @Test
  void doesNotSubmitAgainIfTheRetryTimeIsZero() {
    first.fakeTasks().failWith(new TasksException(TasksException.Code.TOO_MUCH, "later"), 7);
    new Job(client(Duration.ZERO), Duration.ZERO, record).run(tasks(10));
    assertEquals(3, record.ended.size());
    assertEquals(7, record.refused.size());
  }

  @Test
  void reportsAnAcceptedTaskThatIsUnknownAsLost() {
    first.fakeTasks().lose("t3");
    List<ObjectNode> tasks = List.of(task(2), task(3).put("kind", "none"), task(4));
    new Job(client(SOON), SOON, record).run(tasks.iterator());
    assertEquals(Set.of("t2", "t4"), record.ended);
    assertEquals(Set.of("t3"), record.lost);
  }

  @Test
  void reportsTasksInTheirOrder() {
    Job job = new Job(client(SOON), SOON, record, Job.Options.of(Job.Order.AS_SUBMITTED));
    List<String> ended = new ArrayList<>();
    record.onEnd = ended::add;
    job.run(tasks(1_200));
    assertEquals(IntStream.range(0, 1_200).mapToObj(i -> "t" + i).toList(), ended);
  }

  @Test
  void reportsATaskTwiceThatWasSubmittedTwice() {
    Job job = new Job(client(SOON), SOON, record, Job.Options.of(Job.Order.AS_SUBMITTED));
    List<ObjectNode> twice = new ArrayList<>();
    tasks(2).forEachRemaining(twice::add);
    tasks(2).forEachRemaining(twice::add);
    job.run(twice.iterator());
    assertEquals(4, record.ends.get());
  }

  @Test
  void cancelsTheTasksThatHaveNotEnded() throws Exception {
    Job job = new Job(client(SOON), SOON, record);
    List<ObjectNode> stuck =
        IntStream.range(0, 20)
            .mapToObj(i -> Console.MAPPER.createObjectNode().put("id", "s" + i).put("kind", "none"))
            .toList();
    CompletableFuture<Void> running = CompletableFuture.runAsync(() -> job.run(stuck.iterator()));
    Awaitility.await().until(() -> record.accepted.size() == stuck.size());
    assertEquals(stuck.size(), job.cancel());
    running.get(SOON.toSeconds(), TimeUnit.SECONDS);
    assertEquals(stuck.size(), record.ended.size());
  }

  @Test
  void failsWithoutPeersWhenTheRetryTimeIsOver() {
    Iterator<ObjectNode> tasks =
        IntStream.range(0, 2 * Job.MAX_OPEN)
            .mapToObj(i -> {
              if (i == Job.MAX_OPEN) { // the job cannot submit the rest in the meantime
                first.close();
                second.close();
              }
              return task(i);
            })
            .iterator();
    Duration brief = Duration.ofMillis(300);
    ClientException failure =
        assertThrows(ClientException.class, () -> new Job(client(brief), brief, record).run(tasks));
    assertEquals(ExitCode.NO_QUORUM, ExitCode.of(failure));
    assertTrue(record.ended.size() <= Job.MAX_OPEN);
  }

  @Test
  void runsATaskBeforeTheNextOneArrives() {
    Iterator<ObjectNode> slow =
        IntStream.range(0, 3)
            .mapToObj(i -> {
              Awaitility.await().until(() -> record.ended.size() == i);
              return task(i);
            })
            .iterator();
    new Job(client(SOON), SOON, record).run(slow);
    assertEquals(3, record.ended.size());
  }

  @Test
  void finishesTheTasksBeforeAWrongInput() {
    Iterator<ObjectNode> tasks =
        Stream.of("0", "1", "two").map(number -> task(Integer.parseInt(number))).iterator();
    Job job = new Job(client(SOON), SOON, record);
    assertThrows(NumberFormatException.class, () -> job.run(tasks));
    assertEquals(Set.of("t0", "t1"), record.ended);
  }

  private MeshClient client(Duration retryTimeout) {
    List<URI> peers = List.of(URI.create(first.url()), URI.create(second.url()));
    return new MeshClient(peers, Credentials.NONE, retryTimeout);
  }

  private static Iterator<ObjectNode> tasks(int count) {
    return IntStream.range(0, count).mapToObj(JobTest::task).iterator();
  }

  private static ObjectNode task(int number) {
    return Console.MAPPER.createObjectNode().put("id", "t" + number).put("kind", "echo");
  }

  private static final class RecordingListener implements Job.Listener {
    private final Set<String> accepted = ConcurrentHashMap.newKeySet();
    private final Set<String> refused = ConcurrentHashMap.newKeySet();
    private final Set<String> ended = ConcurrentHashMap.newKeySet();
    private final Set<String> lost = ConcurrentHashMap.newKeySet();
    private final AtomicInteger ends = new AtomicInteger();
    private int actionAt = -1;
    private Consumer<String> onEnd = id -> {};
    private Runnable atTurnAction = () -> {};

    void atEnd(int number, Runnable action) {
      actionAt = number;
      atTurnAction = action;
    }

    @Override
    public void accepted(String id) {
      accepted.add(id);
    }

    @Override
    public void refused(String id, String reason, JsonNode answer) {
      refused.add(id);
    }

    @Override
    public void ended(Reply<TaskView> task) {
      ended.add(task.value().id());
      onEnd.accept(task.value().id());
      if (ends.incrementAndGet() == actionAt) {
        atTurnAction.run();
      }
    }

    @Override
    public void lost(String id, String reason) {
      lost.add(id);
    }
  }
}
