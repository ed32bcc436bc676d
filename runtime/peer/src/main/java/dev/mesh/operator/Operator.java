package dev.mesh.operator;

import static dev.mesh.groups.calls.GroupChangeException.Reason.CONFLICT;
import static dev.mesh.groups.calls.GroupChangeException.Reason.UNKNOWN;

import dev.mesh.backup.Backups;
import dev.mesh.backup.Manifest;
import dev.mesh.client.operator.Done;
import dev.mesh.client.operator.GroupInfo;
import dev.mesh.client.operator.Leaders;
import dev.mesh.client.operator.Upgrade;
import dev.mesh.failures.Failures;
import dev.mesh.groups.admin.GroupOperations;
import dev.mesh.groups.admin.GroupOperations.Outcome;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.pbft.PbftBackup;
import dev.mesh.pbft.PbftService;
import dev.mesh.pbft.PbftSettings;
import dev.mesh.peer.Peer;
import dev.mesh.peer.operations.DiscardCheck;
import dev.mesh.peer.operations.OperatorServices;
import dev.mesh.peer.status.Diagnoses;
import dev.mesh.peer.status.PbftOverview;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The operator's commands at the peer of one actor system. {@link Outcomes} words the changes;
 * {@link GroupViews} and {@link PeerViews} fill the other answers.
 *
 * <p>A call throws, or its stage fails, with {@link Starting}, with {@link GroupChangeException} if
 * it is refused, or with {@link ReplicatedLogException} if no majority answers. A {@code group} is
 * the number of a Raft group, or the name that an application has given it. Thread-safe; no call
 * blocks. Tests override calls.
 */
public class Operator {
  private static final long QUICK_SECONDS = 2;
  private static final String PBFT_REMEDY =
      "; ask another replica, or choose the pBFT groups with --pbft";

  /** The peer belongs to no mesh yet, so nothing was done. */
  public static final class Starting extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private final ActorSystem<?> system;

