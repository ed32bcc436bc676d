package dev.mesh.operator;

import dev.mesh.client.operator.Trust;
import dev.mesh.failures.Failures;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.pbft.TrustChanges;
import dev.mesh.pbft.TrustStatus;
import dev.mesh.protocols.PeerId;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The operator's calls that show and change the trust list of pBFT. They fail as those of {@link
 * Operator} do. Thread-safe. Tests override calls.
 */
public class TrustCalls {
  private final TrustChanges changes;

  protected TrustCalls(TrustChanges changes) {
    this.changes = changes;
  }

  public Trust status() {
    return view(changes.status());
  }

  public Trust.Listing list() {
    return new Trust.Listing(changes.list());
  }

  /** Approves a list. The stage fails with {@link IllegalArgumentException} if it is invalid. */
  public CompletionStage<Trust> approve(String list) {
    return changes
        .approve(list)
        .thenApply(TrustCalls::view)
        .exceptionallyCompose(TrustCalls::refuse);
  }

  public CompletionStage<Trust> withdraw() {
    return changes.withdraw().thenApply(TrustCalls::view).exceptionallyCompose(TrustCalls::refuse);
  }

  /** Makes this participant's next key, unless that key exists. */
  public CompletionStage<Trust.NextKey> nextKey() {
    return changes.nextKey().thenApply(Trust.NextKey::new).exceptionallyCompose(TrustCalls::refuse);
  }

  private static <T> CompletionStage<T> refuse(Throwable failure) {
    return CompletableFuture.failedStage(
        Failures.unwrap(failure) instanceof IllegalStateException it
            ? new GroupChangeException(GroupChangeException.Reason.CONFLICT, it.getMessage())
            : failure);
  }

  private static Trust view(TrustStatus status) {
    return new Trust(
        status.epoch(),
        names(status.replicas()),
        names(status.clients()),
        Wire.text(status.role()),
        status.quorum(),
        status.proposals().stream().map(TrustCalls::proposal).toList(),
        status.groups().entrySet().stream()
            .map(it -> new Trust.Group(it.getKey(), it.getValue()))
            .toList(),
        status.isSettled());
  }

  private static Trust.Proposal proposal(TrustStatus.Proposal it) {
    return new Trust.Proposal(
        it.digest(),
        it.lines(),
        it.groups(),
        names(it.approvedBy()),
        names(it.ready()),
        it.readyNeeded());
  }

  private static List<String> names(List<PeerId> participants) {
    return participants.stream().map(PeerId::value).toList();
  }
}
