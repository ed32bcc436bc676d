package dev.mesh.protocols.pbft;

import static dev.mesh.protocols.pbft.Messages.A;
import static dev.mesh.protocols.pbft.Messages.B;
import static dev.mesh.protocols.pbft.Messages.GROUP;
import static dev.mesh.protocols.pbft.Messages.committed;
import static dev.mesh.protocols.pbft.Messages.newView;
import static dev.mesh.protocols.pbft.Messages.prePrepare;
import static dev.mesh.protocols.pbft.Messages.prepared;
import static dev.mesh.protocols.pbft.Messages.request;
import static dev.mesh.protocols.pbft.Messages.viewChange;
import static dev.mesh.protocols.pbft.Messages.vote;
import static dev.mesh.protocols.pbft.Messages.wants;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.NewView;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.pbft.message.ViewChange;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests when a replica leaves its view, and how the next view begins. */
class ViewChangeRulesTest {
  private static final Vote PREPARE = vote(Phase.PREPARE, 0, 1, A);
  private static final Vote COMMIT = PREPARE.inPhase(Phase.COMMIT);

  private final LoneReplica primary = new LoneReplica(0);
  private final LoneReplica backup = new LoneReplica(3);

  @Test
  void theTimerRunsForTheOldestRequestAlthoughOthersAreExecuted() {
    backup.fromClient(request(0, 1), request(1, 1));
    backup.tick(Pbft.TIMEOUT_TICKS - 1);
    backup.from(0, committed(1, B));
    assertEquals(0, backup.report().wantedView());
    backup.tick(1);
    assertEquals(1, backup.report().wantedView());
  }

  @Test
  void anEarlierRequestOfTheSameLaneDoesNotRestartTheTimer() {
    backup.fromClient(request(0, 2));
    backup.tick(Pbft.TIMEOUT_TICKS - 1);
    backup.from(0, committed(1, A));
    backup.tick(1);
    assertEquals(1, backup.report().wantedView());
  }

  @Test
  void theTimerRunsForTheOldestAndTheNewestRequestInTurn() {
    backup.fromClient(request(3, 4), request(0, 1), request(1, 2), request(2, 3));
    for (int sequence = 1; sequence <= 4; sequence++) {
      backup.tick(Pbft.TIMEOUT_TICKS - 1);
      List<Request> forwarded = backup.sent(Request.class);
      backup.from(
          0, committed(sequence, RequestBatch.of(List.of(forwarded.get(forwarded.size() - 1)))));
    }
    assertEquals(
        List.of(1L, 4L, 2L, 3L), backup.sent(Reply.class).stream().map(Reply::number).toList());
    assertEquals(0, backup.report().wantedView());
  }

  @Test
  void aClientCannotDeposeThePrimaryByReplacingItsRequests() {
    for (int number = 1; number <= 2 * Pbft.TIMEOUT_TICKS; number++) {
      backup.fromClient(request(0, number));
      backup.tick(1);
      backup.fromClient(request(0, number + 1));
      backup.from(0, committed(number, RequestBatch.of(List.of(request(0, number)))));
    }
    assertEquals(0, backup.report().wantedView());
  }

  @Test
  void neitherOtherClientsNorFasterReplicasHoldTheTimerBack() {
    backup.fromClient(
        request(0, 1),
        Request.sign(GROUP.groupId(), new TestKeys(new PeerId("censored")), 0, 1, Bytes.EMPTY));
    IntStream.of(0, 1)
        .forEach(
            other -> backup.from(other, new StatusReport(0, true, 0, 0, 9, 9, Optional.empty())));
    backup.tick(Pbft.TIMEOUT_TICKS - 1);
    backup.from(0, committed(1, A));
    backup.tick(1);
    assertEquals(1, backup.report().wantedView());
  }

  @Test
  void aRequestForwardedByABackupOvertakesItsClientsBacklog() {
    IntStream.range(0, 10).forEach(lane -> primary.fromClient(request(lane, 1)));
    primary.from(1, request(9, 1), committed(1, A));
    assertEquals(request(9, 1), primary.sent(PrePrepare.class).get(1).batch().requests().get(1));
  }

  @Test
  void theTimeOutDoublesWithEachView() {
    for (int view = 1; view <= 3; view++) {
      backup.othersWant(view);
      backup.tick((Pbft.TIMEOUT_TICKS << view) - 1);
      assertEquals(view, backup.report().wantedView());
      backup.tick(1);
      assertEquals(view + 1, backup.report().wantedView());
    }
  }

  @Test
  void keepsVotingIfItTimesOutAlone() {
    backup.fromClient(request(0, 1));
    backup.tick(Pbft.TIMEOUT_TICKS);
    backup.prepareA();
    assertEquals(List.of(COMMIT), backup.votes(Phase.COMMIT));
  }

  @Test
  void joinsAViewChangeThatFPlusOneOthersWant() {
    backup.from(1, wants(9));
    assertEquals(0, backup.report().wantedView());
    backup.from(2, wants(2));
    assertEquals(List.of(viewChange(3, 2)), backup.sent(ViewChange.class));
  }

  @Test
  void doesNotVoteBetweenLeavingAViewAndTheNewView() {
    backup.from(0, prePrepare(0, 1, A));
    backup.othersWant(1);
    backup.restart(OptionalLong.empty());
    backup.votesFrom(PREPARE, 1, 2);
    backup.from(1, prePrepare(0, 2, B), prePrepare(1, 3, B));
    assertEquals(List.of(), backup.sent(SignedVote.class));
  }

  @Test
  void acceptsOnlyTheBatchOfTheHighestViewAndNullRequestsInGaps() {
    backup.from(
        2,
        newView(
            2,
            viewChange(0, 2, prepared(0, 2, A)),
            viewChange(1, 2, prepared(1, 2, B)),
            viewChange(2, 2, prepared(0, 2, A))));
    backup.restart(OptionalLong.empty());
    backup.from(
        2,
        prePrepare(2, 1, A),
        prePrepare(2, 2, A),
        prePrepare(2, 1, RequestBatch.NULL),
        prePrepare(2, 2, B));
    assertEquals(
        List.of(vote(Phase.PREPARE, 2, 1, RequestBatch.NULL), vote(Phase.PREPARE, 2, 2, B)),
        backup.votes(Phase.PREPARE));
  }

  @Test
  void aNewPrimaryPassesOverAViewChangeWhoseBatchIsWithheld() {
    backup.othersWant(3);
    backup.from(0, viewChange(0, 3, prepared(0, 2, B)));
    backup.from(1, viewChange(1, 3, prepared(0, 1, A)));
    backup.from(2, viewChange(2, 3));
    assertEquals(List.of(), backup.sent(NewView.class));
    backup.from(1, new Chunk(A.digest(), A.bytes()));
    assertEquals(List.of(prePrepare(3, 1, A)), backup.sent(PrePrepare.class));
  }
}
