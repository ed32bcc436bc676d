package dev.mesh.cli.node;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.FeatureLevels;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades three peers to the {@link NextBuild}, one by one, while a client writes. */
@Tag("lane2")
class RollingUpgradeTest {
  private static final String THIS_BUILD = "";
  private static final String NEXT_BUILD = NextBuild.SETTINGS;
  private static final int OLD_LEVEL = NextBuild.LEVEL - 1;
  private static final List<String> MEMBERS = List.of("a", "b", "c");

  /** The pause between two writes. */
  private static final long PAUSE_NANOS = 20_000_000;

  @TempDir Path folder;

  private final Map<String, Integer> ports = new HashMap<>();
  private final Map<String, TestNode> peers = new ConcurrentHashMap<>();
  private final Set<String> written = ConcurrentHashMap.newKeySet();
  private volatile boolean isWriting = true;

  @AfterEach
  void stop() {
    isWriting = false;
    peers.values().parallelStream().forEach(peer -> peer.node().abort());
  }

  @Test
  void foundsAMeshAtTheHighestLevelOfItsBuild() {
    ports.put("a", Ports.free());
    start("a", "mesh.expect = 1");
    mesh("a");

    assertEquals(FeatureGate.THIS_BUILD.maxLevel(), gateAt("a").level());
    assertEquals(0, levelsAt("a").raise().round(), "the level has not had to rise");
  }

  @Test
  void raisesTheLevelWhenAllPeersSupportItAndNobodyHoldsIt() {
    MEMBERS.forEach(name -> ports.put(name, Ports.free()));
    MEMBERS.forEach(name -> start(name, THIS_BUILD));
    MEMBERS.forEach(this::mesh);
    CompletableFuture<Void> writes = CompletableFuture.runAsync(this::write);

    assertHas("the level is held", peers.get("a").run(0, "upgrade --hold"));
    MEMBERS.forEach(name -> restart(name, NEXT_BUILD));
    assertHas("raises it to %d for good".formatted(NextBuild.LEVEL), upgradeAt("c"));
    assertHas("level   %d, held".formatted(OLD_LEVEL), statusAt("c"));
    assertNewCommandIsRefused();

    restart("c", THIS_BUILD);
    assertHas("next (2 peers)", statusAt("c"));
    assertHas(
        "[%s] run the newer".formatted(mesh("c").self()),
        peers.get("b").run(0, "upgrade --release"));
    assertEquals(OLD_LEVEL, levelsAt("b").current());

    restart("c", NEXT_BUILD);
    MEMBERS.forEach(name -> until(() -> gateAt(name).level() == NextBuild.LEVEL));
    gateAt("a").require(NextBuild.LEVEL);
    assertAllReplicasAnswer("done");

    isWriting = false;
    writes.join();
    assertHasAllWrites("c");
    assertBackupKeepsTheLevel();
    assertOldBuildStops("newcomer");
    peers.get("c").close();
    assertOldBuildStops("c");
  }

  private void assertNewCommandIsRefused() {
    ReplicatedLogException refusal =
        assertThrows(ReplicatedLogException.class, () -> gateAt("a").require(NextBuild.LEVEL));
    assertHas("the mesh is at level " + OLD_LEVEL, refusal.getMessage());
    assertAllReplicasAnswer("refused");
  }

  /** Proposes the new command without asking the gate. */
  private void assertAllReplicasAnswer(String expected) {
    NextBuild.ANSWERS.clear();
    ReplicatedLogExtension.get(mesh("a").system())
        .log()
        .propose(new GroupId(1), NextBuild.COMMAND)
        .toCompletableFuture()
        .join();
    until(() -> NextBuild.ANSWERS.size() >= MEMBERS.size());
    assertEquals(Set.of(expected), Set.copyOf(NextBuild.ANSWERS));
  }

  private void assertBackupKeepsTheLevel() {
    String backups = folder.resolve("backups").toString();
    peers.get("a").run(0, "backup", backups);
    assertHas(
        "not level %d; run a newer build".formatted(NextBuild.LEVEL),
        TestNode.command(1, "restore", backups, "--data=" + folder.resolve("restored")));
  }

  private void assertOldBuildStops(String name) {
    Set<?> registered = Peer.get(mesh("a").system()).state().registry();
    start(name, THIS_BUILD);
    CompletableFuture<Void> ended = peers.get(name).node().ended().toCompletableFuture();
    until(ended::isDone);
    assertHas(
        "not level %d; run a newer build".formatted(NextBuild.LEVEL),
        assertThrows(CompletionException.class, ended::join).getMessage());
    assertEquals(registered, Peer.get(mesh("a").system()).state().registry());
  }

  private void assertHasAllWrites(String name) {
    List<Listing.Keyed> stored =
        mesh(name)
            .memory("test")
            .listAll("", Consistency.LINEARIZABLE)
            .toCompletableFuture()
            .join();
    assertFalse(written.isEmpty());
    assertTrue(
        stored.stream().map(Listing.Keyed::key).collect(Collectors.toSet()).containsAll(written));
  }

  private void start(String name, String build) {
    String settings =
        """
        mesh { peer-name = %s, expect = %d, seeds = ["127.0.0.1:%d"], replication.groups = 1 }
        pekko.remote.artery.canonical.port = %d
        %s
        """
            .formatted(
                name,
                MEMBERS.contains(name) ? MEMBERS.size() : 0,
                ports.get("a"),
                ports.computeIfAbsent(name, _ -> Ports.free()),
                build);
    peers.put(name, TestNode.start(folder.resolve(name), settings));
  }

  /** Restarts a peer, and waits until the directory has its build and it takes writes. */
  private void restart(String name, String build) {
    peers.remove(name).close();
    start(name, build);
    Mesh mesh = mesh(name);
    until(() -> gateAt(name).build().equals(levelsAt(name).builds().get(mesh.self())));
    int before = written.size();
    until(() -> written.size() > before);
  }

  /** Writes new keys through all running peers. A write that fails may be lost. */
  private void write() {
    for (int i = 0; isWriting; i++) {
      String key = "k" + i;
      TestNode peer = peers.get(MEMBERS.get(i % MEMBERS.size()));
      if (peer != null) {
        peer.node()
            .mesh()
            .ifPresent(
                mesh -> mesh.memory("test").put(key, new byte[1]).thenRun(() -> written.add(key)));
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  private String upgradeAt(String name) {
    return peers.get(name).run(0, "upgrade");
  }

  /** Returns the status once the mesh is healthy. */
  private String statusAt(String name) {
    return await()
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsInstanceOf(AssertionError.class)
        .until(() -> peers.get(name).run(0, "status"), status -> status.contains("healthy"));
  }

  private Mesh mesh(String name) {
    return peers.get(name).mesh();
  }

  private FeatureLevels levelsAt(String name) {
    return Peer.get(mesh(name).system()).state().directory().levels();
  }

  private FeatureGate gateAt(String name) {
    return FeatureGate.get(mesh(name).system());
  }

  private static void until(Callable<Boolean> condition) {
    await().pollDelay(Duration.ZERO).until(condition);
  }
}
