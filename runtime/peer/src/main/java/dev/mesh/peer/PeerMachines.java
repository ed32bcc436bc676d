package dev.mesh.peer;

import dev.mesh.backup.NumberFloor;
import dev.mesh.groups.StateMachineFactory;
import dev.mesh.groups.calls.LeaderService;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.persistence.machine.CompositeMachine;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.directory.DirectoryMachine;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.machine.journal.JournalMachine;
import dev.mesh.persistence.machine.memory.MemoryMachine;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.statemachine.ReplicatedMachine;
import dev.mesh.statemachine.inmemory.InMemoryMachine;
import dev.mesh.statemachine.inmemory.MachineRegistry;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;

/** Opens the state machine of each group that has a replica at this peer. */
final class PeerMachines implements StateMachineFactory {
  /** The dispatcher for queries, which keeps their disk reads off the groups' thread. */
  private static final DispatcherSelector QUERIES =
      DispatcherSelector.fromConfig("mesh.persistence.local.replay-dispatcher");

  private final ActorSystem<?> system;
  private final Store store;
  private final TaskService tasks;
  private final Executor queries;
  private final Optional<NumberFloor> floor;
  private final Consumer<Directory> directoryChanged;

  /**
   * Creates the factory.
   *
   * @param tasks provides the leader service for the ledger's replica
   * @param directoryChanged called with each directory that this peer's replica of group 0 applies;
   *     must not block
   */
  PeerMachines(
      ActorSystem<?> system, Store store, TaskService tasks, Consumer<Directory> directoryChanged) {
    this.system = system;
    this.tasks = tasks;
    this.floor = PeerMetadata.in(store).lossMillis().map(NumberFloor::new);
    this.store = store;
    this.directoryChanged = directoryChanged;
    this.queries = system.dispatchers().lookup(QUERIES);
  }

  @Override
  public boolean isKnown(String name) {
    return name.isEmpty()
        || name.equals(Directory.LEDGER)
        || MachineRegistry.get(system).isKnown(name);
  }

  @Override
  public void onRegistered(Runnable listener) {
    MachineRegistry.get(system).onRegistered(listener);
  }

  @Override
  public Optional<LeaderService> leaderService(GroupId group, String name, StateMachine machine) {
    return name.equals(Directory.LEDGER)
        ? Optional.of(tasks.leaderService(group, (TaskMachine) machine))
        : Optional.empty();
  }

  @Override
  public Optional<Supplier<CompletionStage<List<Bytes>>>> openingCommands(
      GroupId group, String name, StateMachine machine) {
    return floor.flatMap(it -> it.missingIn(group, name, machine));
  }

  @Override
  public StateMachine open(GroupId group, String name, List<Discard> discards) {
    if (group.equals(GroupId.META)) {
      DirectoryMachine machine = DirectoryMachine.open(store, directoryChanged);
      directoryChanged.accept(machine.directory());
      return machine;
    }
    if (name.equals(Directory.LEDGER)) {
      return TaskMachine.open(
          store, group, queries, discards, FeatureGate.get(system).ledgerRules());
    }
    if (!name.isEmpty()) {
      ReplicatedMachine machine = MachineRegistry.get(system).create(name);
      return InMemoryMachine.open(store, group, machine, queries);
    }
    // Each of the other groups holds a part of the journal and of the shared memory.
    return FeatureGate.get(system)
        .extend(
            CompositeMachine.open(
                store, group, queries, List.of(JournalMachine::new, MemoryMachine::new)));
  }
}
