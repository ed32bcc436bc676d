package dev.mesh.pbft;

import static dev.mesh.pbft.Participants.get;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.pbft.link.Contacts;
import dev.mesh.pbft.link.OwnKeys;
import dev.mesh.pbft.link.PbftTransport;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.epoch.Succession;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Changes the trust list of running services. The counter shows that each request runs once. */
@Tag("lane2")
class TrustChangesTest {
  @TempDir private Path folder;
  private Participants all;
  private String first;

  @BeforeEach
  void startFourReplicasAndAClient() throws IOException {
    all = new Participants(folder);
    first = all.lines("a", "b", "c", "d", "z");
    all.start(first, "a", "b", "c", "d", "z");
    assertEquals(1, all.count("z"));
  }

  @AfterEach
  void stopAll() {
    all.close();
  }

  /** Returns the list in force at b, without the participants whose names are these letters. */
  private String listWithout(String names) {
    return all.trust("b").list().replaceAll("(?m)^[" + names + "] .*\n", "");
  }

  private String rotating(String... names) {
    return listWithout(String.join("", names))
        + Stream.of(names)
            .map(it -> get(all.trust(it).nextKey()) + "\n")
            .collect(Collectors.joining());
  }

  private static void assertRefused(String reason, Executable call) {
    String message = assertThrows(RuntimeException.class, call).getMessage();
    assertTrue(message.contains(reason), message);
  }

  @Test
  void rotatesAllKeysUnderLoadAndRestartsWithAnyList() throws IOException {
    String next = rotating("a", "b", "c", "d", "z");
    CompletableFuture<Void> change =
        CompletableFuture.runAsync(() -> {
          all.approve(next, "b", "c", "d");
          all.awaitEpoch(1);
        });
    long count = 1;
    while (!change.isDone()) {
      assertEquals(++count, all.count("z"));
    }
    change.join();
    assertEquals(1, get(all.trust("a").approve(next)).epoch());
    TrustList.parse(next)
        .participants()
        .forEach((name, it) -> assertEquals(it.key(), all.keyIn(name.value())));
    assertFalse(Files.exists(folder.resolve("a").resolve(OwnKeys.NEXT_FILE)));
    assertRefused("are retired", () -> get(all.trust("a").approve(first)));

    String printed = all.trust("a").list();
    all.stop("a", "b", "c", "d");
    all.start(first, "a", "z");
    all.start(next, "b");
    all.start(printed, "c");
    assertEquals(count + 1, all.count("z"));
    assertRefused(
        "knows no epoch with this list", () -> all.start(all.lines("a", "b", "d", "e"), "d"));
    assertRefused("is damaged", () -> all.start(printed.replace("epoch: 1", "epoch: 2"), "d"));
  }

  @Test
  void growsAndShrinksWhileAClientAndAReplicaAreDown() throws IOException {
    all.stop("z", "d");
    String seven = all.trust("b").list() + all.lines("e", "f", "g");
    all.start(seven, "e", "f", "g");
    assertEquals(TrustStatus.Role.JOINING, all.trust("e").status().role());
    all.approve(seven, "a", "b", "c");
    all.awaitEpoch(1);
    assertEquals(2, all.count("g"));

    Bytes retired = all.keyIn("a");
    all.approve(listWithout("acg"), "a", "b", "c", "e", "f");
    all.awaitEpoch(2);
    assertNotEquals(retired, all.keyIn("a"));
    all.start(first, "a", "z");
    assertRefused("has left the trust list", () -> all.count("a"));
    assertEquals(3, all.count("z"));

    all.start(all.trust("b").list(), "d");
    all.awaitEpoch(2);
    all.stop("a", "c", "g", "f");
    assertEquals(4, all.count("d"));
    assertEquals(1, get(all.service("d").backUp(Set.of())).groups().size());
  }

