package dev.mesh.http;

import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The map of a peer's HTTP routes. Each group of routes has a class of its own:
 *
 * <ul>
 *   <li>{@code /v1/health}, {@code /v1/status}, {@code /v1/metrics}, {@code /metrics}: {@link
 *       StatusRoutes}
 *   <li>{@code /v1/peers}: {@link PeerRoutes}
 *   <li>{@code /v1/tasks}: {@link TaskRoutes}
 *   <li>{@code /v1/work}: {@link WorkRoutes}
 *   <li>{@code /v1/schedules}: {@link ScheduleRoutes}
 *   <li>{@code /v1/groups}: {@link TaskGroupRoutes}
 *   <li>{@code /v1/kinds}: {@link KindRoutes}
 *   <li>{@code /v1/sessions} and {@code /v1/locks}: {@link LockRoutes}
 *   <li>{@code /v1/decisions}: {@link DecisionRoutes}
 *   <li>{@code /v1/memory}: {@link MemoryRoutes}
 *   <li>{@code /v1/consensus}: {@link ConsensusRoutes}
 *   <li>{@code /v1/events}: {@link EventRoutes}
 * </ul>
 *
 * <p>To add a route, write it in the class of its group, or write a new class and list it in {@link
 * #route}. If the route needs something new from the peer, add a method to {@link MeshApi}, which
 * {@code dev.mesh.node.NodeApi} implements.
 */
final class MeshRoutes extends AllDirectives {
  private final MeshApi mesh;
  private final HttpSettings settings;
  private final ActorSystem system;

  MeshRoutes(MeshApi mesh, HttpSettings settings, ActorSystem system) {
    this.mesh = mesh;
    this.settings = settings;
    this.system = system;
  }

  /** Returns all routes. Every error is answered in the JSON form of {@link Problem}. */
  Route route() {
    BodyReader bodies = new BodyReader(settings.maxBody(), system);
    StatusRoutes status = new StatusRoutes(mesh);
    WorkRoutes work = new WorkRoutes(mesh, settings, bodies);
    LockRoutes locks = new LockRoutes(mesh, settings, bodies);
    Route version1 =
        concat(
            status.route(),
            pathPrefix("peers", () -> new PeerRoutes(mesh, bodies).route()),
            pathPrefix(
                "tasks",
                () -> concat(new TaskRoutes(mesh, settings, system).route(), work.reports())),
            path("work", work::claim),
            pathPrefix("schedules", () -> new ScheduleRoutes(mesh, bodies).route()),
            pathPrefix("groups", () -> new TaskGroupRoutes(mesh, settings).route()),
            pathPrefix("kinds", () -> new KindRoutes(mesh).route()),
            pathPrefix("memory", () -> new MemoryRoutes(mesh, bodies).route()),
            pathPrefix("sessions", locks::sessions),
            pathPrefix("locks", locks::locks),
            pathPrefix("decisions", () -> new DecisionRoutes(mesh, settings, bodies).route()),
            pathPrefix("consensus", () -> new ConsensusRoutes(mesh, bodies).route()),
            path("events", () -> new EventRoutes(mesh.events()).route()));
    return new AccessControl(settings)
        .around(concat(path("metrics", status::prometheus), pathPrefix("v1", () -> version1)));
  }
}
