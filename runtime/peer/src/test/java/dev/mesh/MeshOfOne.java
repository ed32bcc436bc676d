package dev.mesh;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** An application whose actor system is a mesh of one peer, for tests of the public APIs. */
public final class MeshOfOne implements AutoCloseable {
  private final ActorSystem<Void> system;

  private MeshOfOne(ActorSystem<Void> system) {
    this.system = system;
  }

  /**
   * Starts the application. Does not wait until the mesh is ready.
   *
   * @param settings in HOCON, in addition to {@link #config}
   */
  public static MeshOfOne start(Path folder, String settings) {
    Config config = ConfigFactory.parseString(settings).withFallback(config(folder));
    return new MeshOfOne(ActorSystem.create(Behaviors.empty(), "app", config));
  }

  /** Returns the settings of a peer that founds a mesh alone and keeps its data in a folder. */
  public static Config config(Path folder) {
    return ConfigFactory.parseString(
            """
            pekko.actor.provider = cluster
            pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
            pekko.remote.artery.advanced.maximum-frame-size = 1 MiB
            mesh { manage-cluster = on, expect = 1, node.grace-period = 0s }
            """)
        .withFallback(ConfigFactory.parseString("mesh.data-dir = \"" + folder + "\""))
        .withFallback(ConfigFactory.load());
  }

  public ActorSystem<Void> system() {
    return system;
  }

  public Mesh mesh() {
    return Mesh.get(system);
  }

  /** Terminates the actor system, and waits for its end. */
  @Override
  public void close() {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
