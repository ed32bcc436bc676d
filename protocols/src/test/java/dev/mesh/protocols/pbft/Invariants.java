package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.ViewChange;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The guarantees of pBFT, checked against everything that correct replicas and clients do. */
final class Invariants {
  private record RequestId(Lane lane, long number) {}

  private record Execution(long sequence, Bytes answer) {}

  private record Ballot(PeerId signer, Phase phase, long view, long sequence) {}

  private final Set<Request> issued = new HashSet<>();
  private final Map<Long, Bytes> decided = new HashMap<>();
  private final Map<RequestId, Execution> executions = new HashMap<>();
  private final Map<Ballot, Bytes> ballots = new HashMap<>();
  private final Map<PeerId, Long> promisedViews = new HashMap<>();

  void onIssued(Request request) {
    issued.add(request);
  }

  void onDelivered(long sequence, RequestBatch batch, List<Reply> replies) {
    assertEquals(
        decided.computeIfAbsent(sequence, any -> batch.digest()),
        batch.digest(),
        "one value for a number");
    assertTrue(issued.containsAll(batch.requests()), "only requests of clients are ordered");
    for (Reply reply : replies) {
      Execution execution = new Execution(sequence, reply.answer());
      assertEquals(
          executions.computeIfAbsent(new RequestId(reply.lane(), reply.number()), any -> execution),
          execution,
          "a request is executed once, with the same answer everywhere");
    }
  }

  void onAccepted(Reply reply) {
    Execution execution = executions.get(new RequestId(reply.lane(), reply.number()));
    assertTrue(
        execution != null && execution.answer().equals(reply.answer()),
        "a client accepts only true answers");
  }

  void onSent(PeerId replica, PbftMessage message) {
    if (message instanceof PrePrepare it) {
      onSent(replica, it.signed());
    } else if (message instanceof ViewChange it) {
      promisedViews.merge(replica, it.view(), Math::max);
    } else if (message instanceof SignedVote it && it.signer().equals(replica)) {
      Vote vote = it.vote();
      Bytes earlier =
          ballots.putIfAbsent(
              new Ballot(replica, vote.phase(), vote.view(), vote.sequence()), vote.digest());
      assertTrue(
          earlier == null || earlier.equals(vote.digest()), "a replica never contradicts itself");
      assertTrue(
          earlier != null
              || vote.phase() == Phase.CHECKPOINT
              || vote.view() >= promisedViews.getOrDefault(replica, 0L),
          "a replica does not vote in a view that it has left");
    }
  }

  static void checkBounds(PbftState state, RecordDisk disk) {
    assertTrue(state.log.size() <= state.limits.window(), "the log stays within the watermarks");
    assertTrue(disk.records.size() <= 2 * state.limits.window() + 10, "the disk is collected");
  }

  long lastSequence() {
    return decided.size();
  }

  long hash() {
    return decided.hashCode();
  }
}
