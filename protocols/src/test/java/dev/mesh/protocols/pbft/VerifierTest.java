package dev.mesh.protocols.pbft;

import static dev.mesh.protocols.pbft.Messages.A;
import static dev.mesh.protocols.pbft.Messages.B;
import static dev.mesh.protocols.pbft.Messages.CLIENT;
import static dev.mesh.protocols.pbft.Messages.GROUP;
import static dev.mesh.protocols.pbft.Messages.certificate;
import static dev.mesh.protocols.pbft.Messages.committed;
import static dev.mesh.protocols.pbft.Messages.emptyNewView;
import static dev.mesh.protocols.pbft.Messages.newView;
import static dev.mesh.protocols.pbft.Messages.prePrepare;
import static dev.mesh.protocols.pbft.Messages.prepared;
import static dev.mesh.protocols.pbft.Messages.replica;
import static dev.mesh.protocols.pbft.Messages.request;
import static dev.mesh.protocols.pbft.Messages.signed;
import static dev.mesh.protocols.pbft.Messages.viewChange;
import static dev.mesh.protocols.pbft.Messages.vote;
import static dev.mesh.protocols.pbft.Messages.wants;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.NewView;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.Verifier;
import dev.mesh.protocols.pbft.message.ViewChange;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.List;
import org.junit.jupiter.api.Test;

class VerifierTest {
  private final Verifier verifier = new Verifier(GROUP, Limits.USUAL, CLIENT);

  private void assertRefused(String reason, PbftMessage message) {
    String actual =
        assertThrows(InvalidMessageException.class, () -> verifier.check(replica(0), message))
            .getMessage();
    assertTrue(actual.contains(reason), actual);
  }

  @Test
  void refusesGroupsThatDoNotHaveThreeFPlusOneReplicas() {
    List.of(0, 1, 3, 5, 6, 8, 25)
        .forEach(size -> assertThrows(IllegalArgumentException.class, () -> TestKeys.group(size)));
  }

  @Test
  void acceptsGenuineMessagesAfterEncodingAndDecoding() {
    NewView newView =
        newView(1, viewChange(0, 1, prepared(0, 1, A)), viewChange(1, 1), viewChange(2, 1));
    for (PbftMessage message :
        List.of(request(0, 1), prePrepare(0, 1, A), committed(1, A), newView, wants(1))) {
      assertEquals(message, PbftCodec.decode(PbftCodec.encode(message)));
      verifier.check(replica(0), message);
    }
    assertEquals(A.bytes().length(), request(0, 1).sizeBytes());
  }

  @Test
  void aSignatureCountsInNoOtherGroupPhaseViewOrSequenceNumber() {
    Vote vote = vote(Phase.COMMIT, 0, 1, A);
    assertRefused("forged", vote.sign(Bytes.utf8("other"), new TestKeys(replica(2))));
    for (Vote other :
        List.of(
            vote.inPhase(Phase.PREPARE),
            vote(Phase.COMMIT, 1, 1, A),
            vote(Phase.COMMIT, 0, 2, A))) {
      assertRefused("forged", new SignedVote(other, replica(2), signed(2, vote).signature()));
    }
  }

  @Test
  void onlyThePrimaryPrePreparesAndOnlyBackupsPrepare() {
    assertRefused(
        "not from the primary", new PrePrepare(signed(1, vote(Phase.PRE_PREPARE, 0, 1, A)), A));
    assertRefused("is from the primary", signed(0, vote(Phase.PREPARE, 0, 1, A)));
  }

  @Test
  void clientsCannotActAsReplicas() {
    assertRefused("not from a replica", vote(Phase.COMMIT, 0, 1, A).sign(GROUP.groupId(), CLIENT));
    assertThrows(InvalidMessageException.class, () -> verifier.check(CLIENT.self(), wants(1)));
  }

  @Test
  void checksEachRequestInABatch() {
    Request real = request(0, 1);
    Request forged = new Request(real.lane(), 1, Bytes.utf8("other"), real.signature());
    assertRefused("forged", prePrepare(0, 1, RequestBatch.of(List.of(real, forged))));
    assertRefused("lanes", request(Limits.LANES, 1));
  }

  @Test
  void refusesContentThatDoesNotMatchItsDigest() {
    assertRefused("digest", new PrePrepare(prePrepare(0, 1, A).signed(), B));
    assertRefused("digest", new CertifiedBatch(committed(1, A).certificate(), B));
    assertRefused("digest", new Chunk(A.digest(), B.bytes()));
  }

  @Test
  void checksEachCertificateInAViewChange() {
    Vote prepare = vote(Phase.PREPARE, 0, 1, A);
    assertRefused(
        "2f + 1", viewChange(1, 1, Certificate.of(prepare, List.of(prePrepare(0, 1, A).signed()))));
    assertRefused("lacks the PRE-PREPARE", viewChange(1, 1, certificate(prepare, 1, 2, 3)));
    assertRefused(
        "forged", viewChange(1, 1, new Certificate(prepare, prepared(0, 1, B).signatures())));
    assertRefused("earlier view", viewChange(1, 1, prepared(1, 1, A)));
    assertRefused("watermarks", viewChange(1, 1, prepared(0, 257, A)));
    Certificate unproven = certificate(vote(Phase.CHECKPOINT, 0, 128, A), 1);
    assertRefused(
        "2f + 1",
        ViewChange.sign(GROUP.groupId(), new TestKeys(replica(1)), 1, unproven, List.of()));
  }

  @Test
  void aProofOfEquivocationNeedsTwoConflictingVotesOfOneReplicaInThisGroup() {
    SignedVote first = prePrepare(0, 1, A).signed();
    SignedVote second = prePrepare(0, 1, B).signed();
    Equivocation proof = new Equivocation(GROUP.groupId(), first, second);
    assertEquals(proof, PbftCodec.decode(PbftCodec.encode(proof)));
    verifier.check(replica(1), proof);
    assertRefused("another group", new Equivocation(Bytes.utf8("other"), first, second));
    assertRefused(
        "no contradiction", new Equivocation(GROUP.groupId(), first, prePrepare(4, 1, B).signed()));
    SignedVote forged = new SignedVote(second.vote(), replica(0), first.signature());
    assertRefused("forged", new Equivocation(GROUP.groupId(), first, forged));
    Vote commit = vote(Phase.COMMIT, 0, 1, A);
    assertRefused(
        "no contradiction",
        new Equivocation(
            GROUP.groupId(), signed(0, commit), signed(1, vote(Phase.COMMIT, 0, 1, B))));
  }

  @Test
  void aPreparedCertificateProvesNoCommit() {
    assertRefused("wrong phase", new CertifiedBatch(prepared(0, 1, A), A));
  }

  @Test
  void aNewViewNeedsTheUnchangedViewChangesOfAQuorum() {
    assertRefused("2f + 1", newView(1, viewChange(0, 1), viewChange(1, 1)));
    assertRefused("twice", newView(1, viewChange(0, 1), viewChange(1, 1), viewChange(1, 1)));
    assertRefused("another view", newView(2, viewChange(0, 2), viewChange(1, 2), viewChange(2, 1)));
    Bytes signature = viewChange(2, 1, prepared(0, 1, A)).signature();
    ViewChange stripped = new ViewChange(1, Certificate.START, List.of(), replica(2), signature);
    assertRefused("forged", newView(1, viewChange(0, 1), viewChange(1, 1), stripped));
    assertRefused(
        "its primary",
        NewView.sign(GROUP.groupId(), new TestKeys(replica(2)), 1, emptyNewView(1).viewChanges()));
  }
}
