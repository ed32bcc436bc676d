package dev.mesh.protocols.pbft;

import static dev.mesh.protocols.pbft.Messages.A;
import static dev.mesh.protocols.pbft.Messages.B;
import static dev.mesh.protocols.pbft.Messages.CLIENT;
import static dev.mesh.protocols.pbft.Messages.GROUP;
import static dev.mesh.protocols.pbft.Messages.committed;
import static dev.mesh.protocols.pbft.Messages.prePrepare;
import static dev.mesh.protocols.pbft.Messages.replica;
import static dev.mesh.protocols.pbft.Messages.request;
import static dev.mesh.protocols.pbft.Messages.stable;
import static dev.mesh.protocols.pbft.Messages.vote;
import static dev.mesh.protocols.pbft.Messages.wants;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.Fetch;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.RecoveryAnswer;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.pbft.message.ViewChange;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests one rule at a time. The rules of view changes are in {@link ViewChangeRulesTest}. */
class PbftTest {
  private static final Vote PREPARE = vote(Phase.PREPARE, 0, 1, A);
  private static final Vote COMMIT = PREPARE.inPhase(Phase.COMMIT);

  private final LoneReplica primary = new LoneReplica(0);
  private final LoneReplica backup = new LoneReplica(3);

  // ---- the normal case

  @Test
  void isPreparedAfterTwoFMatchingPreparesFromDifferentBackups() {
    primary.fromClient(request(0, 1));
    primary.votesFrom(PREPARE, 1, 1);
    primary.votesFrom(vote(Phase.PREPARE, 0, 1, B), 2);
    assertEquals(List.of(), primary.votes(Phase.COMMIT));
    primary.votesFrom(PREPARE, 3);
    assertEquals(List.of(COMMIT), primary.votes(Phase.COMMIT));
  }

  @Test
  void executesAfterTwoFPlusOneMatchingCommits() {
    backup.prepareA();
    backup.votesFrom(COMMIT, 0, 0);
    backup.votesFrom(vote(Phase.COMMIT, 1, 1, A), 1);
    assertEquals(0, backup.report().executed());
    backup.votesFrom(COMMIT, 2);
    assertEquals(1, backup.report().executed());
  }

  @Test
  void votesOnlyBetweenTheWatermarks() {
    backup.from(0, prePrepare(0, 0, A), prePrepare(0, 256, A), prePrepare(0, 257, A));
    assertEquals(List.of(vote(Phase.PREPARE, 0, 256, A)), backup.votes(Phase.PREPARE));
  }

  @Test
  void pipelinesLargeBatchesUpToALimit() {
    IntStream.range(0, 200).forEach(lane -> primary.fromClient(request(lane, 1)));
    assertEquals(
        List.of(1, 32, 32, 32),
        primary.sent(PrePrepare.class).stream().map(it -> it.batch().requests().size()).toList());
  }

  @Test
  void takesRequestsFromAllClientsInTurn() {
    Request modest =
        Request.sign(GROUP.groupId(), new TestKeys(new PeerId("modest")), 0, 1, Bytes.EMPTY);
    primary.fromClient(request(0, 1), request(1, 1), request(2, 1), modest);
    assertEquals(modest, primary.sent(PrePrepare.class).get(0).batch().requests().get(1));
  }

  @Test
  void executesARequestOnceAndRepeatsItsReply() {
    backup.from(0, committed(1, A), committed(2, A));
    backup.fromClient(request(0, 1));
    assertEquals(Collections.nCopies(2, backup.sent(Reply.class).get(0)), backup.sent(Reply.class));
  }

