package dev.mesh.task.schedule.service;

import static dev.mesh.testing.Patience.SOON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.clock.MeshClock;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.replicated.InternalJournal;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.task.schedule.ScheduleKind;
import dev.mesh.task.schedule.ScheduleStatus;
import dev.mesh.task.schedule.ScheduleStatus.Outcome;
import dev.mesh.task.schedule.Schedules;
import dev.mesh.task.schedule.rules.SteadyClock;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the schedules of a real peer. Tests that disturb a shard use one that no other uses. */
class SchedulesTest {

  /** An entry of the shared memory as data format 4 has it. */
  private static final String OLD_ENTRY =
      """
      {"chain":7,"started":true,"when":"every 1000d","zone":"UTC","missed":"ALL","overlap":"%s",
       "job":{"kind":"nobody","payload":"aGk=","priority":0,"deadline":null,"retries":2,
       "peer":{"capabilities":[],"placement":"AUCTION","avoided":[],"agreement":null},
       "relations":{"after":[],"anyEnd":false,"limit":null,"group":null,"notifyUrl":null,
       "traceparent":null,"tracestate":null}}}
      """;

  @TempDir private static Path folder;
  private static MeshOfOne application;
  private static Mesh mesh;
  private static Schedules schedules;

  @BeforeAll
  static void start() {
    application = MeshOfOne.start(folder, "");
    mesh = join(application.mesh().ready());
    schedules = mesh.schedules();
  }

