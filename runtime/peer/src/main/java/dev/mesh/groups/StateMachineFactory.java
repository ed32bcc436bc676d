package dev.mesh.groups;

import dev.mesh.groups.calls.LeaderService;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Discard;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Opens the state machine of each group from this peer's store. */
@FunctionalInterface
public interface StateMachineFactory {

  /**
   * Returns whether this peer has a state machine for groups of this name. If it has none, the
   * replica starts later, once {@link #onRegistered} reports that the machine was added.
   */
  default boolean isKnown(String name) {
    return true;
  }

  /**
   * Sets the listener to call when a state machine is registered under a new name. The listener
   * must not block.
   */
  default void onRegistered(Runnable listener) {}

  /**
   * Opens the machine with the state that is stored. Reads the disk.
   *
   * @param name the group's name; empty for group 0 and for the groups that hold the slices (the
   *     partitions of the journal)
   * @param discards the tasks that operators have taken out, if the group is a ledger
   */
  StateMachine open(GroupId group, String name, List<Discard> discards);

  /**
   * Returns the service that runs while the replica is the leader; empty if the group has no such
   * service.
   */
  default Optional<LeaderService> leaderService(GroupId group, String name, StateMachine machine) {
    return Optional.empty();
  }

  /**
   * Returns the source of the commands that a new leader gets applied before all others; empty if
   * the group never has any. The source is asked once in each term, on the machine's thread, when
   * the entries of earlier terms are applied.
   */
  default Optional<Supplier<CompletionStage<List<Bytes>>>> openingCommands(
      GroupId group, String name, StateMachine machine) {
    return Optional.empty();
  }
}