  @Test
  void replacesALostKeyAndRestoresABackupOfTheNewEpoch() throws IOException {
    all.stop("a");
    assertRefused("'mesh trust approve'", () -> all.start(first, "a2"));
    String next = listWithout("a") + all.lines("a2");
    all.start(next, "a2");
    all.approve(next, "b", "c", "d");
    all.awaitEpoch(1);
    all.stop("d");
    assertEquals(2, all.count("a2"));
    assertOldKeyOfAGetsOnlyNews();

    Files.write(
        folder.resolve("backup"), get(all.service("b").backUp(Set.of())).toBytes().toArray());
    Files.writeString(folder.resolve("list-0"), first);
    Files.writeString(folder.resolve("list-1"), all.trust("b").list());
    String epochLine = listWithout("abcdz");
    all.close();
    String restoring = all.lines("a3", "b3", "c3", "d3") + "restore: backup\n";
    assertRefused("is not signed by", () -> all.start(restoring + "signed-by: list-0", "a3"));
    assertRefused("remove that line", () -> all.start(restoring + epochLine, "a3"));
    all.start(restoring + "signed-by: list-1", "a3", "b3", "c3");
    assertEquals(3, all.count("a3"));

    String withClient = all.trust("a3").list() + all.lines("z3");
    all.start(withClient, "z3", "d3");
    all.approve(withClient, "a3", "b3", "c3");
    assertEquals(4, all.count("z3"));
  }

  private record Counting(AtomicInteger messages) implements PbftTransport.Receiver {
    @Override
    public Optional<PbftMessage> verify(PeerId from, Bytes key, Bytes message) {
      return Optional.of(PbftCodec.decode(message));
    }

    @Override
    public void receive(PeerId from, List<PbftMessage> arrived, Runnable onDone) {
      messages.addAndGet(arrived.size());
      onDone.run();
    }
  }

  /** Connects to b, which sends reports of the group to the name a more often than news. */
  private void assertOldKeyOfAGetsOnlyNews() {
    PeerId name = new PeerId("a");
    SigningKey old = SigningKey.in(folder.resolve("a"));
    List<TrustList.Participant> ends =
        List.of(
            new TrustList.Participant(name, Optional.empty(), old.publicKey()),
            TrustList.parse(first).participants().get(new PeerId("b")));
    Contacts contacts = new Contacts(name, List.of(old), ends, List.of(), Optional.empty());
    AtomicInteger news = new AtomicInteger();
    AtomicInteger ofGroup = new AtomicInteger();
    try (PbftTransport retired =
        new PbftTransport(contacts, all.service("b").settings.meshName(), Optional.empty())) {
      retired.register(
          all.service("b").replicaSet(Participants.GROUP).groupId(), new Counting(ofGroup));
      retired.register(Succession.NEWS, new Counting(news));
      await().until(() -> news.get() >= 3);
    }
    assertEquals(0, ofGroup.get());
  }

  @Test
  @Tag("long")
  void goesOnAfterARestartBesideParticipantsThatKnowNoPresentKey() throws IOException {
    all.stop("d", "z");
    all.approve(rotating("a", "b", "c"), "a", "b", "c");
    all.awaitEpoch(1);
    all.start(first, "d", "z");
    String next = rotating("c");
    all.approve(next, "a", "c");
    get(all.trust("a").withdraw());
    all.start(first, "c");
    all.approve(next, "b", "a");
    assertEquals(2, all.count("b"));

    all.stop("d", "z");
    all.awaitEpoch(2);
    all.start(all.trust("b").list(), "d", "z");
    all.awaitEpoch(2);
    assertEquals(3, all.count("z"));
  }

  @Test
  void aWithdrawnApprovalDoesNotCountAndAnotherOutlastsARestart() throws IOException {
    String next = rotating("d");
    assertRefused("is no replica", () -> get(all.trust("z").approve(next)));
    String invalid = next + "y client " + "/".repeat(42) + "8=";
    assertRefused("is no Ed25519 key", () -> get(all.trust("a").approve(invalid)));
    all.approve(next, "a", "b");
    get(all.trust("a").withdraw());
    all.approve(next, "c");
    assertEquals(
        List.of(new PeerId("b"), new PeerId("c")),
        all.trust("c").status().proposals().get(0).approvedBy());
    all.start(next, "b", "d");
    all.approve(next, "a");
    all.awaitEpoch(1);

    all.stop("a");
    all.approve(rotating("b", "c", "d"), "b", "c", "d");
    all.awaitEpoch(2);
    all.start(all.trust("b").list(), "a"); // knows no key of the others but from this list
    all.awaitEpoch(2);
    all.stop("d");
    assertEquals(2, all.count("a"));
  }
}