  @AfterAll
  static void stop() {
    application.close();
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  private static Code failureOf(CompletionStage<?> stage) {
    Throwable failure = assertThrows(CompletionException.class, () -> join(stage)).getCause();
    return assertInstanceOf(TasksException.class, failure).code();
  }

  /** Returns the name with this prefix and the {@code n}th number that belongs to a shard. */
  private static String nameIn(int shard, String prefix, int n) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> prefix + i)
        .filter(name -> ScheduleClient.shardOf(name) == shard)
        .skip(n)
        .findFirst()
        .orElseThrow();
  }

  private static Schedule yearly(String name, Task task) {
    return Schedule.of(name, "@yearly", task);
  }

  private static List<ScheduleStatus.Run> runsOf(String name) {
    return join(schedules.status(name)).orElseThrow().runs();
  }

  /** Starts another instance of a shard, as a stand-in does. */
  private static ActorRef<ScheduleShard.Command> overlap(int shard, Tasks tasks) {
    Environment peer =
        new Environment(
            tasks,
            mesh.memory(Schedules.NAMESPACE),
            new InternalJournal(mesh.system()),
            Optional::empty,
            1024,
            MeshClock.get(mesh.system()),
            new SteadyClock());
    return mesh.system()
        .systemActorOf(ScheduleShard.create(shard, peer, () -> {}), "other" + shard, Props.empty());
  }

  @Test
  void theCopyOfAPauseDoesNotUndoTheResumeBehindIt() {
    String name = nameIn(5, "copy", 0);
    join(schedules.put(yearly(name, Task.of("echo"))));
    join(schedules.pause(name));
    ActorRef<ScheduleShard.Command> shard = overlap(5, mesh.tasks());
    TestProbe<Reply> replies = TestProbe.create(mesh.system());
    shard.tell(new Call.Pause(name, true, replies.ref()));
    shard.tell(new Call.Pause(name, false, replies.ref()));
    replies.receiveSeveralMessages(2, SOON);
    shard.tell(new Call.Read(name, replies.ref()));
    Reply.Found found = replies.expectMessageClass(Reply.Found.class, SOON);
    assertFalse(found.schedule().orElseThrow().paused());
  }

  @Test
  void submitsATaskForATime() {
    String name = nameIn(0, "tick", 0);
    Instant first = join(schedules.put(Schedule.of(name, "every 1s", Task.of("echo"))));
    await().until(() -> runsOf(name).stream().anyMatch(run -> run.outcome() == Outcome.SUBMITTED));
    assertEquals("echo", join(mesh.tasks().get(name + ":" + first)).kind());
    assertTrue(join(schedules.remove(name)));
    assertFalse(join(schedules.remove(name)));
  }

  @Test
  void aManualRunFollowsTheOverlapRule() {
    String name = nameIn(0, "manual", 0);
    join(schedules.put(yearly(name, Task.of("nobody")).overlap(Schedule.Overlap.SKIP)));
    String first = join(schedules.runNow(name));
    assertEquals(Code.CONFLICT, failureOf(schedules.runNow(name)));
    join(mesh.tasks().cancel(first));
    assertEquals(Optional.of(join(schedules.runNow(name))), runsOf(name).get(0).task());
  }

  @Test
  void showsWhyATaskWasRefused() {
    String name = nameIn(0, "refused", 0);
    join(schedules.put(yearly(name, Task.of("echo").notifyUrl(URI.create("https://a.invalid/")))));
    assertEquals(Code.INVALID, failureOf(schedules.runNow(name)));
    assertTrue(runsOf(name).get(0).error().orElseThrow().contains("mesh.tasks.notify"));

    Reply.Late late = join(ScheduleClient.get(mesh.system()).late(100));
    assertTrue(late.first().stream().anyMatch(it -> it.name().equals(name)));
    assertSurvivesTheWire(late);
    Overview stored = join(ScheduleClient.get(mesh.system()).read(name)).orElseThrow();
    assertSurvivesTheWire(new Call.PutPaused(name, stored.definition(), mesh.system().ignoreRef()));
    assertSurvivesTheWire(new Call.ReadLate(1, mesh.system().ignoreRef()));
  }

  private static void assertSurvivesTheWire(Object message) {
    Serialization wire = SerializationExtension.get(mesh.system());
    int serializer = wire.findSerializerFor(message).identifier();
    byte[] bytes = wire.serialize(message).get();
    assertEquals(message, wire.deserialize(bytes, serializer, message.getClass().getName()).get());
  }

  @Test
  void aPayloadThatNoTaskCanHaveKeepsTheOldSchedule() {
    String name = nameIn(0, "large", 0);
    join(schedules.put(yearly(name, Task.of("echo").payload("small"))));
    Task large = Task.of("echo").payload(new byte[300 * 1024]);
    assertEquals(Code.TOO_LARGE, failureOf(schedules.put(yearly(name, large))));
    assertEquals("small", join(schedules.get(name)).orElseThrow().task().payload().asUtf8());
  }

  @Test
  void refusesATaskWithATimeOfItsOwn() {
    Task task = Task.of("echo").notBefore(Instant.EPOCH);
    assertThrows(TasksException.class, () -> yearly("backup", task));
  }

  @Test
  @SuppressWarnings("deprecation")
  void theReleasedConstructorOpensTheSameSchedules() {
    String name = nameIn(0, "released", 0);
    join(
        new Schedules(mesh.tasks(), mesh.memory(Schedules.NAMESPACE))
            .put(yearly(name, Task.of("a"))));
    assertEquals("a", join(schedules.get(name)).orElseThrow().task().kind());
    assertEquals(Optional.empty(), join(mesh.memory(Schedules.NAMESPACE).get(name)));
  }

  @Test
  void aPageOfLargeSchedulesSaysThatMoreFollow() {
    List<String> names = IntStream.range(0, 4).mapToObj(n -> nameIn(0, "z", n)).sorted().toList();
    Task large = Task.of("echo").payload(new byte[100 * 1024]);
    join(Stages.each(names, name -> schedules.put(yearly(name, large))));
    Schedules.Page page = join(schedules.page(Optional.of("z"), 10));
    assertTrue(page.more() && page.schedules().size() < names.size());
    assertEquals(
        names,
        join(schedules.list()).stream().map(Schedule::name).filter(names::contains).toList());
  }

  @Test
  void takesOverOldSchedulesOnceAlsoAfterAFailure() {
    OldShard old = new OldShard();
    assertEquals(Optional.empty(), join(schedules.get(old.due)));
    old.store();
    CompletableFuture<Void> failed = new CompletableFuture<>();
    overlap(old.number, withFailingCancel(failed));
    join(failed);

    // The first instance was overtaken, and must not answer from its empty table.
    assertTrue(join(schedules.get(old.due)).isPresent());
    await().until(() -> outcomesOf(old.due).equals(List.of(Outcome.SUBMITTED)));
    assertEquals("nobody", join(mesh.tasks().get(old.due + ":" + old.time)).kind());
    await().until(() -> outcomesOf(old.busy).equals(List.of(Outcome.SKIPPED, Outcome.SUBMITTED)));
    assertEquals(List.of(), runsOf(old.broken));
    assertEquals(2, join(schedules.get(old.broken)).orElseThrow().task().retries());
    for (String link : old.links) {
      assertEquals(TaskStatus.CANCELLED, join(mesh.tasks().get(link)).status());
    }
    Memory memory = mesh.memory(Schedules.NAMESPACE);
    assertEquals(Optional.empty(), join(memory.get(old.due)));
    assertTrue(join(memory.get(old.foreign)).isPresent());
  }

  @Test
  @SuppressWarnings("deprecation")
  void theOldHandlerKeepsItsTaskOpenForTheTakeover() {
    Tasks tasks = mesh.tasks();
    tasks.handle("old-" + ScheduleKind.NAME, new ScheduleKind(tasks, schedules));
    join(tasks.enqueue(Task.of("old-schedule").id("link")));
    await().until(() -> join(tasks.get("link")).status() == TaskStatus.RUNNING);
    assertEquals(TaskStatus.CANCELLED, join(tasks.cancel("link")).status());
  }

  private static List<Outcome> outcomesOf(String name) {
    return runsOf(name).stream().map(ScheduleStatus.Run::outcome).toList();
  }

  private static Tasks withFailingCancel(CompletableFuture<Void> failed) {
    return (Tasks)
        Proxy.newProxyInstance(
            Tasks.class.getClassLoader(),
            new Class<?>[] {Tasks.class},
            (proxy, method, arguments) -> {
              if (!method.getName().equals("cancel")) {
                return method.invoke(mesh.tasks(), arguments);
              }
              failed.complete(null);
              return CompletableFuture.failedStage(new TasksException(Code.UNAVAILABLE, "lost"));
            });
  }

  /** What data format 4 has stored for the schedules of one shard. */
  private static final class OldShard {
    final int number = 2;
    final String due = nameIn(number, "due", 0);
    final String busy = nameIn(number, "busy", 0);
    final String broken = nameIn(number, "broken", 0);
    final String foreign = nameIn(number, "foreign", 0);
    final Instant time = Instant.now().minusSeconds(5).truncatedTo(ChronoUnit.SECONDS);

    /** The last two links belong to a replaced and to a removed schedule. */
    final List<String> links =
        List.of(
            "schedule:%s:7:%s".formatted(due, time),
            "schedule:%s:7:%s".formatted(busy, time),
            "schedule:%s:6:%s".formatted(due, Instant.EPOCH),
            "schedule:%s:7:%s".formatted(nameIn(number, "removed", 0), time));

    void store() {
      Memory memory = mesh.memory(Schedules.NAMESPACE);
      join(memory.put(due, OLD_ENTRY.formatted("ALLOW").getBytes(UTF_8)));
      join(memory.put(busy, OLD_ENTRY.formatted("SKIP").getBytes(UTF_8)));
      join(memory.put(broken, OLD_ENTRY.formatted("ALLOW").getBytes(UTF_8)));
      join(memory.put(foreign, "{}".getBytes(UTF_8)));
      join(mesh.tasks().enqueue(Task.of("nobody").id(busy + ":" + Instant.EPOCH)));
      links.forEach(id -> join(mesh.tasks().enqueue(Task.of("schedule").id(id))));
    }
  }
}
