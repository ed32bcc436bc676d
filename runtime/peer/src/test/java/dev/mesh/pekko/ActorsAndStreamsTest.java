package dev.mesh.pekko;

import static dev.mesh.pekko.Application.join;
import static dev.mesh.pekko.ManualBlocks.TIMEOUT;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.decision.Proposal;
import dev.mesh.events.MeshEvent;
import dev.mesh.events.MeshEvents;
import dev.mesh.gossip.GossipException;
import dev.mesh.pekko.ManualBlocks.Greet;
import dev.mesh.pekko.MeshActor.Acknowledge;
import dev.mesh.pekko.MeshActor.Await;
import dev.mesh.pekko.MeshActor.AwaitDecision;
import dev.mesh.pekko.MeshActor.Command;
import dev.mesh.pekko.MeshActor.Propose;
import dev.mesh.pekko.MeshActor.Publish;
import dev.mesh.pekko.MeshActor.Submit;
import dev.mesh.pekko.MeshActor.Subscribe;
import dev.mesh.pekko.MeshActor.Unsubscribe;
import dev.mesh.pekko.MeshActor.Vote;
import dev.mesh.pekko.MeshActor.VoteAs;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("lane2")
class ActorsAndStreamsTest {
  private static final Kind<String, String> LOCAL = kind("local");
  private static final Kind<String, String> SHARDED = kind("sharded");
  private static final Kind<String, String> UNHANDLED = kind("unhandled");
  private static final ActorWorkers.MessageFactory<String, String, Greet> MESSAGE =
      (name, task, replyTo) -> new Greet(name, task.id(), replyTo);

  @TempDir static Path folder;
  private static Application app;
  private static Mesh mesh;
  private static ActorSystem<Void> system;

  private ActorRef<Command> peer = MeshActor.get(system).ref();

