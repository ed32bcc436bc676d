package dev.mesh.http;

import dev.mesh.http.access.AccessControl;
import dev.mesh.http.access.Role;
import dev.mesh.http.access.TokenRoutes;
import dev.mesh.http.access.Tokens;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.mcp.McpRoute;
import dev.mesh.persistence.Errors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.ExceptionHandler;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.RejectionHandler;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.http.javadsl.server.directives.RouteAdapter;

/**
 * The map of a peer's HTTP routes. Each group of routes has a class of its own:
 *
 * <ul>
 *   <li>{@code /v1/health}, {@code /v1/ready}, {@code /v1/status}: {@link StatusRoutes}
 *   <li>{@code /v1/metrics}, {@code /v1/report}, {@code /metrics}: {@link MetricRoutes}
 *   <li>{@code /v1/peers}: {@link PeerRoutes}
 *   <li>{@code /v1/upgrade}: {@link UpgradeRoutes}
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
 *   <li>{@code /v1/tokens}: {@link TokenRoutes}
 *   <li>{@code /v1/backups}: {@link BackupRoutes}
 *   <li>{@code /mcp}: {@link McpRoute}
 *   <li>{@code /}: {@link PageRoutes}, whose page gets its data from {@code /v1/live}: {@link
 *       LiveRoutes}
 * </ul>
 *
 * <p>To add a route, write it in the class of its group, or write a new class and list it in {@link
 * #workRoutes} or {@link #adminRoutes}. If the route needs something new from the peer, add a
 * method to {@link MeshApi}, which {@code dev.mesh.node.NodeApi} implements.
 */
final class MeshRoutes extends AllDirectives {
  private final MeshApi mesh;
  private final HttpSettings settings;
  private final ActorSystem system;
  private final BodyReader bodies;
  private final Tokens tokens;
  private final AccessControl access;
  private final StatusRoutes status;
  private final MetricRoutes metrics;

  MeshRoutes(MeshApi mesh, HttpSettings settings, ActorSystem system) {
    this.mesh = mesh;
    this.settings = settings;
    this.system = system;
    this.bodies = new BodyReader(settings.maxBody(), system);
    this.tokens = new Tokens(mesh);
    this.access =
        new AccessControl(
            settings.host(), settings.keys().map(keys -> tokens), settings.sharedToken());
    this.status = new StatusRoutes(mesh);
    this.metrics = new MetricRoutes(mesh, system);
  }

  /** Returns all routes. Every error is answered in the JSON form of {@link Problem}. */
  Route route() {
    Route version1 = concat(adminRoutes(), access.changesNeed(Role.WORK, workRoutes()));
    McpRoute mcp = new McpRoute(mesh, bodies); // each tool checks the role that it needs
    LiveRoutes live = new LiveRoutes(sealed(pathPrefix("v1", () -> version1)), system);
    Route forCallers =
        concat(
            pathPrefix("v1", () -> version1),
            path(PathMatchers.segment("v1").slash("live"), live::route),
            path("metrics", metrics::scrape),
            path("mcp", mcp::route));
    return metrics.timed(
        sealed(
            concat(
                new PageRoutes().route(),
                path(
                    PathMatchers.segment("v1").slash("ready"),
                    () -> access.anonymous(status.ready())),
                // After a token was looked up, these routes run in another task of the dispatcher.
                access.identified(withoutErrors(forCallers)))));
  }

  private Route sealed(Route routes) {
    return withoutErrors(routes).seal(rejections(), failures());
  }

  /** Turns an {@link Error} in {@code routes} into an exception, which ends only its request. */
  private static Route withoutErrors(Route routes) {
    var inner = routes.asScala();
    return RouteAdapter.asJava(request -> Errors.contain(() -> inner.apply(request)));
  }

  private Route adminRoutes() {
    return concat(
        pathPrefix(
            "peers", () -> access.changesNeed(Role.ADMIN, new PeerRoutes(mesh, bodies).route())),
        pathPrefix(
            "consensus",
            () -> access.changesNeed(Role.ADMIN, new ConsensusRoutes(mesh, bodies).route())),
        pathPrefix("backups", () -> access.allNeed(Role.ADMIN, new BackupRoutes(mesh).route())),
        pathPrefix(
            "upgrade", () -> access.changesNeed(Role.ADMIN, new UpgradeRoutes(mesh).route())),
        pathPrefix("kinds", () -> access.changesNeed(Role.ADMIN, new KindRoutes(mesh).route())),
        pathPrefix(
            "tokens", () -> access.allNeed(Role.ADMIN, new TokenRoutes(tokens, bodies).route())));
  }

  private Route workRoutes() {
    WorkRoutes work = new WorkRoutes(mesh, settings, bodies);
    EventRoutes events = new EventRoutes(mesh.events(), system.dispatcher());
    LockRoutes locks = new LockRoutes(mesh, settings, bodies);
    return concat(
        status.route(),
        metrics.route(),
        pathPrefix(
            "tasks", () -> concat(new TaskRoutes(mesh, settings, system).route(), work.reports())),
        path("work", work::claim),
        pathPrefix("schedules", () -> new ScheduleRoutes(mesh, bodies).route()),
        pathPrefix("groups", () -> new TaskGroupRoutes(mesh, settings).route()),
        pathPrefix("memory", () -> new MemoryRoutes(mesh, bodies).route()),
        pathPrefix("sessions", locks::sessions),
        pathPrefix("locks", locks::locks),
        pathPrefix("decisions", () -> new DecisionRoutes(mesh, settings, bodies).route()),
        path("events", events::route));
  }

  private static RejectionHandler rejections() {
    return RejectionHandler.defaultHandler()
        .mapRejectionResponse(
            response ->
                JsonResponses.problem(rejection(response.status().intValue()))
                    .addHeaders(response.getHeaders()));
  }

  private static Problem rejection(int status) {
    return switch (status) {
      case 404 ->
          new Problem(
              status,
              "not-found",
              "there is no such route; there are /v1/health, /v1/status, /v1/peers, /v1/tasks, /v1/work,"
                  + " /v1/schedules, /v1/groups, /v1/kinds, /v1/memory, /v1/sessions, /v1/locks, /v1/decisions,"
                  + " /v1/consensus, /v1/upgrade, /v1/events, /v1/metrics, /v1/report, /v1/tokens and /mcp");
      case 405 ->
          new Problem(
              status,
              "method-not-allowed",
              "this route does not support the method; the header Allow lists the methods");
      default -> new Problem(status, "invalid", "the request is not valid HTTP for this route");
    };
  }

  private ExceptionHandler failures() {
    return ExceptionHandler.newBuilder()
        .matchAny(failure -> complete(JsonResponses.problem(Problem.of(failure))))
        .build();
  }
}
