package dev.mesh.groups.admin;

import static dev.mesh.groups.calls.GroupChangeException.Reason.UNKNOWN;

import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.persistence.Failures;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Shows operators the mesh's groups, and changes their members, from any peer. Changes are made as
 * asked, but the {@link ReplicaBalancer} later moves replicas to where the hash ring places them,
 * so a change of members that contradicts the ring does not last. A choice of leaders lasts. Stages
 * fail with {@link GroupChangeException}, or with {@link
 * dev.mesh.persistence.ReplicatedLogException} if no majority answers. Thread-safe.
 */
public final class GroupOperations {
  /** How long to wait for the status of a peer or replica. */
  public static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);

  /** The result of a change. */
  public enum Outcome {
    /** The peer is a voter now. */
    VOTER,
    /** The peer is a learner, because it has not caught up with the log in time. */
    LEARNER,
    /** The peer is no longer a member. */
    REMOVED,
    /** The peer leads now. */
    LEADER,
    /** Nothing had to be changed. */
    UNCHANGED
  }

  /** A change that was made. */
  public record Change(GroupId group, PeerId peer, Outcome outcome) {}

  /**
   * A transfer by hand that was made.
   *
   * @param pinFailure why the group was not pinned to the new leader; empty if it was
   */
  public record Transfer(Change change, Optional<String> pinFailure) {}

  private final Supplier<Directory> directory;
  private final LeaderChoices choices;
  private final GroupInspector inspector;
  private final MembershipChanges changes;

  /**
   * @param directory returns the latest directory that this peer knows
   */
  public GroupOperations(
      ActorSystem<?> system, PeerRefs refs, GroupAdmin admin, Supplier<Directory> directory) {
    this.directory = directory;
    this.choices =
        new LeaderChoices(new DirectoryClient(ReplicatedLogExtension.get(system)), directory);
    this.inspector = new GroupInspector(system, refs, ANSWER_TIMEOUT);
    this.changes = new MembershipChanges(admin, system);
  }

  /** Returns an overview of all groups, in order, within {@link #ANSWER_TIMEOUT}. */
  public CompletionStage<List<GroupOverview>> overview() {
    return inspector.inspect(directory.get());
  }

  /**
   * Makes a registered peer a voter of a group.
   *
   * @param group the group's number, or the name that an application has given it
   */
  public CompletionStage<Change> add(String group, String peer) {
    PeerId added = peerOf(peer);
    if (!directory.get().peers().containsKey(added)) {
      throw unknown(
          "there is no peer '%s' in the mesh; there are %s"
              .formatted(peer, directory.get().peers().keySet()));
    }
    return change(group, added, changes::add);
  }

  /** Removes a member from a group. */
  public CompletionStage<Change> remove(String group, String peer) {
    return change(group, peerOf(peer), changes::remove);
  }

  /** Makes a voter the group's leader, and then pins the group to that voter. */
  public CompletionStage<Transfer> transfer(String group, String peer) {
    return moveLeader(group, peerOf(peer))
        .thenCompose(
            moved ->
                choices
                    .pin(moved.group(), Optional.of(moved.peer()))
                    .handle(
                        (done, failure) ->
                            new Transfer(
                                moved,
                                Optional.ofNullable(failure)
                                    .map(it -> Failures.unwrap(it).getMessage()))));
  }

  /** Makes a voter the group's leader, until the {@link ReplicaBalancer} chooses another. */
  public CompletionStage<Change> moveLeader(String group, PeerId peer) {
    return change(group, peer, changes::transfer);
  }

  /** Leaves the choice of a group's leader to the mesh again, and returns the group. */
  public CompletionStage<GroupId> unpin(String group) {
    GroupId id = groupOf(group);
    return choices.pin(id, Optional.empty()).thenApply(done -> id);
  }

  /** Prefers a zone for the leaders of all groups; without a zone, prefers none. */
  public CompletionStage<Void> preferZone(Optional<String> zone) {
    return choices.prefer(zone);
  }

  /** Returns the latest directory; without a majority, the one that this peer knows. */
  public CompletionStage<Directory> latestDirectory() {
    return choices.read();
  }

  private CompletionStage<Change> change(
      String group, PeerId peer, BiFunction<GroupId, PeerId, CompletionStage<Outcome>> how) {
    GroupId id = groupOf(group);
    return how.apply(id, peer).thenApply(outcome -> new Change(id, peer, outcome));
  }

  private GroupId groupOf(String text) {
    Directory now = directory.get();
    return now.groups().keySet().stream()
        .filter(group -> Integer.toString(group.value()).equals(text))
        .findFirst()
        .or(() -> now.groupNamed(text))
        .orElseThrow(
            () -> unknown("there is no Raft group '%s'; mesh status lists them".formatted(text)));
  }

  /**
   * Returns the peer that an operator has named.
   *
   * @throws GroupChangeException if {@code text} cannot be a peer's id
   */
  public static PeerId peerOf(String text) {
    try {
      return new PeerId(text);
    } catch (IllegalArgumentException e) {
      throw unknown(e.getMessage());
    }
  }

  private static GroupChangeException unknown(String message) {
    return new GroupChangeException(UNKNOWN, message);
  }
}
