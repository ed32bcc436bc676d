package dev.mesh.persistence.machine.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.directory.FeatureLevels.Report;
import dev.mesh.protocols.raft.log.Membership;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryMachineTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");

  /** The number of the first group that an application creates. */
  private static final int NEXT_GROUP = 4;

  private static final GroupId ONE = new GroupId(1);
  private static final Bytes METADATA = Bytes.utf8("term 3");

  @TempDir Path folder;

  private final BlockingQueue<Directory> versions = new LinkedBlockingQueue<>();
  private Store store;
  private DirectoryMachine machine;

  @BeforeEach
  void open() {
    store = Store.open(folder.resolve("here"), StoreFixtures.settings());
    machine = open(store);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private DirectoryMachine open(Store of) {
    return DirectoryMachine.open(of, versions::add);
  }

  private static Directory initial(int slicedGroups, PeerId... peers) {
    TreeMap<PeerId, PeerEntry> registered = new TreeMap<>();
    for (PeerId peer : peers) {
      registered.put(peer, new PeerEntry("", "", PeerStatus.ACTIVE));
    }
    GroupEntry held = new GroupEntry("", Membership.of(List.of(peers)), 0);
    TreeMap<GroupId, GroupEntry> groups = new TreeMap<>();
    for (int group = 0; group < NEXT_GROUP; group++) {
      groups.put(new GroupId(group), held);
    }
    return new Directory(0, slicedGroups, registered, groups);
  }

  private static DirectoryCommand.FoundMesh foundMesh(PeerId... peers) {
    return new DirectoryCommand.FoundMesh(initial(2, peers));
  }

  private DirectoryAnswer apply(DirectoryCommand command) {
    return applyAll(command).get(0);
  }

  private List<DirectoryAnswer> applyAll(DirectoryCommand... commands) {
    List<Bytes> encoded = List.of(commands).stream().map(DirectoryCommand::encode).toList();
    return machine.apply(machine.appliedIndex() + 1, encoded).stream()
        .map(DirectoryAnswer::decode)
        .toList();
  }

  private void assertRefused(DirectoryCommand command, String why) {
    Directory before = machine.directory();
    DirectoryAnswer answer = apply(command);
    assertTrue(answer.refusal().orElse("").contains(why), answer.toString());
    assertEquals(before, machine.directory());
  }

  /** Applies a command twice: the second time it changes nothing and gets the same answer. */
  private void assertDoneOnce(DirectoryCommand command) {
    DirectoryAnswer answer = apply(command);
    assertTrue(answer.isDone(), answer.toString());
    Directory after = machine.directory();
    assertEquals(answer.version(), after.version());
    assertEquals(answer, apply(command));
    assertEquals(after, machine.directory());
  }

  @Test
  void aMeshIsFoundedOnceWithAFixedNumberOfGroups() {
    assertRefused(new DirectoryCommand.Leave(A), "not founded");
    assertRefused(new DirectoryCommand.FoundMesh(initial(0, A)), "0 sliced Raft groups");
    assertDoneOnce(foundMesh(A, B, C));
    assertEquals(1, machine.directory().version());
    assertEquals(2, machine.directory().slicedGroups());
    assertRefused(new DirectoryCommand.FoundMesh(initial(3, A, B, C)), "2 sliced Raft groups");
  }

  @Test
  void registersPeersAndUpdatesTheirAddresses() {
    apply(foundMesh(A));
    assertDoneOnce(new DirectoryCommand.Register(B, "there:1", "north"));
    assertDoneOnce(new DirectoryCommand.Register(B, "there:2", "north"));
    assertEquals(
        new PeerEntry("there:2", "north", PeerStatus.ACTIVE), machine.directory().peers().get(B));
    assertEquals(3, machine.directory().version());
    assertRefused(new DirectoryCommand.Register(B, "there:1", "z".repeat(256)), "255");
  }

  @Test
  void aNewPeerReplacesTheOneWithTheSameNameAndAddress() {
    PeerId old = PeerId.of("c", 1);
    PeerId replacement = PeerId.of("c", 2);
    apply(foundMesh(A, B, old));
    apply(new DirectoryCommand.Register(old, "there:1", "north"));
    apply(new DirectoryCommand.Leave(old));
    assertDoneOnce(new DirectoryCommand.Register(replacement, "there:1", "south"));
    assertEquals(Set.of(A, B, replacement), machine.directory().peers().keySet());
    assertEquals(
        new PeerEntry("there:1", "south", PeerStatus.ACTIVE),
        machine.directory().peers().get(replacement));
    assertRefused(new DirectoryCommand.Register(old, "there:2", ""), "c-00000001 was replaced");
  }

  @Test
  void aNewPeerWithOnlyTheSameNameOrAddressReplacesNobody() {
    apply(foundMesh(A));
    apply(new DirectoryCommand.Register(PeerId.of("c", 1), "there:1", ""));
    apply(new DirectoryCommand.Register(PeerId.of("c", 2), "there:2", ""));
    apply(new DirectoryCommand.Register(PeerId.of("d", 1), "there:1", ""));
    assertEquals(4, machine.directory().peers().size());
  }

  @Test
  void refusesAStampThatIsOlderThanTheRecordedOne() {
    apply(foundMesh(A));
    assertDoneOnce(new DirectoryCommand.Stamp(A, 7));
    assertDoneOnce(new DirectoryCommand.Register(A, "there:1", "north"));
    assertRefused(
        new DirectoryCommand.Stamp(A, 6), "older copy: it has stamp 6, and later it had 7");
    assertRefused(new DirectoryCommand.Stamp(B, 1), "b is no longer registered");
  }

  @Test
  void limitsTheNumberOfPeers() {
    apply(foundMesh(A));
    for (int i = 1; i < DirectoryRules.MAX_PEERS; i++) {
      assertTrue(
          apply(new DirectoryCommand.Register(new PeerId("p" + i), "there:1", "z")).isDone());
    }
    assertRefused(new DirectoryCommand.Register(B, "there:1", "z"), "1000 peers");
    assertTrue(apply(new DirectoryCommand.Register(new PeerId("p1"), "there:2", "z")).isDone());
  }

  @Test
  void aDrainedPeerKeepsItsReplicasButGetsNoTasks() {
    apply(foundMesh(A, B));
    assertDoneOnce(new DirectoryCommand.Drain(B, true));
    assertFalse(machine.directory().takesTasks(B));
    assertEquals(Set.of(A, B), machine.directory().ringZones().keySet());
    assertDoneOnce(new DirectoryCommand.Drain(B, false));
    assertTrue(machine.directory().takesTasks(B));
    assertRefused(new DirectoryCommand.Drain(C, true), "[a, b]");
    apply(new DirectoryCommand.Leave(B));
    assertRefused(new DirectoryCommand.Drain(B, false), "is leaving the mesh");
    assertFalse(machine.directory().takesTasks(B));
  }

  @Test
  void removesALeavingPeerOnlyWhenItHoldsNoReplica() {
    apply(foundMesh(A, B));
    assertDoneOnce(new DirectoryCommand.Leave(B));
    assertDoneOnce(new DirectoryCommand.Register(B, "there:2", ""));
    assertEquals(PeerStatus.LEAVING, machine.directory().peers().get(B).state());
    assertRefused(new DirectoryCommand.Leave(A), "no other peer stays");
    assertRefused(new DirectoryCommand.Leave(C), "[a, b]");
    assertRefused(new DirectoryCommand.Remove(B), "member of the Raft groups [");
    for (int group = 0; group < NEXT_GROUP; group++) {
      apply(new DirectoryCommand.MembersChanged(new GroupId(group), Membership.of(List.of(A)), 9));
    }
    assertDoneOnce(new DirectoryCommand.Remove(B));
    assertEquals(List.of(A), List.copyOf(machine.directory().peers().keySet()));
  }

  @Test
  void forgetsPeersAndRestartsGroupsThatLostAllMembers() {
    apply(foundMesh(A, B, C));
    apply(new DirectoryCommand.MembersChanged(ONE, Membership.of(List.of(B, C)), 9));
    assertDoneOnce(new DirectoryCommand.Forget(List.of(B, C)));
    Directory left = machine.directory();
    assertEquals(Set.of(A), left.peers().keySet());
    GroupEntry alone = new GroupEntry("", Membership.of(List.of(A)), 0);
    assertEquals(alone, left.groups().get(GroupId.META));
    assertEquals(alone, left.groups().get(ONE));
    assertRefused(new DirectoryCommand.Forget(List.of(A)), "no active peer");
  }

  @Test
  void ignoresMembersOlderThanTheRecordedOnes() {
    apply(foundMesh(A));
    Membership two = new Membership(List.of(A), List.of(B));
    assertDoneOnce(new DirectoryCommand.MembersChanged(ONE, two, 7));
    long version = machine.directory().version();
    apply(new DirectoryCommand.MembersChanged(ONE, Membership.of(List.of(C)), 6));
    assertEquals(version, machine.directory().version());
    assertEquals(new GroupEntry("", two, 7), machine.directory().groups().get(ONE));
    assertRefused(new DirectoryCommand.MembersChanged(new GroupId(9), two, 1), "Raft group 9");
  }

  @Test
  void createsOneGroupForEachName() {
    apply(foundMesh(A, B, C));
    DirectoryAnswer answer = apply(new DirectoryCommand.CreateGroup("orders/eu"));
    GroupId group = answer.group().orElseThrow();
    assertEquals(new GroupId(NEXT_GROUP), group);
    assertEquals(answer, apply(new DirectoryCommand.CreateGroup("orders/eu")));
    assertEquals(
        Optional.of(new GroupId(NEXT_GROUP + 1)),
        apply(new DirectoryCommand.CreateGroup("others")).group());
    assertEquals(Optional.of(group), machine.directory().groupNamed("orders/eu"));
    assertEquals(
        Membership.of(List.of(A, B, C)), machine.directory().groups().get(group).members());
    assertRefused(new DirectoryCommand.CreateGroup(""), "''");
    assertRefused(new DirectoryCommand.CreateGroup("a b"), "'a b'");
  }

  @Test
  void commandsSeeTheChangesOfEarlierOnesInTheSameEntry() {
    List<DirectoryAnswer> answers =
        applyAll(
            foundMesh(A, B),
            new DirectoryCommand.Leave(A),
            new DirectoryCommand.Leave(B),
            new DirectoryCommand.CreateGroup("g"));
    assertEquals(
        List.of(true, true, false, true), answers.stream().map(DirectoryAnswer::isDone).toList());
    assertEquals(List.of(1L, 2L, 2L, 3L), answers.stream().map(DirectoryAnswer::version).toList());
    assertEquals(1, versions.size());
    assertEquals(machine.directory(), versions.peek());
  }

  @Test
  void stopsAtCommandsThatItCannotReadInFull() {
    Bytes whole = new DirectoryCommand.Register(A, "there:1", "north").encode();
    for (int length = 0; length < whole.length(); length++) {
      List<Bytes> cut = List.of(whole.slice(0, length));
      assertThrows(MalformedException.class, () -> open(store).apply(1, cut));
    }
    byte[] unknownFormat = whole.toArray();
    unknownFormat[0] = 9;
    long next = machine.appliedIndex() + 1;
    List<Bytes> unknown = List.of(Bytes.wrap(unknownFormat));
    assertThrows(UnreadableCommandException.class, () -> machine.apply(next, unknown));
    assertThrows(IllegalStateException.class, () -> machine.apply(next, List.of(whole)));
  }

  @Test
  void raisesTheLevelWhenTheLastPeerThatHoldsItBackIsGone() {
    apply(foundMesh(A, B));
    apply(new DirectoryCommand.Register(C, "there:1", "north"));
    assertRefused(report(new PeerId("stranger")), "not one of the peers");
    assertDoneOnce(new DirectoryCommand.HoldLevel(true));
    assertDoneOnce(report(A));
    assertDoneOnce(report(B));
    assertDoneOnce(new DirectoryCommand.HoldLevel(false));
    assertEquals(1, machine.directory().levels().raise().target(), "c has not reported");
    apply(new DirectoryCommand.Remove(C));
    assertDoneOnce(report(A));
    assertEquals(1, machine.directory().levels().current());
    assertDoneOnce(report(B));
    assertEquals(2, machine.directory().levels().current());
  }

  /** Returns the report of a build with level 2, which confirms any raise under way. */
  private DirectoryCommand report(PeerId peer) {
    long round = machine.directory().levels().raise().round();
    return new DirectoryCommand.ReportBuild(new Report(peer, new Build("2.0", 1, 2), round));
  }

  @Test
  void foundsARestoredMeshAtItsLevel() {
    apply(new DirectoryCommand.FoundMesh(initial(2, A).startingAt(3)));
    apply(new DirectoryCommand.CreateGroup("g"));
    assertEquals(3, machine.directory().levels().current());
  }

  @Test
  void keepsTheDirectoryAcrossARestart() {
    apply(foundMesh(A, B));
    apply(new DirectoryCommand.CreateGroup("g"));
    machine.advance(3);
    Directory before = machine.directory();
    store.close();
    store = Store.open(folder.resolve("here"), StoreFixtures.settings());
    machine = open(store);
    assertEquals(before, machine.directory());
    assertEquals(3, machine.appliedIndex());
  }

  @Test
  void answersAQueryOnlyWithANewerDirectory() {
    assertEquals(Optional.empty(), ask(0));
    apply(foundMesh(A));
    assertEquals(Optional.of(machine.directory()), ask(0));
    assertEquals(Optional.empty(), ask(1));
    CompletableFuture<Bytes> none = machine.query(Bytes.EMPTY).toCompletableFuture();
    assertThrows(CompletionException.class, none::join);
  }

  private Optional<Directory> ask(long version) {
    Bytes query = new DirectoryQuery(version).encode();
    return DirectoryQuery.decodeAnswer(machine.query(query).toCompletableFuture().join());
  }

  @Test
  void installsASnapshotAtAnotherPeer() {
    apply(foundMesh(A, B, C));
    apply(new DirectoryCommand.CreateGroup("g"));
    versions.clear();
    try (Store there = Store.open(folder.resolve("there"), StoreFixtures.settings())) {
      DirectoryMachine other = open(there);
      other.apply(1, List.of(foundMesh(C).encode()));
      versions.clear();
      install(other);
      assertEquals(machine.directory(), other.directory());
      assertEquals(machine.directory(), versions.poll());
      assertEquals(machine.appliedIndex(), other.appliedIndex());
      assertEquals(METADATA, other.snapshotMetadata());
      Bytes next = new DirectoryCommand.Leave(A).encode();
      assertEquals(machine.apply(3, List.of(next)), other.apply(3, List.of(next)));
    }
  }

  @Test
  void lateCopiesDoNotUndoLaterCommandsAlsoAfterASnapshot() {
    apply(foundMesh(A, B, C));
    List<Bytes> copies =
        List.of(
            new DirectoryCommand.Drain(A, true).toProposal(),
            new DirectoryCommand.HoldLevel(true).toProposal());
    List<Bytes> answers = machine.apply(2, copies);
    assertEquals(PeerStatus.DRAINING, machine.directory().peers().get(A).state());
    machine.apply(
        3,
        List.of(
            new DirectoryCommand.Drain(A, false).toProposal(),
            new DirectoryCommand.HoldLevel(false).toProposal()));
    Directory undone = machine.directory();
    assertEquals(PeerStatus.ACTIVE, undone.peers().get(A).state());
    try (Store there = Store.open(folder.resolve("there"), StoreFixtures.settings())) {
      DirectoryMachine other = open(there);
      install(other);
      for (DirectoryMachine replica : List.of(machine, other)) {
        assertEquals(answers, replica.apply(4, copies));
        assertEquals(undone, replica.directory());
      }
    }
  }

  /** Sends the state chunk by chunk. The query first waits until everything applied is written. */
  private void install(DirectoryMachine other) {
    SnapshotWriter writer = other.beginInstall();
    assertEquals(Optional.of(machine.directory()), ask(0));
    try (SnapshotReader reader = machine.openSnapshot()) {
      SnapshotReader.Chunk chunk;
      do {
        chunk = reader.read(writer.nextOffset(), 100);
        writer.write(writer.nextOffset(), chunk.bytes()).toCompletableFuture().join();
      } while (!chunk.last());
    }
    writer.finish(METADATA).toCompletableFuture().join();
  }
}