  @BeforeAll
  static void start() {
    app = new Application(folder);
    mesh = app.mesh;
    system = app.system;
    mesh.workflows()
        .handle(LOCAL, ActorWorkers.actor(system, app.spawn(app.worker()), TIMEOUT, MESSAGE));
    mesh.workflows()
        .handle(SHARDED, ActorWorkers.entity(system, app.region, name -> name, TIMEOUT, MESSAGE));
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  private static Kind<String, String> kind(String name) {
    return Kind.of(name, String.class, String.class).exact().retries(1);
  }

  private <T> StatusReply<T> ask(Function<ActorRef<StatusReply<T>>, Command> request) {
    return join(OpenCalls.get(system).ask(peer, request, TIMEOUT));
  }

  private StatusReply<Done> subscribe(ActorRef<MeshEvents.Batch> subscriber) {
    return ask(to -> new Subscribe(subscriber, to));
  }

  private static List<TaskOutcome<String>> run(List<TypedTask<String>> tasks, int parallelism) {
    return join(
        Source.from(tasks).via(MeshStreams.results(mesh, parallelism)).runWith(Sink.seq(), system));
  }

  private static void assertCompleted(String result, TaskOutcome<String> outcome) {
    assertEquals(new TaskOutcome.Completed<>(outcome.id(), result), outcome);
  }

  private static void assertFailed(String text, TaskOutcome<String> outcome) {
    assertTrue(
        outcome instanceof TaskOutcome.Failed<String> it && it.cause().getMessage().contains(text),
        outcome::toString);
  }

  private static void note(MeshEvents log) {
    log.record(mesh.self(), new MeshEvent.SystemReplaced("a test"));
  }

  @Test
  void theManualsBlocksRun() throws Exception {
    String source =
        Files.readString(Path.of("src/test/java/dev/mesh/pekko/ManualBlocks.java"))
            .replaceAll("\\s", "");
    List<String> blocks =
        Pattern.compile("(?ms)^```\\w+$(.*?)^```$")
            .matcher(Files.readString(Path.of("../docs/languages/actors.md")))
            .results()
            .map(it -> it.group(1))
            .toList();
    assertFalse(blocks.isEmpty());
    blocks.forEach(it -> assertTrue(source.contains(it.replaceAll("\\s", "")), it));

    ManualBlocks.actor(mesh, system, app.spawn(ManualBlocks.greeter()));
    assertCompleted("hello Ada", join(ManualBlocks.ask(system)));
    ManualBlocks.entity(mesh, system);
    assertCompleted("hello Grace", join(ManualBlocks.flow(mesh, system)).get(1));
    TestProbe<MeshEvent> audit = TestProbe.create(system);
    TestProbe<StatusReply<Done>> started = TestProbe.create(system);
    app.spawn(ManualBlocks.subscriber(audit.ref(), started.ref()));
    started.expectMessage(TIMEOUT, StatusReply.ack());
    note(mesh.events());
    audit.receiveMessage(TIMEOUT);
  }

  @Test
  void badRequestsGetErrors() {
    assertTrue(this.<String>ask(to -> new Submit(null, to)).isError());
    assertTrue(this.<Decision>ask(to -> new Vote("unknown", true, to)).isError());
    assertInstanceOf(
        GossipException.class,
        this.<Done>ask(to -> new Publish("big", Bytes.wrap(new byte[1 << 20]), to)).getError());
    String id = mesh.workflows().start(UNHANDLED.task("x")).id();
    assertInstanceOf(
        TimeoutException.class,
        this.<TaskOutcome<String>>ask(to -> new Await<>(UNHANDLED, id, Duration.ZERO, to))
            .getError());

    TestProbe<StatusReply<Decision>> remote = TestProbe.create(app.host);
    String path = ActorRefResolver.get(app.host).toSerializationFormat(remote.ref());
    peer.tell(new Propose(Proposal.of("x"), ActorRefResolver.get(system).resolveActorRef(path)));
    assertTrue(remote.receiveMessage(TIMEOUT).isError());
  }

  @Test
  void refusesRequestsBeyondTheBound() {
    peer = app.spawn(MeshBehavior.create(mesh, 1, 1));
    TaskHandle<String> task = mesh.workflows().start(UNHANDLED.task("x"));
    TestProbe<StatusReply<TaskOutcome<String>>> waiter = TestProbe.create(system);
    peer.tell(new Await<>(UNHANDLED, task.id(), TIMEOUT, waiter.ref()));
    assertTrue(this.<String>ask(to -> new Submit(LOCAL.task("x"), to)).isError());
    task.cancel();
    assertFailed("cancelled", waiter.receiveMessage(TIMEOUT).getValue());
    assertTrue(this.<String>ask(to -> new Submit(LOCAL.task("x"), to)).isSuccess());
  }

  @Test
  void aSubscriptionEndsWithItsActor() {
    peer = app.spawn(MeshBehavior.create(mesh, 1, 1));
    TestProbe<MeshEvents.Batch> first = TestProbe.create(system);
    TestProbe<MeshEvents.Batch> second = TestProbe.create(system);
    assertTrue(subscribe(first.ref()).isSuccess());
    assertTrue(subscribe(second.ref()).isError());
    first.stop();
    await().atMost(TIMEOUT).until(() -> subscribe(second.ref()).isSuccess());
    assertTrue(this.<Done>ask(to -> new Unsubscribe(second.ref(), to)).isSuccess());
    assertTrue(subscribe(first.ref()).isSuccess());
  }

  @Test
  void aSlowSubscriberGetsOneBatchAndLearnsOfItsGap() {
    MeshEvents log = new MeshEvents(2, InstantSource.system());
    peer = app.spawn(Subscriptions.create(log, 2));
    TestProbe<MeshEvents.Batch> slow = TestProbe.create(system);
    TestProbe<MeshEvents.Batch> quick = TestProbe.create(system);
    subscribe(slow.ref());
    note(log);
    slow.receiveMessage(TIMEOUT);
    for (int i = 0; i < 5; i++) {
      subscribe(quick.ref());
      note(log);
      quick.receiveMessage(TIMEOUT);
    }
    peer.tell(new Acknowledge(slow.ref()));
    slow.expectMessage(TIMEOUT, new MeshEvents.Batch(log.recent().events(), 3));
  }

  @Test
  void aSilentActorOrAnEmptyEntityIdFailsTheTask() {
    Kind<String, String> silent = kind("silent");
    TestProbe<Greet> actor = TestProbe.create(system);
    mesh.workflows()
        .handle(silent, ActorWorkers.actor(system, actor.ref(), Duration.ofMillis(1), MESSAGE));
    var outcomes = run(List.of(silent.task("x"), SHARDED.task("")), 2);
    assertFailed("has not replied", outcomes.get(0));
    assertFailed("names no entity", outcomes.get(1));
    assertEquals(2, join(mesh.tasks().get(outcomes.get(0).id())).attempt());
  }

  @Test
  void theFlowHoldsTasksBackAndSurvivesARefusal() {
    Kind<String, String> held = kind("held");
    TestProbe<Greet> actor = TestProbe.create(system);
    mesh.workflows().handle(held, ActorWorkers.actor(system, actor.ref(), TIMEOUT, MESSAGE));
    AtomicInteger taken = new AtomicInteger();
    var outcomes =
        Source.range(1, 3)
            .map(it -> held.task("x" + taken.incrementAndGet()).id("held-" + it % 2))
            .via(MeshStreams.results(mesh, 2))
            .runWith(Sink.seq(), system);
    List<Greet> asked = actor.receiveSeveralMessages(2, TIMEOUT);
    assertEquals(2, taken.get());
    asked.forEach(it -> it.replyTo().tell(StatusReply.success("done")));
    assertCompleted("done", join(outcomes).get(0));
    assertFailed("held-1", join(outcomes).get(2));
  }

  @Test
  void aTaskStreamIsLiveAndEndsWithItsTask() {
    Kind<String, String> chat = kind("chat");
    CompletableFuture<String> heard = new CompletableFuture<>();
    mesh.workflows()
        .handle(
            chat,
            (text, steps) ->
                steps.step(
                    "say",
                    String.class,
                    () -> {
                      steps.emit(text);
                      steps.emit(heard.get());
                      return text;
                    }));
    var source = MeshStreams.taskStream(mesh, mesh.workflows().start(chat.task("a")).id(), 0);
    join(source.runWith(Sink.head(), system));
    heard.complete("b");
    assertEquals(
        "ab",
        join(
            source
                .mapConcat(Tasks.StreamPage::events)
                .runFold("", (all, it) -> all + it.text(), system)));
    assertEquals(
        Optional.of(TaskStatus.COMPLETED), join(source.runWith(Sink.last(), system)).end());
  }

  @Test
  void anEndedSourceGivesItsListenerBack() {
    note(mesh.events());
    for (int i = 0; i <= MeshEvents.MAX_LISTENERS; i++) {
      await()
          .atMost(TIMEOUT)
          .pollDelay(Duration.ZERO)
          .ignoreExceptions()
          .until(() ->
              !join(MeshStreams.events(mesh, 0).runWith(Sink.head(), system)).events().isEmpty());
    }
  }

  @Test
  void aSourceOfGossipFreesItsThreadWhenItsMaterializerStops() {
    Materializer materializer = Materializer.createMaterializer(system);
    MeshStreams.gossip(mesh, "unread/").runWith(Sink.never(), materializer);
    for (int i = 0; i < 50; i++) {
      join(mesh.gossip().publish("unread/" + i, new byte[1]));
    }
    await().until(ActorsAndStreamsTest::isThreadInOffer);
    materializer.shutdown();
    await().until(() -> !isThreadInOffer());
  }

  private static boolean isThreadInOffer() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(it -> it.getMethodName().startsWith("lambda$feeding"));
  }

