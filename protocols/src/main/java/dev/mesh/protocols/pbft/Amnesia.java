package dev.mesh.protocols.pbft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.RecoveryAnswer;
import dev.mesh.protocols.pbft.message.StatusReport;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds out when a replica that has lost its disk may vote again. The method follows the estimation
 * protocol in the paper of 2002. Until then, the replica counts as one of the f faulty ones.
 *
 * <p>The replica's former stable checkpoint had the votes of 2f others, and 2f others wanted its
 * former view. Any 2f + 1 others include a correct replica from each of these sets. So their
 * answers give two bounds:
 *
 * <ul>
 *   <li>The former checkpoint was at most one window above the highest checkpoint in the answers,
 *       and the former votes were at most one more window above that.
 *   <li>The former view was at most the highest wanted view in the answers.
 * </ul>
 *
 * <p>The lowest 2f + 1 answers count, so a liar cannot keep the replica out by high numbers.
 */
final class Amnesia {
  private final PbftState state;
  private final long nonce;
  private final Map<PeerId, RecoveryAnswer> answers = new HashMap<>();

  Amnesia(PbftState state, long nonce) {
    this.state = state;
    this.nonce = nonce;
  }

  void onAnswer(PeerId from, RecoveryAnswer answer) {
    if (answer.nonce() == nonce) {
      answers.putIfAbsent(from, answer);
    }
  }

  StatusReport.Recovering report() {
    return new StatusReport.Recovering(nonce, formerHighWatermark().orElse(0L));
  }

  boolean isPastFormerVotes() {
    return formerHighWatermark().filter(it -> state.lowWatermark() >= it).isPresent();
  }

  /** Returns whether votes in the current view keep the promises of all former VIEW-CHANGEs. */
  boolean hasReachedFormerView() {
    return bound(RecoveryAnswer::wantedView).filter(it -> state.view >= it).isPresent();
  }

  /**
   * Returns whether the group is younger than the lost disk: nothing is committed anywhere, and
   * more than f replicas have lost a disk at some time. Such a group could never begin otherwise.
   */
  boolean isNewGroup(Collection<StatusReport> others) {
    return others.size() == state.others.size()
        && others.stream().allMatch(it -> it.committed() == 0)
        && 1 + others.stream().filter(it -> it.recovery().isPresent()).count()
            >= state.group.weakQuorum();
  }

  private Optional<Long> formerHighWatermark() {
    return bound(RecoveryAnswer::stable).map(stable -> stable + 2L * state.limits.window());
  }

  private Optional<Long> bound(Function<RecoveryAnswer, Long> field) {
    return answers.values().stream().map(field).sorted().skip(state.group.quorum() - 1).findFirst();
  }
}
