package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A replica's knowledge of one sequence number. For each replica and phase, it holds the vote with
 * the latest view, and the vote in the current view. So a vote for a later view cannot hide an
 * equivocation in the current one.
 */
final class Slot {
  Optional<PrePrepare> accepted = Optional.empty();

  /** This replica's prepared certificate with the highest view. */
  Optional<CertifiedBatch> prepared = Optional.empty();

  Optional<CertifiedBatch> committed = Optional.empty();

  /**
   * The votes that this replica has signed for the accepted batch. They may still wait for the
   * disk.
   */
  final Map<Phase, SignedVote> ownVotes = new EnumMap<>(Phase.class);

  int ageTicks;

  private final Map<Phase, List<SignedVote>> votes = new EnumMap<>(Phase.class);

  void accept(PrePrepare prePrepare) {
    accepted = Optional.of(prePrepare);
    add(prePrepare.signed(), prePrepare.vote().view());
    ownVotes.clear();
    ageTicks = 0;
  }

  boolean isAcceptedIn(long view) {
    return accepted.isPresent() && accepted.get().vote().view() == view;
  }

  boolean isPreparedIn(long view) {
    return prepared.isPresent() && prepared.get().certificate().vote().view() == view;
  }

  /**
   * Adds a vote, unless its signer has voted in the same view, or a later vote supersedes it. In
   * that case, returns the signer's existing vote. No vote supersedes one in the current view.
   */
  Optional<SignedVote> add(SignedVote signed, long currentView) {
    List<SignedVote> ofPhase =
        votes.computeIfAbsent(signed.vote().phase(), any -> new ArrayList<>());
    for (SignedVote known : ofPhase) {
      if (known.signer().equals(signed.signer())
          && (known.vote().view() == signed.vote().view()
              || supersedes(known, signed, currentView))) {
        return Optional.of(known);
      }
    }
    ofPhase.removeIf(
        known -> known.signer().equals(signed.signer()) && supersedes(signed, known, currentView));
    ofPhase.add(signed);
    return Optional.empty();
  }

  private static boolean supersedes(SignedVote one, SignedVote other, long currentView) {
    return one.vote().view() > other.vote().view() && other.vote().view() != currentView;
  }

  /** Returns up to {@code max} signatures for a vote, each from a different replica. */
  List<SignedVote> matching(Vote vote, int max) {
    List<SignedVote> found = new ArrayList<>();
    for (SignedVote signed : votes.getOrDefault(vote.phase(), List.of())) {
      if (found.size() < max && signed.vote().equals(vote)) {
        found.add(signed);
      }
    }
    return found;
  }

  Optional<RequestBatch> batch(Bytes digest) {
    return Stream.of(
            accepted.map(PrePrepare::batch),
            prepared.map(CertifiedBatch::batch),
            committed.map(CertifiedBatch::batch))
        .flatMap(Optional::stream)
        .filter(batch -> batch.digest().equals(digest))
        .findFirst();
  }
}
