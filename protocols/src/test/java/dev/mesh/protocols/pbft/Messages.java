package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.NewView;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.pbft.message.ViewChange;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Makes the messages of a group of four, whose replicas are numbered from 0. */
final class Messages {
  static final ReplicaSet GROUP = TestKeys.group(4);
  static final TestKeys CLIENT = new TestKeys(new PeerId("client"));
  static final RequestBatch A = RequestBatch.of(List.of(request(0, 1)));
  static final RequestBatch B = RequestBatch.of(List.of(request(1, 1)));

  private Messages() {}

  static PeerId replica(int number) {
    return GROUP.replicas().get(number);
  }

  static Request request(int lane, long number) {
    return Request.sign(GROUP.groupId(), CLIENT, lane, number, Bytes.utf8("command"));
  }

  static SignedVote signed(int signer, Vote vote) {
    return vote.sign(GROUP.groupId(), new TestKeys(replica(signer)));
  }

  static Vote vote(Phase phase, int view, long sequence, RequestBatch batch) {
    return new Vote(phase, view, sequence, batch.digest());
  }

  static PrePrepare prePrepare(int view, long sequence, RequestBatch batch) {
    return new PrePrepare(signed(view % 4, vote(Phase.PRE_PREPARE, view, sequence, batch)), batch);
  }

  static Certificate certificate(Vote vote, int... signers) {
    return Certificate.of(
        vote, IntStream.of(signers).mapToObj(signer -> signed(signer, vote)).toList());
  }

  static Certificate prepared(int view, long sequence, RequestBatch batch) {
    Vote vote = vote(Phase.PREPARE, view, sequence, batch);
    return Certificate.of(
        vote,
        List.of(
            prePrepare(view, sequence, batch).signed(),
            signed((view + 1) % 4, vote),
            signed((view + 2) % 4, vote)));
  }

  static CertifiedBatch committed(long sequence, RequestBatch batch) {
    return new CertifiedBatch(certificate(vote(Phase.COMMIT, 0, sequence, batch), 0, 1, 2), batch);
  }

  static Certificate stable(long sequence, Bytes digest) {
    return certificate(new Vote(Phase.CHECKPOINT, 0, sequence, digest), 0, 1, 2);
  }

  static ViewChange viewChange(int signer, int view, Certificate... prepared) {
    return ViewChange.sign(
        GROUP.groupId(), new TestKeys(replica(signer)), view, Certificate.START, List.of(prepared));
  }

  static NewView newView(int view, ViewChange... changes) {
    return NewView.sign(GROUP.groupId(), new TestKeys(GROUP.primary(view)), view, List.of(changes));
  }

  static NewView emptyNewView(int view) {
    return newView(view, viewChange(0, view), viewChange(1, view), viewChange(2, view));
  }

  static StatusReport wants(long view) {
    return new StatusReport(0, true, view, 0, 0, 0, Optional.empty());
  }
}
