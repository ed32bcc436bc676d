package dev.mesh.multijvm.upgrade;

import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import dev.mesh.multijvm.sagas.Branch;
import dev.mesh.multijvm.sagas.ShopAtPeer;
import dev.mesh.multijvm.samples.writer.Request;
import dev.mesh.multijvm.samples.writer.SampleClient;
import dev.mesh.multijvm.samples.writer.SampleClient.Answer;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.testkit.ApplicationStarter;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.PeerLogs;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import dev.mesh.testkit.sagas.Shop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.hamcrest.Matcher;

/**
 * Peers with the {@link Handlers}, each of which runs the release or this build, and their client.
 * One thread starts and stops the peers; any thread may call them.
 */
final class UpgradedMesh implements AutoCloseable {
  /** A class of each jar or folder that the applications need beside a build. */
  private static final Class<?>[] APPLICATION = {
    ApplicationStarter.class, Handlers.class, Shop.class, Awaitility.class, Matcher.class
  };

  private final String test;
  private final Path folder;
  private final Journal journal;
  private final TestMesh mesh;

  /** The peer that the client calls. */
  private volatile PeerProcess target;

  /** Prepares the peers, and does not start them. */
  UpgradedMesh(String test, Path folder, int count, String settings, boolean hasShop) {
    this.test = test;
    this.folder = folder;
    this.journal = new Journal(folder.resolve("journal"));
    String application =
        ConfigFactory.parseMap(
                ApplicationStarter.settings(
                    hasShop ? List.of(Handlers.class, ShopAtPeer.class) : List.of(Handlers.class)))
            .root()
            .render(ConfigRenderOptions.concise().setJson(false));
    this.mesh =
        TestMesh.withSettings(
            test,
            folder,
            count,
            "%s\n%s = \"%s\"\n%s\n"
                .formatted(application, Handlers.JOURNAL, journal.file(), settings));
    this.target = mesh.peer(0);
  }

  // ---- peers

  /** Starts all peers with a build, and waits until they take writes. */
  void startAll(Path build) {
    launchAll(build);
    mesh.peers().forEach(peer -> peer.awaitHealth("ok"));
  }

  /** Starts all peers with a build, and does not wait for them. */
  void launchAll(Path build) {
    mesh.peers().forEach(peer -> start(peer, build));
  }

  private static void start(PeerProcess peer, Path build) {
    peer.startBuild(build, APPLICATION);
  }

  /** Starts a branch of the shop in a JVM with the library of a build. */
  ChildJvm start(Branch branch, Path build) {
    return ChildJvm.start(
        branch.name(),
        PeerLogs.of(test, branch.name()),
        List.of(),
        PeerProcess.classPathOf(build, APPLICATION),
        List.of(),
        Branch.class.getName(),
        Stream.concat(Stream.of(branch.name()), urls().stream()).toList());
  }

  List<String> urls() {
    return mesh.peers().stream().map(peer -> peer.address().base().toString()).toList();
  }

  /** Restarts one peer with a build, as the manual says. The client turns to the next peer. */
  void restart(int index, Path build) {
    PeerProcess peer = mesh.peer(index);
    target = mesh.peer((index + 1) % mesh.peers().size());
    until(get("/v1/status"), status -> status.path("safeToStopOne").asBoolean());
    assertEquals(0, peer.stop(), peer.jvm()::logTail);
    start(peer, build);
    peer.awaitHealth("ok");
  }

  /** Kills all peers that still run. */
  void killAll() {
    mesh.close();
  }

  List<Path> dataFolders() {
    return mesh.peers().stream().map(peer -> folder.resolve(peer.name())).toList();
  }

  /** Returns the Raft groups of the ledgers. */
  List<GroupId> ledgers() {
    return call(get("/v1/consensus"))
        .valueStream()
        .filter(group -> group.path("name").asText().startsWith(Directory.LEDGER))
        .map(group -> new GroupId(group.path("group").asInt()))
        .toList();
  }

  /** Hands each ledger to a peer. The mesh may move the leadership again some seconds later. */
  void leadLedgersAt(int index) {
    String id = mesh.peer(index).client().id();
    for (GroupId ledger : ledgers()) {
      Request transfer =
          post("/v1/consensus/" + ledger.value() + "/transfer", "{'to':'" + id + "'}");
      await(id + " leads " + ledger)
          .pollDelay(Duration.ZERO)
          .atMost(TestPeer.TIMEOUT)
          .until(() -> {
            send(transfer);
            return target.client().leader(ledger).filter(id::equals).isPresent();
          });
    }
  }

  // ---- calls

  /** Sends a request once. */
  Answer send(Request request) {
    return new SampleClient(target.address().base().getPort(), 0, Map.of()).send(request).join();
  }

  /** Repeats a request until a peer answers it, with whatever status below 500. */
  Answer repeat(Request request) {
    return answerTo(request, it -> it.status() != 0 && it.status() < 500);
  }

  /** Repeats a request until a peer answers it, and checks that it has succeeded. */
  JsonNode call(Request request) {
    Answer answer = repeat(request);
    assertEquals(2, answer.status() / 100, () -> request + " was answered with " + answer);
    return answer.body();
  }

  /** Repeats a request until it succeeds with the wanted body. */
  JsonNode until(Request request, Predicate<JsonNode> isWanted) {
    return answerTo(request, it -> it.status() == 200 && isWanted.test(it.body())).body();
  }

  private Answer answerTo(Request request, Predicate<Answer> isWanted) {
    return await(request.toString())
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .atMost(TestPeer.TIMEOUT)
        .until(() -> send(request), isWanted);
  }

  /** Submits a task. In its further fields, each {@code '} stands for {@code "}. */
  void submit(String id, String kind, String fields) {
    call(post("/v1/tasks", "{'id':'%s','kind':'%s'%s}".formatted(id, kind, fields)));
  }

  JsonNode awaitTask(String id, String status) {
    return until(get("/v1/tasks/" + id), task -> task.path("status").asText().equals(status));
  }

  /** Waits until the reason why a task waits has a text, and notes the task's steps. */
  void awaitWaiting(String id, String reason) {
    until(get("/v1/tasks/" + id), task -> task.path("why").asText().contains(reason))
        .path("steps")
        .forEach(step -> journal.noteShown(id, step.path("name").asText()));
  }

  /** Waits until a task has completed, once and with this result. */
  void assertResult(String id, String expected) {
    JsonNode task = awaitTask(id, "completed");
    assertEquals(expected, task.path("result").asText(), id);
    List<String> history = task.path("history").findValuesAsText("status");
    assertEquals(1, history.stream().filter("completed"::equals).count(), task::toString);
  }

  void awaitLevel(int level) {
    until(get("/v1/upgrade"), upgrade -> upgrade.path("level").asInt() == level);
  }

  // ---- the journal

  void awaitRun(String id, String step) {
    await(id + " has run " + step)
        .atMost(TestPeer.TIMEOUT.multipliedBy(2))
        .until(() -> journal.hasRun(id, step));
  }

  void assertThatNoFinishedStepRanAgain() throws IOException {
    assertEquals(List.of(), journal.repeatedSteps(), "finished steps have run again");
  }

  @Override
  public void close() {
    killAll();
  }
}