  /** {@code -Dmesh.sim.seed=N} draws another mix. The sources are read only at the end. */
  @Test
  void allPartsWorkTogether() {
    Random random = new Random(Long.getLong("mesh.sim.seed", 1));
    long before = mesh.events().latestId();
    var events =
        MeshStreams.events(mesh, before)
            .mapConcat(MeshEvents.Batch::events)
            .runWith(Sink.queue(), system);
    var gossip = MeshStreams.gossip(mesh, "mix/").runWith(Sink.queue(), system);
    Map<String, Bytes> published = new HashMap<>();
    Map<String, String> names = new HashMap<>();
    List<TypedTask<String>> tasks = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      String name = List.of("Ada", "Grace", "bad", "flaky").get(random.nextInt(4));
      Kind<String, String> kind = random.nextBoolean() ? LOCAL : SHARDED;
      String id = kind.name() + "-" + i;
      TypedTask<String> task = kind.task(name).id(id);
      tasks.add(task);
      names.put(id, name);
      switch (random.nextInt(4)) {
        case 0 -> assertEquals(id, this.<String>ask(to -> new Submit(task, to)).getValue());
        case 1 -> decide(random.nextBoolean(), random.nextBoolean());
        default -> note(mesh.events());
      }
      published.put("mix/" + name, Bytes.utf8(id));
      assertTrue(this.<Done>ask(to -> new Publish("mix/" + name, Bytes.utf8(id), to)).isSuccess());
    }
    var outcomes = run(tasks, 16 + random.nextInt(16));
    assertEquals(
        tasks.stream().map(it -> it.untyped().id()).toList(),
        outcomes.stream().map(TaskOutcome::id).toList());
    outcomes.forEach(it -> check(names.get(it.id()), it));
    mesh.events()
        .after(before)
        .events()
        .forEach(it -> assertEquals(Optional.of(it), join(events.pull())));
    while (!published.isEmpty()) {
      MeshStreams.GossipChange change = join(gossip.pull()).orElseThrow();
      published.remove(change.key(), change.value().orElseThrow());
    }
    events.cancel();
    gossip.cancel();
  }

  private void check(String name, TaskOutcome<String> emitted) {
    String id = emitted.id();
    boolean isSharded = id.startsWith(SHARDED.name());
    StatusReply<TaskOutcome<String>> awaited =
        ask(to -> new Await<>(isSharded ? SHARDED : LOCAL, id, TIMEOUT, to));
    for (TaskOutcome<String> it : List.of(emitted, awaited.getValue())) {
      if (name.equals("bad")) {
        assertFailed("a bad name", it);
      } else {
        assertCompleted("hello " + name, it);
      }
    }
    assertEquals(isSharded, app.remoteTasks.contains(id), id);
  }

  private void decide(boolean isNamed, boolean approve) {
    Proposal proposal = isNamed ? Proposal.of("x").voters(List.of("ada")) : Proposal.of("x");
    String id = this.<Decision>ask(to -> new Propose(proposal, to)).getValue().id();
    assertTrue(
        this.<Decision>ask(
                to -> isNamed ? new VoteAs(id, "ada", approve, to) : new Vote(id, approve, to))
            .isSuccess());
    assertEquals(
        approve ? Decision.Status.APPROVED : Decision.Status.REJECTED,
        this.<Decision>ask(to -> new AwaitDecision(id, TIMEOUT, to)).getValue().status());
  }
}
