package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks all signatures, digests, certificates and sizes in a message. No check depends on a
 * replica's state, so other threads can do this work, and a correct replica never passes on a
 * message that fails these checks. Thread-safe.
 */
public final class Verifier {
  /** No view or sequence number gets this high. The limit keeps sums from overflowing. */
  private static final long MAX_NUMBER = 1L << 60;

  private final ReplicaSet group;
  private final Limits limits;
  private final PublicKeys keys;

  /** The verifier of the control group; empty if no request can seal this group. */
  private final Optional<Verifier> control;

  public Verifier(ReplicaSet group, Limits limits, PublicKeys keys) {
    this(group, limits, keys, Optional.empty());
  }

  private Verifier(ReplicaSet group, Limits limits, PublicKeys keys, Optional<Verifier> control) {
    this.control = control;
    this.group = group;
    this.limits = limits;
    this.keys = keys;
  }

  /** Returns a verifier that also accepts seals, if they prove a decision of this control group. */
  public Verifier withSealsOf(ReplicaSet controlGroup) {
    return new Verifier(group, limits, keys, Optional.of(new Verifier(controlGroup, limits, keys)));
  }

  /**
   * Checks the proof that this group has ended its epoch.
   *
   * @throws InvalidMessageException unless 2f + 1 replicas have signed it as their final checkpoint
   */
  public void checkFinal(PbftMessage proof) {
    require(proof instanceof Certificate it && it.isFinal(), "a proof is not a final checkpoint");
    checkCertificate((Certificate) proof, Phase.CHECKPOINT);
  }

  /**
   * Checks a message that has come over the connection with {@code from}.
   *
   * @throws InvalidMessageException if no correct participant sends such a message
   */
  public void check(PeerId from, PbftMessage message) {
    require(
        message instanceof Request || group.contains(from),
        "a client has sent a replica's message");
    require(!(message instanceof Notice), "a notice was sent to a group");
    if (message instanceof Request it) {
      checkRequest(it);
    } else if (message instanceof Reply it) {
      require(it.answer().length() <= Limits.MAX_COMMAND_BYTES, "an answer is too large");
    } else if (message instanceof SignedVote it) {
      checkVote(it);
    } else if (message instanceof PrePrepare it) {
      checkPrePrepare(it);
    } else if (message instanceof CertifiedBatch it) {
      checkCertificate(it.certificate(), Phase.COMMIT);
      checkDigest(it.certificate().vote(), it.batch());
    } else if (message instanceof Certificate it) {
      checkStable(it);
    } else if (message instanceof ViewChange it) {
      checkViewChange(it);
    } else if (message instanceof NewView it) {
      checkNewView(it);
    } else if (message instanceof StatusReport it) {
      checkNumbers(it.view(), it.wantedView(), it.stable(), it.committed(), it.executed());
    } else if (message instanceof RecoveryAnswer it) {
      checkNumbers(it.stable(), it.wantedView());
    } else if (message instanceof Chunk it) {
      require(Digests.of(it.content()).equals(it.digest()), "a chunk does not match its digest");
    } else if (message instanceof Equivocation it) {
      checkEquivocation(it);
    }
  }

  private void checkRequest(Request request) {
    Lane lane = request.lane();
    if (request.isSeal() && control.isPresent()) {
      control.get().checkFinal(PbftCodec.decode(request.command()));
    } else {
      require(
          lane.index() >= 0 && lane.index() < Limits.LANES,
          "a request is outside its client's lanes");
    }
    require(request.command().length() <= Limits.MAX_COMMAND_BYTES, "a request is too large");
    require(
        keys.isValid(lane.client(), request.signedContent(group.groupId()), request.signature()),
        "a request has a forged signature");
  }

  private void checkVote(SignedVote signed) {
    Vote vote = signed.vote();
    checkNumbers(vote.view(), vote.sequence());
    require(vote.digest().length() == Digests.BYTES, "a digest has the wrong length");
    require(group.contains(signed.signer()), "a vote is not from a replica");
    boolean isPrimary = signed.signer().equals(group.primary(vote.view()));
    require(
        vote.phase() != Phase.PRE_PREPARE || isPrimary, "a PRE-PREPARE is not from the primary");
    require(vote.phase() != Phase.PREPARE || !isPrimary, "a PREPARE is from the primary");
    require(signed.isGenuine(group.groupId(), keys), "a vote has a forged signature");
  }

