package dev.mesh.peer.join;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.ClusterSharding;

/**
 * Finds the parts of an application that a member without the application's code would stall. Pekko
 * runs a singleton or a shard coordinator at the oldest member that has its role. Without a role,
 * that can be the witness, where nothing would start.
 */
final class WitnessHarm {
  /** The beginning of the names of the mesh's own entity types. */
  private static final String OWN_TYPES = "dev.mesh.";

  /** The beginning of the name that Pekko Typed gives to the manager of a singleton. */
  private static final String MANAGER = "singletonManager";

  private WitnessHarm() {}

  /** Returns the first such part of this actor system, and the remedy. */
  static Optional<String> in(ActorSystem<?> system) {
    Config config = system.settings().config();
    return unprotected("the sharded entities", entityTypes(system), "sharding", config)
        .or(() -> unprotected("the singletons", singletons(system), "singleton", config));
  }

  private static Optional<String> unprotected(
      String what, List<String> names, String section, Config config) {
    String role = config.getString("pekko.cluster.%s.role".formatted(section));
    return names.isEmpty() || !(role.isEmpty() || role.equals(SharedSettings.PEER_ROLE))
        ? Optional.empty()
        : Optional.of(
            ("%s %s would stall with a witness, because pekko.cluster.%s.role is \"%s\"; give the"
                    + " application a role of its own: pekko.cluster { roles += app, sharding.role ="
                    + " app, singleton.role = app }")
                .formatted(what, names, section, role));
  }

  private static List<String> entityTypes(ActorSystem<?> system) {
    return ClusterSharding.get(system.classicSystem()).getShardTypeNames().stream()
        .filter(name -> !name.startsWith(OWN_TYPES))
        .sorted()
        .toList();
  }

  /** Lists the typed singletons. Only Pekko's internal API tells the children of an actor. */
  private static List<String> singletons(ActorSystem<?> system) {
    ActorRefWithCell guardian =
        (ActorRefWithCell) ((ExtendedActorSystem) system.classicSystem()).systemGuardian();
    return scala.jdk.javaapi.CollectionConverters.asJavaCollection(guardian.children()).stream()
        .map(child -> child.path().name())
        .filter(name -> name.startsWith(MANAGER))
        .map(name -> name.substring(MANAGER.length()))
        .sorted()
        .toList();
  }
}
