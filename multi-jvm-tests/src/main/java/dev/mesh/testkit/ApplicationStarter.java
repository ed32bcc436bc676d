package dev.mesh.testkit;

import dev.mesh.Mesh;
import java.lang.reflect.Constructor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionIdProvider;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apiguardian.api.API;

/**
 * A Pekko extension that starts the {@link MeshApplication}s of a test in each actor system of a
 * peer.
 */
@API(status = API.Status.INTERNAL)
public final class ApplicationStarter extends AbstractExtensionId<ApplicationStarter>
    implements ExtensionIdProvider, Extension {
  private static final String APPLICATIONS = "mesh-testkit.applications";

  /** Returns the settings that make a peer start these applications. */
  public static Map<String, Object> settings(List<Class<? extends MeshApplication>> applications) {
    return Map.of(
        "pekko.extensions",
        List.of(ApplicationStarter.class.getName()),
        APPLICATIONS,
        applications.stream().map(Class::getName).toList());
  }

  @Override
  public ApplicationStarter lookup() {
    return this;
  }

  @Override
  public ApplicationStarter createExtension(ExtendedActorSystem classic) {
    ActorSystem<?> system = Adapter.toTyped(classic);
    Runnable start =
        () ->
            Mesh.get(system)
                .ready()
                .thenAcceptAsync(
                    ApplicationStarter::start,
                    system.dispatchers().lookup(DispatcherSelector.blocking()));
    Cluster.get(classic).registerOnMemberUp(start); // the peer starts before the member is up
    return this;
  }

  private static void start(Mesh mesh) {
    Optional<StartReport> report = StartReport.of(mesh.system().settings().config());
    boolean hasFailed = false;
    for (String name : mesh.system().settings().config().getStringList(APPLICATIONS)) {
      try {
        Constructor<? extends MeshApplication> constructor =
            Class.forName(name).asSubclass(MeshApplication.class).getDeclaredConstructor();
        constructor.setAccessible(true);
        constructor.newInstance().start(mesh);
      } catch (Exception | AssertionError | LinkageError e) {
        mesh.system().log().error("The application {} has failed to start", name, e);
        report.ifPresent(it -> it.writeFailure(name, e));
        hasFailed = true;
      }
    }
    if (!hasFailed) {
      report.ifPresent(StartReport::writeSuccess);
    }
  }
}
