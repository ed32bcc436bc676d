package dev.mesh.http;

import dev.mesh.http.access.AccessControl;
import dev.mesh.http.access.Tokens;
import dev.mesh.http.body.Response;
import dev.mesh.http.passes.PassRoutes;
import dev.mesh.http.passes.Passes;
import dev.mesh.http.quotas.QuotaRoutes;
import dev.mesh.http.quotas.Quotas;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.Router;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.scope.Admission;
import dev.mesh.http.trust.TrustRoutes;
import dev.mesh.http.turns.TeamTurns;
import dev.mesh.http.values.Inliner;
import dev.mesh.http.values.Transfers;
import dev.mesh.http.values.TypedAnswers;
import dev.mesh.http.wire.Exchange;
import dev.mesh.http.workers.WorkerRoutes;
import dev.mesh.http.workflows.CompatRoutes;
import dev.mesh.http.workflows.LimitRoutes;
import dev.mesh.http.workflows.RepairRoutes;
import dev.mesh.http.workflows.RetentionRoutes;
import dev.mesh.http.workflows.SignalRoutes;
import dev.mesh.http.workflows.StreamRoute;
import dev.mesh.mcp.McpRoute;
import dev.mesh.mcp.tools.AgentsRoute;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.TypeFields;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * The map of a peer's HTTP routes. Each group of routes has a class of its own, which the
 * constructor lists.
 *
 * <p>To add a route, write it in the class of its group, or write a new class and list it here.
 * Then describe it for {@link OpenApiRoutes}. It refuses scoped tokens until it has a {@link
 * ScopeRule}. If the route needs something new from the peer, add a method to {@link ServedPeer}.
 */
final class MeshRoutes implements AutoCloseable {
  private static final Set<String> PROBES = Set.of("/", "/v1/ready", "/v1/health", "/metrics");

  private final ServedPeer mesh;
  private final MetricRoutes metrics;
  private final EventRoutes events;
  private final List<Route> routes;
  private final Router router;

  /**
   * @param threads runs the work that would hold up an event loop
   */
  MeshRoutes(ServedPeer mesh, HttpSettings settings, Executor threads) {
    this.mesh = mesh;
    Tokens tokens = new Tokens(mesh);
    Quotas quotas = new Quotas(mesh, tokens);
    Admission admission = new Admission(mesh, tokens);
    this.metrics = new MetricRoutes(mesh, threads);
    this.events = new EventRoutes(mesh.events(), threads);
    Transfers transfers = new Transfers(mesh, threads);
    Inliner inliner = new Inliner(transfers);
    TeamTurns turns = new TeamTurns(quotas::rateOf, quotas::hasSeveralTeams);
    this.routes =
        Stream.of( // the busiest come first, because the router tries them in this order
                new TaskRoutes(mesh, settings, inliner, admission, turns).routes(),
                new WorkRoutes(mesh, settings, inliner, admission).routes(),
                new SignalRoutes(mesh, settings.maxWait(), inliner, admission).routes(),
                new MemoryRoutes(mesh).routes(),
                new LockRoutes(mesh, settings).routes(),
                new StatusRoutes(mesh).routes(),
                new TaskGroupRoutes(mesh, settings).routes(),
                new StreamRoute(mesh, settings.maxWait()).routes(),
                transfers.routes(),
                new PassRoutes(mesh, new Passes(mesh, tokens, settings.keys()), settings.maxWait())
                    .routes(),
                new RepairRoutes(mesh).routes(),
                new RetentionRoutes(mesh).routes(),
                new LimitRoutes(mesh).routes(),
                new CompatRoutes(mesh).routes(),
                new FailureRoutes(mesh).routes(),
                new KindRoutes(mesh).routes(),
                new WorkerRoutes(mesh).routes(),
                new TurnRoutes(mesh).routes(),
                new ScheduleRoutes(mesh, admission).routes(),
                new DecisionRoutes(mesh, settings, tokens).routes(),
                List.of(
                    new McpRoute(mesh, admission, threads).route(), new AgentsRoute(mesh).route()),
                metrics.routes(),
                events.routes(),
                new OperatorRoutes(mesh).routes(),
                new TokenRoutes(mesh, quotas).routes(),
                new QuotaRoutes(quotas).routes(),
                new KeyRoutes(mesh, settings.keys()).routes(),
                new TrustRoutes(mesh).routes(),
                new BackupRoutes(mesh).routes(),
                new PageRoutes().routes(),
                new OpenApiRoutes(threads).routes(),
                new LiveRoutes(this::read).routes())
            .flatMap(List::stream)
            .toList();
    this.router =
        new Router(
            routes,
            new AccessControl(
                settings.host(), settings.keys().map(keys -> tokens), settings.sharedToken()),
            turns,
            settings.isAudited());
  }

  List<Route> all() {
    return routes;
  }

  /** Returns whether a refusal of this request would make a busy peer pass for a dead one. */
  static boolean isProbe(Exchange exchange) {
    return PROBES.contains(exchange.target().split("\\?", 2)[0]);
  }

  CompletionStage<Response> answer(Exchange exchange) {
    CompletionStage<Response> answer = metrics.timed(exchange, router::answer);
    return exchange.header(TypeFields.HEADER).isPresent() && mesh.has(Behaviour.TYPE_FIELDS)
        ? answer.thenApply(TypedAnswers::withFields)
        : answer;
  }

  private CompletionStage<Response> read(String path, Call other) {
    return router.read(path, other);
  }

  @Override
  public void close() {
    metrics.close();
    events.close();
  }
}