  @Test
  void keepsTheProofOfAnEquivocationAndWantsAnotherPrimary() {
    backup.from(0, prePrepare(0, 1, A), prePrepare(0, 1, B));
    backup.tick(1);
    assertEquals(List.of(PREPARE), backup.votes(Phase.PREPARE));
    assertTrue(Equivocation.fromBytes(backup.accusations.get(0).toBytes()).isProven(CLIENT));
    assertEquals(1, backup.report().wantedView());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aVoteForALaterViewHidesNoEquivocation(int position) {
    for (Phase phase : List.of(Phase.PRE_PREPARE, Phase.COMMIT)) {
      LoneReplica witness = new LoneReplica(3);
      List<Vote> votes = new ArrayList<>(List.of(vote(phase, 0, 1, A), vote(phase, 0, 1, B)));
      votes.add(position, vote(phase, 4, 1, A));
      votes.forEach(vote -> witness.votesFrom(vote, 0));
      assertEquals(1, witness.accusations.size());
    }
  }

  @Test
  void aRestartHidesNoEquivocation() {
    backup.from(0, prePrepare(0, 1, A));
    backup.restart(OptionalLong.empty());
    backup.from(0, prePrepare(0, 1, B));
    assertEquals(1, backup.accusations.size());
  }

  @Test
  void repeatsTheProofAgainstThePrimaryUntilTheOthersWantTheNextView() {
    LoneReplica other = new LoneReplica(2);
    backup.from(0, prePrepare(0, 1, A), prePrepare(0, 1, B));
    for (int tick = 0; tick < 2; tick++) {
      backup.from(2, other.report());
      backup.tick(1);
    }
    other.from(3, backup.sent(Equivocation.class).get(1));
    other.tick(1);
    assertEquals(1, other.report().wantedView());
    assertEquals(backup.accusations, other.accusations);
    backup.from(2, other.report());
    assertEquals(2, backup.sent(Equivocation.class).size());
  }

  // ---- the disk

  @Test
  void sendsNoVoteBeforeItIsOnDisk() {
    backup.isDiskHanging = true;
    backup.prepareA();
    backup.tick(2);
    backup.from(1, wants(0));
    assertEquals(List.of(), backup.sent(SignedVote.class));
  }

  @Test
  void remembersItsVotesAndCertificatesAfterARestart() {
    backup.prepareA();
    backup.restart(OptionalLong.empty());
    backup.from(0, prePrepare(0, 1, B));
    assertEquals(List.of(PREPARE), backup.votes(Phase.PREPARE));
    backup.othersWant(1);
    assertEquals(PREPARE, backup.sent(ViewChange.class).get(0).prepared().get(0).vote());
  }

  @Test
  void withALostDiskVotesOnlyAboveItsFormerHighWatermark() {
    loseDisk(128, 0);
    backup.from(0, stable(512, A.digest()), prePrepare(0, 640, A), prePrepare(0, 641, B));
    backup.tick(1);
    assertEquals(List.of(), backup.sent(SignedVote.class));
    backup.from(0, stable(640, A.digest()));
    backup.tick(1);
    assertEquals(List.of(vote(Phase.PREPARE, 0, 641, B)), backup.votes(Phase.PREPARE));
  }

  @Test
  void withALostDiskDoesNotVoteInAViewThatItMayHaveLeft() {
    loseDisk(0, 1);
    backup.from(0, stable(512, A.digest()), prePrepare(0, 513, A));
    backup.tick(1);
    assertEquals(List.of(), backup.sent(SignedVote.class));
    backup.othersWant(1);
    backup.tick(1);
    assertEquals(1, backup.sent(ViewChange.class).size());
  }

  @Test
  void aNewGroupBeginsAlthoughTwoReplicasOnceLostTheirDisks() {
    backup.restart(OptionalLong.of(7));
    IntStream.of(0, 1, 2).forEach(other -> backup.from(other, wants(0)));
    backup.tick(1);
    assertTrue(backup.report().recovery().isPresent());
    backup.from(2, backup.report());
    backup.tick(1);
    assertTrue(backup.report().recovery().isEmpty());
  }

  @Test
  void rationsNullRequestsForARecoveringReplica() {
    primary.from(
        1,
        new StatusReport(
            0, true, 0, 0, 0, 0, Optional.of(new StatusReport.Recovering(1, Long.MAX_VALUE))));
    primary.tick(1);
    IntStream.rangeClosed(1, 50)
        .forEach(sequence -> primary.from(2, committed(sequence, RequestBatch.NULL)));
    assertEquals(Pbft.NULL_REQUESTS_PER_TICK, primary.sent(PrePrepare.class).size());
  }

  private void loseDisk(long highestStable, long highestWantedView) {
    backup.restart(OptionalLong.of(7));
    backup.from(0, new RecoveryAnswer(7, 0, 0));
    backup.from(1, new RecoveryAnswer(7, 0, 0));
    backup.from(
        2, new RecoveryAnswer(6, 0, 0), new RecoveryAnswer(7, highestStable, highestWantedView));
  }

  // ---- checkpoints

  private static Vote executeUpToCheckpoint(LoneReplica replica) {
    IntStream.rangeClosed(1, 128).forEach(sequence -> replica.from(1, committed(sequence, A)));
    return replica.votes(Phase.CHECKPOINT).get(0);
  }

  @Test
  void collectsGarbageWhenTwoFPlusOneCheckpointsMatch() {
    backup.prepareA();
    Vote checkpoint = executeUpToCheckpoint(backup);
    backup.votesFrom(checkpoint, 0, 0);
    backup.votesFrom(vote(Phase.CHECKPOINT, 0, 128, B), 1);
    assertEquals(0, backup.report().stable());
    backup.votesFrom(checkpoint, 2);
    assertEquals(128, backup.report().stable());
    assertEquals(Map.of(), backup.core.state.log);
    assertEquals(2, backup.disk.records.size());
  }

  @Test
  void fetchesOnlyTheStateOfTheStableDigestWithItsClientTable() {
    backup.from(0, stable(128, executeUpToCheckpoint(primary).digest()));
    backup.tick(2);
    for (int part = 0; part < 2; part++) {
      backup.from(1, new Chunk(B.digest(), B.bytes()));
      primary.from(3, backup.sent(Fetch.class).get(part));
      backup.from(0, primary.sent(Chunk.class).get(part));
    }
    backup.fromClient(request(0, 1));
    assertEquals(128, backup.report().executed());
    assertEquals(primary.sent(Reply.class), backup.sent(Reply.class));
    assertEquals(0, backup.report().wantedView());
  }

  @Test
  void aStableCheckpointIsProvenByFPlusOneSignaturesForItsContent() {
    Vote vote = executeUpToCheckpoint(backup);
    assertEquals(Optional.empty(), backup.core.stableCheckpoint());
    backup.votesFrom(vote, 0, 1);
    StableCheckpoint stable = backup.core.stableCheckpoint().orElseThrow();
    assertTrue(isProven(stable.certificate(), stable.content()));
    assertTrue(isProven(Messages.certificate(vote, 0, 2), stable.content()));
    assertFalse(isProven(stable.certificate(), A.bytes()));
    List<SignedVote> withClient =
        List.of(Messages.signed(0, vote), vote.sign(GROUP.groupId(), CLIENT));
    assertFalse(isProven(Certificate.of(vote, withClient), stable.content()));
    assertFalse(
        isProven(Messages.certificate(vote.inPhase(Phase.COMMIT), 0, 1, 2), stable.content()));
  }

  private static boolean isProven(Certificate certificate, Bytes content) {
    return new StableCheckpoint(certificate, content).isProven(GROUP, Limits.USUAL, CLIENT);
  }

  @Test
  void offersNoStableCheckpointWhileItHasAnotherState() {
    executeUpToCheckpoint(backup);
    backup.from(0, stable(128, A.digest()));
    assertEquals(Optional.empty(), backup.core.stableCheckpoint());
  }

  @Test
  void limitsItsAnswersToAGreedyReplica() {
    backup.from(0, committed(1, A));
    backup.tick(2);
    IntStream.range(0, 1000).forEach(any -> backup.from(1, wants(0), new Fetch(1, A.digest())));
    assertEquals(1, backup.sent(CertifiedBatch.class).size());
    assertEquals(StateTransfer.CHUNKS_PER_TICK, backup.sent(Chunk.class).size());
  }

  // ---- the client

  @Test
  void aClientAsksAllAfterATimeOutAndBelievesFPlusOneMatchingReplies() {
    PbftClient<String> client = new PbftClient<>(GROUP, CLIENT, 1);
    assertEquals(List.of(replica(0)), client.propose(Bytes.EMPTY, "call").to());
    assertEquals(List.of(), client.onTick(call -> false));
    assertEquals(GROUP.replicas(), client.onTick(call -> false).get(0).to());
    Reply truth = new Reply(1, request(0, 1).lane(), 1, Bytes.utf8("true"));
    assertEquals(
        Optional.empty(),
        client.onReply(replica(0), new Reply(1, truth.lane(), 1, Bytes.utf8("false"))));
    assertEquals(Optional.empty(), client.onReply(replica(1), truth));
    assertEquals(Optional.empty(), client.onReply(replica(1), truth));
    assertEquals(
        truth.answer(), client.onReply(replica(2), truth.inView(99)).orElseThrow().answer());
    assertEquals(List.of(replica(1)), client.propose(Bytes.EMPTY, "next").to());
  }
}
