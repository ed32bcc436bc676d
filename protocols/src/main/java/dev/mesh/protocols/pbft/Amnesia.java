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
 * Finds out when a replica that has lost its disk may vote again. Until then, the replica counts as
 * one of the f faulty replicas. The method follows the estimation protocol of Castro and Liskov
 * (2002).
 *
 * <p>The replica asks the others for their stable checkpoint and their wanted view (the highest
 * view that they have asked to enter). Before the loss, 2f other replicas had voted for this
 * replica's stable checkpoint, and 2f other replicas had wanted this replica's view. Any 2f + 1
 * other replicas include a correct replica from each of these two sets. So their answers give two
 * bounds:
 *
 * <ul>
 *   <li>This replica's former checkpoint was at most one window (the distance between the
 *       watermarks) above the highest checkpoint in the answers. Its former votes were at most one
 *       window above its former checkpoint.
 *   <li>This replica's former view was at most the highest wanted view in the answers.
 * </ul>
 *
 * <p>The lowest 2f + 1 answers count, so a liar cannot keep the replica from voting by reporting
 * high numbers.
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

  /**
   * Returns whether the current view is at least as high as the view of any VIEW-CHANGE that this
   * replica sent before the loss. A VIEW-CHANGE is a promise not to vote in earlier views.
   */
  boolean hasReachedFormerView() {
    return bound(RecoveryAnswer::wantedView).filter(it -> state.view >= it).isPresent();
  }

  /**
   * Returns whether the group is assumed to be newer than the loss of the disk, so that this
   * replica cannot have voted in it. This is assumed when all other replicas report that they have
   * committed nothing, and more than f replicas are recovering from a lost disk. Without this
   * exception, such a group would never have enough voters to start.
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
