package dev.mesh.pbft;

import dev.mesh.pbft.link.Ed25519;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogException.Reason;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.epoch.Chain;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.Roster;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;

/**
 * The operator's calls that change the trust list of running groups. Thread-safe; nothing blocks.
 *
 * <p>A stage fails with {@link IllegalArgumentException} for an invalid list, with {@link
 * IllegalStateException} if this participant cannot make the call now, and with {@link
 * ReplicatedLogException} if the replicas do not answer in time.
 */
public final class TrustChanges {
  private static final int MAX_OPEN_CALLS = 64;

  private final PbftService service;
  private final Semaphore room = new Semaphore(MAX_OPEN_CALLS);

  TrustChanges(PbftService service) {
    this.service = service;
  }

  /**
   * Approves the next list, in place of any earlier approval. The stage completes when the replicas
   * have ordered the approval, or at once if a change has brought this list into force.
   */
  public CompletionStage<TrustStatus> approve(String listText) {
    try {
      TrustList list = TrustList.parse(listText);
      checkOrigin(list);
      Roster roster = list.toRoster();
      Ed25519.checkKeys(list);
      if (!roster.equals(service.view().epoch().roster())) {
        service.checkAllJoined();
      }
      return choose(Optional.of(roster));
    } catch (IllegalArgumentException | IllegalStateException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  private void checkOrigin(TrustList list) {
    Optional<Anchor> named = Anchor.namedIn(list);
    if (list.backup().isPresent() && named.flatMap(Anchor::backupDigest).isEmpty()) {
      throw new IllegalArgumentException(
          "the list names the backup %s, but an approval restores nothing; edit the list that 'mesh trust list' prints"
              .formatted(list.backup().get()));
    }
    Chain chain = service.view().chain();
    Optional<Epoch> foreign =
        named
            .map(Anchor::epoch)
            .filter(it -> it.number() >= service.anchor.epoch().number())
            .filter(it -> chain.epochs().stream().map(Epoch::id).noneMatch(it.id()::equals));
    if (foreign.isPresent()) {
      throw new IllegalArgumentException(
          "the list is from an epoch %s that this peer, in epoch %s, does not know; edit the list that 'mesh trust list' prints in this mesh"
              .formatted(foreign.get().number(), chain.current().number()));
    }
  }

  /** Withdraws this replica's approval, if any. The stage fails if a change is decided first. */
  public CompletionStage<TrustStatus> withdraw() {
    return choose(Optional.empty());
  }

  private CompletionStage<TrustStatus> choose(Optional<Roster> roster) {
    if (!room.tryAcquire()) {
      return CompletableFuture.failedStage(
          new ReplicatedLogException(
              Reason.OVERLOADED,
              "%s approvals and withdrawals are open; try again later".formatted(MAX_OPEN_CALLS)));
    }
    OpenCalls.Call<TrustView> call =
        OpenCalls.get(service.system).open(service.settings.callTimeout(), PbftGroup::unanswered);
    service.trustActor.accept(new TrustActor.Choose(roster, call));
    return call.whenComplete((view, failure) -> room.release())
        .thenApply(view -> view.status(service.groupNames()));
  }

  public TrustStatus status() {
    return service.view().status(service.groupNames());
  }

  /** Returns the list in force, as a file from which any participant can start. */
  public String list() {
    TrustView view = service.view();
    List<String> lines = new ArrayList<>();
    view.list().toRoster().entries().forEach(it -> lines.add(TrustList.line(it)));
    // The replicas of epoch 0 need their backup until they have handed over all groups.
    boolean isHandedOver = service.isReplica() && view.progress().pendingGroups().isEmpty();
    if (view.epoch().number() == 0 || (view.epoch().number() == 1 && !isHandedOver)) {
      TrustList configured = service.settings.list();
      configured.backup().ifPresent(file -> lines.add(TrustList.RESTORE + " " + file));
      configured.signedBy().ifPresent(file -> lines.add(TrustList.SIGNED_BY + " " + file));
    }
    lines.add(TrustList.EPOCH + " " + service.anchor.at(view.epoch()).toText());
    return String.join("\n", lines) + "\n";
  }

  /** Makes this participant's next key unless there is one, and returns its line for a new list. */
  public CompletionStage<String> nextKey() {
    return CompletableFuture.supplyAsync(this::nextLine, service.blocking());
  }

  private String nextLine() {
    TrustView view = service.view();
    if (view.role() == TrustStatus.Role.JOINING || view.role() == TrustStatus.Role.RETIRED) {
      throw new IllegalStateException(
          "this peer has no key in the list of epoch %s; 'mesh keys trust' prints its line"
              .formatted(view.epoch().number()));
    }
    Roster.Entry own =
        view.list().toRoster().entries().stream()
            .filter(it -> it.name().equals(view.self()))
            .findAny()
            .orElseThrow();
    Bytes key = service.host.ownKeys.next().publicKey();
    if (key.equals(own.key())) {
      throw new IllegalStateException(
          "this peer's last rotation is unfinished; try again when 'mesh trust status' shows all groups in epoch %s"
              .formatted(view.epoch().number()));
    }
    return TrustList.line(new Roster.Entry(own.name(), own.address(), key));
  }
}
