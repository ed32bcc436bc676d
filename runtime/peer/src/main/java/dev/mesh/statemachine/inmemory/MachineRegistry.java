package dev.mesh.statemachine.inmemory;

import dev.mesh.persistence.Extensions;
import dev.mesh.statemachine.ReplicatedMachine;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * The state machines that an application has registered, by the names of their groups. The replica
 * of a named group starts only after its machine was registered. A Pekko extension; thread-safe.
 */
public final class MachineRegistry implements Extension {
  private static final ExtensionId<MachineRegistry> ID =
      Extensions.typed(system -> new MachineRegistry());

  private final Map<String, Supplier<? extends ReplicatedMachine>> machines =
      new ConcurrentHashMap<>();
  private volatile Runnable onRegistered = () -> {};

  private MachineRegistry() {}

  public static MachineRegistry get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /**
   * Registers a machine.
   *
   * @throws IllegalArgumentException if the name is taken
   */
  public void register(String name, Supplier<? extends ReplicatedMachine> machine) {
    if (machines.putIfAbsent(name, machine) != null) {
      throw new IllegalArgumentException(
          "this application has registered a machine '%s' already; keep the result of replicate(), or choose another name"
              .formatted(name));
    }
    onRegistered.run();
  }

  public boolean isKnown(String name) {
    return machines.containsKey(name);
  }

  /** Creates a new instance of the machine that is registered under {@code name}. */
  public ReplicatedMachine create(String name) {
    return machines.get(name).get();
  }

  /** Sets the listener that runs after each registration. It must not block. */
  public void onRegistered(Runnable listener) {
    onRegistered = listener;
  }
}
