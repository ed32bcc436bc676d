package dev.mesh.groups.admin;

import static dev.mesh.groups.calls.GroupChangeException.Reason.UNKNOWN;

import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Shows operators the mesh's groups, and changes their members, from any peer. Changes are made as
 * asked, but the {@link ReplicaBalancer} later moves replicas to where the hash ring places them,
 * so a change of members that contradicts the ring does not last. Stages fail with {@link
 * GroupChangeException}, or with {@link dev.mesh.persistence.ReplicatedLogException} if no majority
 * answers. Thread-safe.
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

  private final Supplier<Directory> directory;
  private final GroupInspector inspector;
  private final MembershipChanges changes;

  /**
   * @param directory returns the latest directory that this peer knows
   */
  public GroupOperations(
      ActorSystem<?> system, PeerRefs refs, GroupAdmin admin, Supplier<Directory> directory) {
    this.directory = directory;
    this.inspector = new GroupInspector(system, refs, ANSWER_TIMEOUT);
    this.changes = new MembershipChanges(admin, system);
  }

  /** Returns an overview of all groups, in order, within {@link #ANSWER_TIMEOUT}. */
  public CompletionStage<List<GroupOverview>> overview() {
    return inspector.inspect(directory.get());
  }

  public MembershipChanges changes() {
    return changes;
  }

  /**
   * Returns the group with this number, or with this name that an application has given it.
   *
   * @throws GroupChangeException if there is no such group
   */
  public GroupId groupOf(String text) {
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