  private void checkEquivocation(Equivocation proof) {
    require(
        proof.groupId().equals(group.groupId()), "a proof of equivocation is from another group");
    checkVote(proof.first());
    checkVote(proof.second());
    require(proof.isProven(keys), "a proof of equivocation shows no contradiction");
  }

  private void checkPrePrepare(PrePrepare prePrepare) {
    require(
        prePrepare.vote().phase() == Phase.PRE_PREPARE,
        "a PRE-PREPARE has a vote of another phase");
    require(
        prePrepare.batch().bytes().length() <= Limits.MAX_BATCH_BYTES
            && prePrepare.batch().requests().size() <= Limits.MAX_BATCH_REQUESTS,
        "a batch is too large");
    checkDigest(prePrepare.vote(), prePrepare.batch());
    checkVote(prePrepare.signed());
    prePrepare.batch().requests().forEach(this::checkRequest);
  }

  private static void checkDigest(Vote vote, RequestBatch batch) {
    require(vote.digest().equals(batch.digest()), "a batch does not match its digest");
  }

  private void checkCertificate(Certificate certificate, Phase phase) {
    Vote vote = certificate.vote();
    PeerId primary = group.primary(vote.view());
    require(vote.phase() == phase, "a certificate is of the wrong phase");
    require(
        certificate.signatures().size() == group.quorum(),
        "a certificate does not have 2f + 1 signers");
    require(
        phase != Phase.PREPARE || certificate.signatures().containsKey(primary),
        "a prepared certificate lacks the PRE-PREPARE");
    for (Map.Entry<PeerId, Bytes> signature : certificate.signatures().entrySet()) {
      boolean isPrePrepare = phase == Phase.PREPARE && signature.getKey().equals(primary);
      Vote signed = isPrePrepare ? vote.inPhase(Phase.PRE_PREPARE) : vote;
      checkVote(new SignedVote(signed, signature.getKey(), signature.getValue()));
    }
  }

  private void checkStable(Certificate stable) {
    if (!stable.equals(Certificate.START)) {
      checkCertificate(stable, Phase.CHECKPOINT);
    }
  }

  private void checkViewChange(ViewChange change) {
    checkNumbers(change.view());
    require(group.contains(change.signer()), "a VIEW-CHANGE is not from a replica");
    require(
        keys.isValid(change.signer(), change.signedContent(group.groupId()), change.signature()),
        "a VIEW-CHANGE has a forged signature");
    checkStable(change.stable());
    long previous = change.stable().sequence();
    long highWatermark = previous + limits.window();
    for (Certificate prepared : change.prepared()) {
      require(
          prepared.sequence() > previous && prepared.sequence() <= highWatermark,
          "a prepared certificate is out of order or outside the watermarks");
      require(
          prepared.vote().view() < change.view(),
          "a prepared certificate is not from an earlier view");
      checkCertificate(prepared, Phase.PREPARE);
      previous = prepared.sequence();
    }
  }

  private void checkNewView(NewView newView) {
    require(
        keys.isValid(
            group.primary(newView.view()),
            newView.signedContent(group.groupId()),
            newView.signature()),
        "a NEW-VIEW is not signed by its primary");
    require(
        newView.viewChanges().size() == group.quorum(),
        "a NEW-VIEW does not have 2f + 1 VIEW-CHANGEs");
    Set<PeerId> signers = new LinkedHashSet<>();
    for (ViewChange change : newView.viewChanges()) {
      require(signers.add(change.signer()), "a NEW-VIEW counts a replica twice");
      require(change.view() == newView.view(), "a NEW-VIEW has a VIEW-CHANGE for another view");
      checkViewChange(change);
    }
  }

  private static void checkNumbers(long... numbers) {
    for (long number : numbers) {
      require(number >= 0 && number <= MAX_NUMBER, "a view or sequence number is out of range");
    }
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new InvalidMessageException(otherwise);
    }
  }
}
