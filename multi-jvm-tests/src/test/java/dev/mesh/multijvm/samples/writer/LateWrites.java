package dev.mesh.multijvm.samples.writer;

import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static dev.mesh.multijvm.samples.writer.Request.put;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.samples.writer.SampleClient.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Kills the peers when all of them have some entries in their logs, and none has applied them. The
 * leader sends the entries while its followers are frozen. Then each follower runs alone, stores
 * the entries, and is killed. The build that opens the sample must commit and apply them.
 */
public final class LateWrites {
  /** The texts by which the entries can be found in the logs. */
  public static final List<String> MARKS =
      List.of("late-value", "late-task", "late-lock", "late-decision", "late-event", "late-note");

  /** The time for a peer to store entries. Nothing shows its progress while it has no majority. */
  private static final Duration PAUSE = Duration.ofMillis(1200);

  private static final int MAX_TRANSFER_ROUNDS = 20;

  private LateWrites() {}

  static void sendAndKill(SampleClient leader, Processes processes, String session)
      throws InterruptedException {
    // The first write to a group opens a session or claims the journal, which needs a majority.
    leader.call(put("/v1/memory/late/brief?ttl=30s", "expires while the mesh is stopped"));
    leader.call(post("/diary/replicated/late", "early"));
    takeLeaderships(leader);
    processes.signal(1, "STOP");
    processes.signal(2, "STOP");
    List<CompletableFuture<Answer>> answers = requests(session).stream().map(leader::send).toList();
    Thread.sleep(PAUSE.toMillis());
    if (answers.stream().anyMatch(CompletableFuture::isDone)) {
      throw new IllegalStateException(
          "a write was answered without a majority: %s; run the script again"
              .formatted(answers.stream().map(it -> it.getNow(null)).toList()));
    }
    processes.signal(0, "STOP");
    for (int follower = 1; follower < SampleMesh.PEERS; follower++) {
      processes.signal(follower, "CONT");
      Thread.sleep(PAUSE.toMillis());
      processes.kill(follower);
    }
    processes.kill(0);
  }

  private static List<Request> requests(String session) {
    return List.of(
        put("/v1/memory/late/key", "late-value"),
        post("/v1/tasks", "{'id':'late-task','kind':'stamp'}"),
        post("/v1/locks/late-lock", "{'session':'" + session + "'}"),
        post("/v1/decisions", "{'id':'late-decision','body':'ship it','voters':['ada']}"),
        post("/diary/replicated/late", "late-event"),
        post("/notebook/raft", "late-note"));
  }

  /**
   * Makes a peer the leader of all Raft groups. The mesh moves each leadership back once, and then
   * leaves that group alone for some seconds.
   */
  private static void takeLeaderships(SampleClient peer) throws InterruptedException {
    String self = peer.call(get("/v1/health")).path("peer").asText();
    for (int round = 0; round < MAX_TRANSFER_ROUNDS; round++) {
      List<CompletableFuture<Answer>> transfers = new ArrayList<>();
      for (JsonNode group : peer.call(get("/v1/consensus"))) {
        String number = group.path("group").asText();
        if (number.matches("[1-9]\\d{0,4}") && !group.path("leader").asText().equals(self)) {
          transfers.add(
              peer.send(post("/v1/consensus/" + number + "/transfer", "{'to':'" + self + "'}")));
        }
      }
      if (transfers.isEmpty()) {
        return;
      }
      transfers.forEach(CompletableFuture::join);
      Thread.sleep(PAUSE.toMillis());
    }
    throw new IllegalStateException(self + " does not keep the leaderships; run the script again");
  }
}
