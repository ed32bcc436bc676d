package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The reason why a replica has stopped, and the words for operators.
 *
 * @param index the log entry on which a rule has thrown; 0 for the other causes
 * @param task the task that the rule was working on
 */
public record ReplicaStop(Cause cause, String reason, long index, Optional<String> task) {
  /** The longest reason, so that the statuses of many groups fit into a message. */
  private static final int MAX_REASON_LENGTH = 250;

  /**
   * The kinds of stops. Only {@link #DAMAGE} and {@link #NO_ROOM} let the mesh replace a replica.
   */
  public enum Cause {
    /** The log or the stored state cannot be used. */
    DAMAGE,

    /** This build cannot read a committed entry. */
    UNREADABLE_ENTRY,

    /** A rule of the state machine has thrown. The program is at fault, and the data is sound. */
    FAULT,

    /** The JVM has run out of memory. */
    MEMORY,
    /** The replica is outdated, and its disk cannot hold a snapshot beside it. */
    NO_ROOM,
    /** The replica's build calls a fault of the program and damaged data by one name. */
    UNKNOWN
  }

  /** Returns a stop that concerns no entry. */
  public static ReplicaStop of(Cause cause, String reason) {
    return new ReplicaStop(cause, shortened(reason), 0, Optional.empty());
  }

  public static ReplicaStop fault(String error, long index, Optional<String> task) {
    return new ReplicaStop(Cause.FAULT, shortened(error), index, task);
  }

  private static String shortened(String reason) {
    String line = reason.replaceAll("\\s+", " ");
    return line.length() <= MAX_REASON_LENGTH ? line : line.substring(0, MAX_REASON_LENGTH) + "...";
  }

  /**
   * Says what has happened to the replicas of {@code peers}, and what to do.
   *
   * @param isPassed whether another replica is known to have applied the entry {@link #index}
   */
  public Finding finding(GroupId group, List<PeerId> peers, Directory mesh, boolean isPassed) {
    String names = peers.stream().map(PeerId::value).collect(Collectors.joining(" and "));
    String what =
        "%s %s of %s: "
            .formatted(
                names,
                peers.size() == 1 ? "has stopped its replica" : "have stopped their replicas",
                group.describe());
    return switch (cause) {
      case DAMAGE ->
          new Finding(
              what + "it cannot be read or applied: " + reason,
              "wait: a copy replaces it once two other members are up to date; 'mesh status' says if that is impossible");
      case UNREADABLE_ENTRY ->
          new Finding(
              what + reason,
              "restart %s with a build that knows the command, usually the build of the other peers; keep its data folder"
                  .formatted(names));
      case FAULT ->
          new Finding(
              what
                  + "the program is at fault, and the data is sound; a rule has failed at entry %d%s (%s)"
                      .formatted(index, task.map(" on task '%s'"::formatted).orElse(""), reason),
              "keep all data folders, and report the error in the log; "
                  + afterFault(group, names, mesh, isPassed));
      case MEMORY ->
          new Finding(
              what + "the JVM has run out of memory, and the data is sound (%s)".formatted(reason),
              "keep all data folders, and restart %s with more memory, for example with -Xmx in MESH_JAVA_OPTS"
                  .formatted(names));
      case NO_ROOM ->
          new Finding(
              what + reason,
              "wait: that state is erased and copied again once two other members are up to date; or else free space at %s"
                  .formatted(names));
      case UNKNOWN ->
          new Finding(
              what + "an older build does not say whether the program or the data is at fault",
              "keep all data folders, and restart %s with the build of this peer".formatted(names));
    };
  }

  private String afterFault(GroupId group, String names, Directory mesh, boolean isPassed) {
    if (isPassed) {
      return "other replicas have applied that entry, so restart %s with their build"
          .formatted(names);
    } else if (task.isEmpty() || mesh.discards().contains(new Discard(group, index, task.get()))) {
      return "restart %s, with a corrected build if the rule fails again".formatted(names);
    }
    String before =
        !mesh.levels().has(Behaviour.DISCARDS)
            ? "bring the mesh to feature level %d (see 'mesh upgrade'), and then "
                .formatted(Behaviour.DISCARDS.level())
            : "";
    return "restart with a corrected build, or %slet that task fail so that all others go on: mesh discard %s"
        .formatted(before, ShellWords.operand(task.get()));
  }
}
