package dev.mesh.multijvm.trust;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Operators change the replicas and keys of pBFT with {@code mesh trust}, while requests run. */
@Tag("lane2")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class TrustChangeIT {
  @TempDir private Path folder;
  private final List<Party> all = new ArrayList<>();
  private final List<Party> replicas = new ArrayList<>();
  private final List<Sender> senders = new ArrayList<>();
  private Party client;

  @BeforeEach
  void startFourReplicasAndAClient() throws IOException {
    for (int i = 1; i <= 4; i++) {
      replicas.add(party("p" + i, true));
    }
    client = party("c", false);
    Path list = Files.write(folder.resolve("list"), all.stream().map(it -> it.line).toList());
    for (Party party : all) {
      party.start(list);
    }
    all.forEach(Party::awaitStarted);
  }

  @AfterEach
  void killAll() {
    all.forEach(it -> it.peer.close());
  }

  @Test
  void replacesAReplicaUnderLoadAndRunsEachRequestOnce() throws IOException {
    replaceUnderLoad(1);
    assertHas("[p2, p3, p4, p5] in place of [p1, p2, p3, p4]", client.mesh(0, "events"));
  }

  @Test
  @Tag("long")
  void replacesAllFourReplicasUnderLoadAndRunsEachRequestOnce() throws IOException {
    replaceUnderLoad(4);
    assertHas("[p5, p6, p7, p8] in place of [p4, p5, p6, p7]", client.mesh(0, "events"));
  }

  private void replaceUnderLoad(int count) throws IOException {
    String decision =
        client.mesh(0, "propose", "deploy", "--protocol=pbft", "--deadline=1h").strip();
    replicas.subList(0, 3).forEach(it -> it.mesh(0, "vote", decision, "yes"));
    List<Long> waits = new ArrayList<>();
    for (int epoch = 1; epoch <= count; epoch++) {
      String open = client.mesh(0, "propose", "wait", "--protocol=pbft", "--deadline=1h").strip();
      replaceOldest(epoch);
      waits.add(longestWaitMillis());
      checkEndedByChange(open);
    }
    long requests = checkEachRanOnce();
    System.out.printf(
        "%d requests; the longest wait was %d ms (goal: 5000); by replacement %s%n",
        requests, Collections.max(waits), waits);

    assertHas("approved", client.mesh(0, "decision", decision));
    client.eventually(() ->
        assertEquals(
            IntStream.rangeClosed(1, count).boxed().toList(),
            client.events("replicas-changed").stream()
                .map(it -> it.path("epoch").asInt())
                .toList()));
  }

  /** Asks a client, the oldest replica, and the newest one, which has only fetched the state. */
  private void checkEndedByChange(String decision) {
    String reason = "the replicas or keys of pBFT changed while the decision was open";
    String lookUp =
        """
        {"jsonrpc": "2.0", "id": 1, "method": "tools/call",
         "params": {"name": "daa_consensus", "arguments": {"proposal_id": "%s"}}}
        """
            .formatted(decision);
    for (Party it : List.of(client, replicas.get(0), replicas.get(3))) {
      String shown = it.mesh(0, "decision", decision);
      assertHas("expired", shown);
      assertHas(reason, shown);
      it.eventually(() ->
          assertHas(reason, it.peer.client().post("/mcp?agent=eve", lookUp).body().toString()));
    }
    assertHas("has expired: " + reason, replicas.get(0).mesh(1, "vote", decision, "yes"));
  }

  private void replaceOldest(int epoch) throws IOException {
    Party old = replicas.remove(0);
    Party next = party("p" + (4 + epoch), true);
    Path list = listWith(old.line, next.line);
    next.start(list);
    next.awaitStarted();
    Collections.nCopies(4, client).forEach(this::sendAt);
    replicas.forEach(this::sendAt);
    senders.forEach(Sender::awaitProgress);
    replicas.forEach(it -> it.mesh(0, "trust", "approve", list));
    replicas.add(next);
    old.awaitSettled(epoch, "retired");
    old.peer.kill();
    replicas.forEach(it -> it.awaitSettled(epoch, "replica"));
    sendAt(next);
    senders.forEach(Sender::awaitProgress);
    senders.forEach(Sender::stop); // the load would starve the start of the next JVM
  }

  @Test
  @Tag("long")
  void rotatesAKeyAndTakesBackAReplicaThatHasLostItsKey() throws IOException {
    Party rotating = replicas.get(1);
    sendAt(client);
    sendAt(rotating);
    String line = rotating.mesh(0, "trust", "next-key").strip();
    assertHas("3f + 1", rotating.mesh(2, "trust", "approve", listWith(rotating.line, "")));
    Path list = listWith(rotating.line, line);
    rotating.mesh(0, "trust", "approve", list);
    rotating.eventually(
        () -> assertHas("has the approvals of [p2], and needs 3", rotating.mesh(0, "status")));
    rotating.mesh(0, "trust", "withdraw");
    rotating.eventually(() -> assertFalse(rotating.mesh(0, "trust", "status").contains(line)));
    replicas.subList(0, 3).forEach(it -> it.mesh(0, "trust", "approve", list));
    replicas.forEach(it -> it.awaitSettled(1, "replica"));
    senders.forEach(Sender::awaitProgress);
    assertHas(line, client.mesh(0, "trust", "list"));

    senders.stream().filter(it -> it.party == rotating).forEach(Sender::stop);
    rotating.peer.kill();
    rotating.peer.start(); // with the first list, which has its old key
    rotating.awaitStarted();

    Party lost = replicas.remove(0);
    lost.peer.kill();
    Party witness = replicas.get(1);
    witness.eventually(() -> assertFalse(witness.events("view-changed").isEmpty()));
    Party back = party("p1", true);
    Path withNewKey = listWith(lost.line, back.line);
    back.start(withNewKey);
    back.awaitStarted();
    replicas.forEach(it -> it.mesh(0, "trust", "approve", withNewKey));
    replicas.add(back);
    replicas.forEach(it -> it.awaitSettled(2, "replica"));
    senders.forEach(Sender::awaitProgress);
    checkEachRanOnce();
  }

  private Party party(String name, boolean isReplica) throws IOException {
    Party party = new Party(name, isReplica, Files.createTempDirectory(folder, name + "-"));
    all.add(party);
    return party;
  }

  private void sendAt(Party party) {
    party.eventually(party::counts);
    senders.add(new Sender(party.peer.name() + "-" + senders.size(), party));
  }

  private Path listWith(String oldLine, String newLine) throws IOException {
    String list = replicas.get(0).mesh(0, "trust", "list");
    assertHas(oldLine, list);
    return Files.writeString(
        Files.createTempFile(folder, "list", ""), list.replace(oldLine, newLine));
  }

  private long longestWaitMillis() {
    return senders.stream().mapToLong(it -> it.takeLongestWait().toMillis()).max().orElseThrow();
  }

  /** Stops the load, compares each replica with the senders, and returns the number of requests. */
  private long checkEachRanOnce() {
    Map<String, Long> sent = new TreeMap<>();
    senders.forEach(it -> sent.put(it.name, it.stop()));
    for (Party it : replicas) {
      it.eventually(() -> assertEquals(sent.toString(), it.counts()));
      it.eventually(() -> it.mesh(0, "status"));
      assertHas("no evidence", it.mesh(0, "consensus", "evidence"));
    }
    return sent.values().stream().mapToLong(Long::longValue).sum();
  }
}
