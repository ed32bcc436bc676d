package dev.mesh.memory.service;

import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.Slices;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.StableHash;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Decides which Raft group keeps a namespace. The rule is fixed when a mesh is founded, because its
 * values stay where they were written. Thread-safe.
 *
 * @param directory returns the latest directory that this peer knows
 * @param timeout how long a call waits for a founded directory
 */
record NamespacePlacement(
    Supplier<Directory> directory, ReplicatedLog log, OpenCalls calls, Duration timeout) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** Returns the group of a namespace in a founded mesh. */
  static GroupId groupOf(String namespace, Directory mesh) {
    int groups = mesh.slicedGroups();
    // Pekko's slices give names that differ only in their last characters the same group.
    return !Behaviour.HASHED_NAMESPACES.isAt(mesh.levels().origin())
        ? Slices.groupOf("memory/" + namespace, groups)
        : new GroupId(1 + Math.floorMod(StableHash.of(namespace), groups));
  }

  /**
   * Returns the group of a namespace. A new peer knows the rule only once it has the directory, so
   * the stage may wait, and fail with {@link ReplicatedLogException}.
   */
  CompletionStage<GroupId> find(String namespace) {
    Directory known = directory.get();
    return known.isFounded()
        ? CompletableFuture.completedStage(groupOf(namespace, known))
        : calls
            .repeat(POLL_INTERVAL)
            .within(timeout)
            .until(Directory::isFounded, () -> DirectoryClient.latest(log))
            .thenApply(it -> groupOf(namespace, founded(it)));
  }

  private static Directory founded(Directory latest) {
    if (!latest.isFounded()) {
      throw new ReplicatedLogException(
          ReplicatedLogException.Reason.UNAVAILABLE,
          "the mesh is still being founded; nothing was done, so try again later");
    }
    return latest;
  }
}