  public Operator(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Counts the tasks for a status or a scrape, which must neither hang nor fail. The result is
   * empty unless all ledgers answer within two seconds.
   */
  public static CompletionStage<Optional<TaskCounts>> countsIfQuick(Optional<Tasks> tasks) {
    return ifQuick(tasks.map(Tasks::counts));
  }

  /** Returns the result of a read; empty if the read fails or is slow. */
  public static <T> CompletionStage<Optional<T>> ifQuick(Optional<CompletionStage<T>> read) {
    return read.map(it -> it.handle((value, failure) -> Optional.ofNullable(value)))
        .orElse(CompletableFuture.completedStage(Optional.empty()))
        .toCompletableFuture()
        .completeOnTimeout(Optional.empty(), QUICK_SECONDS, TimeUnit.SECONDS);
  }

  /** Finds out what is wrong with the mesh within seconds, also without a majority. */
  public CompletionStage<Diagnosis> diagnose(CompletionStage<Optional<TaskCounts>> counts) {
    return Diagnoses.make(system, services().healthCheck(), counts);
  }

  /** Returns the latest directory that this peer knows. */
  public Directory directory() {
    return Optional.of(peer().state().directory())
        .filter(Directory::isFounded)
        .orElseThrow(Starting::new);
  }

  /** Finds a registered peer by its id, or by its name if no other peer has the same name. */
  public PeerId peerCalled(String text) {
    Directory directory = directory();
    List<PeerId> found = directory.peersCalled(text);
    if (found.size() != 1) {
      String count = found.isEmpty() ? "no peer" : "more than one peer";
      throw new GroupChangeException(
          UNKNOWN,
          "%s has the id or name '%s'; the mesh has the peers %s"
              .formatted(count, text, directory.peers().keySet()));
    }
    return found.get(0);
  }

  /** Starts or stops draining a peer. A drained peer gets no new tasks. */
  public CompletionStage<Done.PeerChange> drain(PeerId peer, boolean isDrained) {
    return propose(new DirectoryCommand.Drain(registered(peer), isDrained))
        .thenApply(done -> Outcomes.drained(peer, isDrained));
  }

  /** Returns the ids of the peers that are drained or leaving. */
  public List<String> drainedPeers() {
    Directory directory = directory();
    return directory.peers().keySet().stream()
        .filter(directory::isDrained)
        .map(PeerId::value)
        .toList();
  }

  /** Lets a peer leave for good. The stage completes when the peer has begun to leave. */
  public CompletionStage<Done.PeerChange> leave(PeerId peer) {
    return propose(new DirectoryCommand.Leave(registered(peer)))
        .thenApply(done -> Outcomes.leaving(peer));
  }

  /** Removes peers that will never return, when a majority is lost. None of them may answer. */
  public CompletionStage<Done.Forgotten> forget(List<String> peers) {
    directory(); // without one, every peer would seem unknown
    Set<PeerId> lost = peers.stream().map(GroupOperations::peerOf).collect(Collectors.toSet());
    return services()
        .majorityRecovery()
        .forget(lost, raft())
        .thenApply(impact -> Outcomes.forgotten(lost, impact));
  }

  /** Returns the state of an upgrade, as far as this peer knows it. */
  public Upgrade upgrade() {
    return PeerViews.upgrade(directory());
  }

  /** Keeps the feature level from rising, or lets it rise again. */
  public CompletionStage<Upgrade> holdLevel(boolean isHeld) {
    return propose(new DirectoryCommand.HoldLevel(isHeld))
        .thenCompose(done -> client().latest())
        .thenApply(PeerViews::upgrade);
  }

  /** Takes a task out on which a rule of its ledger has thrown. */
  public CompletionStage<Done.Discarded> discard(String task) {
    return raft()
        .overview()
        .thenApply(groups -> DiscardCheck.discardOf(task, directory(), groups))
        .thenCompose(it -> it.map(CompletableFuture::completedStage).orElseGet(() -> refuse(task)))
        .thenCompose(it ->
            propose(new DirectoryCommand.DiscardTask(it))
                .thenApply(done -> Outcomes.discarded(it)));
  }

  /** Says why a task needs no discard. A stopped ledger may keep the look-up from an answer. */
  private CompletionStage<Discard> refuse(String task) {
    return ifQuick(
            peer().lifecycle().tasks().map(it -> it.get(task).handle((view, failure) -> failure)))
        .thenApply(failure -> {
          if (failure.map(Failures::unwrap).orElse(null) instanceof TasksException it
              && it.code() == TasksException.Code.NOT_FOUND) {
            throw it;
          }
          throw new GroupChangeException(
              CONFLICT,
              "task '%s' has stopped no ledger, so nothing was done; 'mesh status' names such tasks; to end any other task: mesh cancel %s"
                  .formatted(task, ShellWords.operand(task)));
        });
  }

  /**
   * Returns the Raft groups in the order of their numbers, and then the pBFT groups of this peer.
   * The stage completes within seconds, even if some replicas have not answered by then.
   */
  public CompletionStage<List<GroupInfo>> groups() {
    return raft().overview().thenApply(raft -> GroupViews.all(raft, PbftOverview.of(system)));
  }

  /** Returns the known violations of the pBFT protocol, newest first. */
  public List<GroupInfo.Evidence> evidence() {
    return peer().evidence().all().stream().map(GroupViews::evidence).toList();
  }

  /** Returns the calls for the trust list of pBFT, which need no majority of the mesh. */
  public TrustCalls trust() {
    return peer()
        .pbft()
        .map(it -> new TrustCalls(it.trust()))
        .orElseThrow(() -> new GroupChangeException(CONFLICT, PbftSettings.MISSING));
  }

  /** Makes a peer a voter of a group. The peer is a learner until its log has caught up. */
  public CompletionStage<Done.GroupChange> add(String group, String peer) {
    PeerId added = registered(GroupOperations.peerOf(peer));
    GroupId id = raft().groupOf(group);
    return raft()
        .changes()
        .add(id, added)
        .thenApply(outcome -> Outcomes.changed(id, added, outcome, ""));
  }

  /** Removes a voter or learner from a group. */
  public CompletionStage<Done.GroupChange> remove(String group, String peer) {
    PeerId gone = GroupOperations.peerOf(peer);
    GroupId id = raft().groupOf(group);
    return raft()
        .changes()
        .remove(id, gone)
        .thenApply(outcome -> Outcomes.changed(id, gone, outcome, ""));
  }

  /** Makes a voter the leader of a group, and then pins the group to that voter. */
  public CompletionStage<Done.GroupChange> transfer(String group, String peer) {
    PeerId to = GroupOperations.peerOf(peer);
    GroupId id = raft().groupOf(group);
    return raft().changes().transfer(id, to).thenCompose(outcome -> pin(id, to, outcome));
  }

  private CompletionStage<Done.GroupChange> pin(GroupId group, PeerId to, Outcome moved) {
    return choose(new DirectoryCommand.PinLeader(group, Optional.of(to)))
        .handle((done, failure) ->
            failure == null
                ? "; to let the mesh choose again: mesh consensus unpin " + group.value()
                : "; the mesh may undo this: " + Failures.unwrap(failure).getMessage())
        .thenApply(duration -> Outcomes.changed(group, to, moved, duration));
  }

  /** Leaves the choice of a group's leader to the mesh again. */
  public CompletionStage<Done.Note> unpin(String group) {
    GroupId id = raft().groupOf(group);
    return choose(new DirectoryCommand.PinLeader(id, Optional.empty()))
        .thenApply(done -> new Done.Note("the mesh chooses the leader of " + id.describe()));
  }

  /** Prefers a zone for the leaders of all groups; without a zone, prefers none. */
  public CompletionStage<Done.Note> preferZone(Optional<String> zone) {
    String preferred = zone.map("the zone '%s'"::formatted).orElse("no zone");
    return choose(new DirectoryCommand.PreferZone(zone))
        .thenApply(done -> new Done.Note("leaders prefer " + preferred));
  }

  /** Returns the facts that, besides the hash ring, decide which peers lead. */
  public CompletionStage<Leaders> leaders() {
    return latestDirectory().thenApply(GroupViews::leaders);
  }

  /** Balances the leaders and searches for missing neighbours now, and describes each change. */
  public CompletionStage<List<String>> optimize() {
    return new Rewiring(system, raft()).run(latestDirectory());
  }

  public CompletionStage<Manifest> beginBackup() {
    return backups().begin();
  }

  /** Returns the calls that stop the mesh for a final backup. */
  public SealCalls seals() {
    return new SealCalls(
        services().sealing(), peer().lifecycle().tasks().orElseThrow(Starting::new));
  }

  /** Returns the service that has the files of the backups that are under way. */
  public Backups backups() {
    checkReady();
    return services().backups();
  }

  /**
   * Returns snapshots of this peer's pBFT groups; no bytes if this peer takes no part in pBFT.
   *
   * @param groups the names of the groups; empty for all
   */
  public CompletionStage<Bytes> backUpPbft(Set<String> groups) {
    checkReady();
    Optional<PbftService> pbft = peer().pbft();
    if (pbft.isEmpty() && groups.isEmpty()) {
      return CompletableFuture.completedStage(Bytes.EMPTY);
    }
    try {
      return pbft.orElseThrow(() -> new IllegalStateException("this peer takes no part in pBFT"))
          .backUp(groups)
          .thenApply(PbftBackup::toBytes)
          .exceptionally(failure -> {
            throw new ReplicatedLogException(
                ReplicatedLogException.Reason.UNAVAILABLE,
                "a pBFT group cannot be backed up (%s)%s"
                    .formatted(Failures.describe(failure), PBFT_REMEDY));
          });
    } catch (IllegalStateException e) {
      throw new GroupChangeException(CONFLICT, e.getMessage() + PBFT_REMEDY);
    }
  }

  /** Asks a peer for the state of a task's handler. */
  public CompletionStage<RunningHandler> handlerOf(PeerId peer, String task) {
    return services().healthCheck().handlerOf(peer, task);
  }

  private void checkReady() {
    if (peer().lifecycle().tasks().isEmpty()) {
      throw new Starting();
    }
  }

  private PeerId registered(PeerId peer) {
    Set<PeerId> registry = directory().peers().keySet();
    if (!registry.contains(peer)) {
      throw new GroupChangeException(
          UNKNOWN, "the mesh has no peer '%s'; it has %s".formatted(peer, registry));
    }
    return peer;
  }

  /** Returns the latest directory; without a majority, the one that this peer knows. */
  private CompletionStage<Directory> latestDirectory() {
    Directory known = directory();
    return client().latest().exceptionally(failure -> known);
  }

  private CompletionStage<Void> choose(DirectoryCommand.ForLeaders choice) {
    int level = directory().levels().current();
    // The replicas of an older build would stop at the command.
    if (!Behaviour.LEADER_POLICY.isAt(level)) {
      return CompletableFuture.failedStage(
          new GroupChangeException(
              CONFLICT,
              "a lasting choice of leaders needs feature level %d, and the mesh is at level %d; see 'mesh upgrade'"
                  .formatted(Behaviour.LEADER_POLICY.level(), level)));
    }
    return propose(choice);
  }

  /** Records a change in group 0. */
  private CompletionStage<Void> propose(DirectoryCommand command) {
    return client()
        .propose(command)
        .thenAccept(answer -> {
          if (!answer.isDone()) {
            throw new GroupChangeException(CONFLICT, answer.refusal().orElseThrow());
          }
        });
  }

  private DirectoryClient client() {
    directory(); // a peer without a mesh would let the call wait for its time-out
    return new DirectoryClient(ReplicatedLogExtension.get(system));
  }

  private GroupOperations raft() {
    return services().groups();
  }

  private OperatorServices services() {
    return peer().lifecycle().operatorServices().orElseThrow(Starting::new);
  }

  private Peer peer() {
    return Peer.get(system);
  }
}
