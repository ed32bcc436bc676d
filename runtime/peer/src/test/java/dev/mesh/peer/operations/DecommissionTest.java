package dev.mesh.peer.operations;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.machine.directory.DirectoryAnswer;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.raft.log.Membership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DecommissionTest {
  private static final PeerId SELF = new PeerId("self");
  private static final PeerId OTHER = new PeerId("other");
  private static final PeerId THIRD = new PeerId("third");
  private static final DirectoryCommand LEAVE = new DirectoryCommand.Leave(SELF);

  /** Long enough for several checks of the directory. */
  private static final Duration SOME_CHECKS = Duration.ofSeconds(1);

  private final ActorTestKit kit = ActorTestKit.create();
  private final List<DirectoryCommand> asked = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Optional<String>> outcome = new CompletableFuture<>();
  private volatile Directory directory = directory(Optional.of(Directory.PeerStatus.ACTIVE));
  private volatile CompletionStage<DirectoryAnswer> answer =
      CompletableFuture.completedStage(new DirectoryAnswer(2, Optional.empty(), Optional.empty()));

  /** Whether group 0 has recorded that the peer leaves. */
  private volatile boolean recorded;

  private volatile Set<PeerId> reachable = Set.of(SELF, OTHER);

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private ActorRef<Decommission.Command> leaving() {
    return kit.spawn(
        Decommission.create(
            new Decommission.Environment(
                SELF, () -> directory, () -> reachable, () -> false, this::propose, outcome)));
  }

  private CompletionStage<DirectoryAnswer> propose(DirectoryCommand command) {
    asked.add(command);
    if (recorded) {
      directory = directory(Optional.of(Directory.PeerStatus.LEAVING));
    }
    return answer;
  }

  /** Returns a directory of two peers, or of one if {@code self} is empty. */
  private static Directory directory(Optional<Directory.PeerStatus> self) {
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>();
    peers.put(OTHER, new PeerEntry("127.0.0.1:2", "z", Directory.PeerStatus.ACTIVE));
    self.ifPresent(state -> peers.put(SELF, new PeerEntry("127.0.0.1:1", "z", state)));
    return new Directory(1, 1, peers, new TreeMap<>());
  }

  /** Returns a directory of three peers that all hold group 0. */
  private static Directory withGroup() {
    Directory two = directory(Optional.of(Directory.PeerStatus.LEAVING));
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>(two.peers());
    peers.put(THIRD, new PeerEntry("127.0.0.1:3", "z", Directory.PeerStatus.ACTIVE));
    Membership all = Membership.of(List.of(SELF, OTHER, THIRD));
    SortedMap<GroupId, GroupEntry> groups =
        new TreeMap<>(Map.of(GroupId.META, new GroupEntry("", all, 1)));
    return new Directory(1, 1, peers, groups);
  }

  @Test
  void proposesOnceAndWaitsUntilThePeerIsNoLongerRegistered() {
    recorded = true;
    ActorRef<Decommission.Command> leaving = leaving();
    await().until(() -> !asked.isEmpty());
    await().pollDelay(SOME_CHECKS).until(() -> true);
    assertEquals(List.of(LEAVE), asked);
    assertFalse(outcome.isDone());

    directory = directory(Optional.empty());
    assertEquals(Optional.empty(), outcome.join());
    kit.createTestProbe().expectTerminated(leaving);
  }

  @Test
  void proposesAgainWhenNobodyAnswers() {
    CompletableFuture<DirectoryAnswer> unanswered = new CompletableFuture<>();
    answer = unanswered;
    leaving();
    await().until(() -> !asked.isEmpty());
    await().pollDelay(SOME_CHECKS).until(() -> true);
    assertEquals(List.of(LEAVE), asked);
    unanswered.completeExceptionally(new IllegalStateException("no majority"));
    await().until(() -> asked.size() > 1);
    assertFalse(outcome.isDone());
  }

  @Test
  void reportsWhyThePeerCannotLeave() {
    answer =
        CompletableFuture.completedStage(
            new DirectoryAnswer(1, Optional.empty(), Optional.of("the last peer cannot leave")));
    ActorRef<Decommission.Command> leaving = leaving();
    assertEquals(Optional.of("the last peer cannot leave"), outcome.join());
    kit.createTestProbe().expectTerminated(leaving);
  }

  @Test
  void givesUpWhenUnreachablePeersBlockTheHandOver() {
    directory = withGroup();
    reachable = Set.of(SELF, OTHER, THIRD);
    ActorRef<Decommission.Command> leaving = leaving();
    await().pollDelay(SOME_CHECKS).until(() -> true);
    assertFalse(outcome.isDone());
    reachable = Set.of(SELF, OTHER);
    String why = outcome.orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join().orElseThrow();
    assertTrue(why.contains("nobody in reach can take its place"), why);
    assertEquals(List.of(), asked);
    kit.createTestProbe().expectTerminated(leaving);
  }

  @Test
  void givesUpWhenNoPeerStays() {
    recorded = true;
    ActorRef<Decommission.Command> leaving = leaving();
    await().until(() -> !asked.isEmpty());
    reachable = Set.of(SELF);
    assertEquals(
        Optional.of("no reachable peer stays in the mesh to take over its replicas"),
        outcome.join());
    kit.createTestProbe().expectTerminated(leaving);
  }
}
