package dev.mesh.http.quotas;

import dev.mesh.client.operator.Quota;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.protocols.tasks.data.Team;
import dev.mesh.protocols.tasks.data.TeamUse;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The routes below {@code /v1/quotas}: list and set the quotas of teams. */
public record QuotaRoutes(Quotas quotas) {
  /** A smaller quota is likely a size without its unit, and would delete the team's ended tasks. */
  private static final long MIN_SPACE_BYTES = 1 << 20;

  public List<Route> routes() {
    return List.of(
        Route.get("/v1/quotas", this::list).scoped(ScopeRule.FILTERED),
        Route.put("/v1/quotas/{team}", this::set).needing(Role.ADMIN));
  }

  private CompletionStage<Response> list(Call call) {
    return quotas
        .read()
        .thenApply(all ->
            all.values().stream().map(QuotaRoutes::shown).filter(it -> maySee(call, it)).toList())
        .thenApply(own -> JsonResponses.ok(Wire.write(new Quota.Listed(own))));
  }

  private static boolean maySee(Call call, Quota quota) {
    return call.caller().scope().map(it -> it.prefix().equals(quota.team() + ".")).orElse(true);
  }

  private CompletionStage<Response> set(Call call) {
    Team change =
        checked(call.path("team"), Wire.parse("a quota", call.json(), Quota.Request.class));
    return quotas
        .read()
        .thenCompose(known -> {
          if (!known.containsKey(change.name())) {
            throw new Problem(
                404,
                "not-found",
                "the mesh knows no team '%.100s'; 'mesh quota' lists the teams, and 'mesh token add --team' makes one"
                    .formatted(change.name()));
          }
          return quotas.set(change);
        })
        .thenApply(team -> JsonResponses.ok(Wire.write(shown(team))));
  }

  private static Team checked(String team, Quota.Request asked) {
    long space = asked.spaceBytes().orElse(0L);
    int rate = asked.requestsPerSecond().orElse(0);
    if (asked.spaceBytes().isEmpty() && asked.requestsPerSecond().isEmpty()) {
      throw Problem.invalid("the body has no quota; give 'spaceBytes' or 'requestsPerSecond'");
    } else if (space != 0 && space < MIN_SPACE_BYTES) {
      throw Problem.invalid(
          "'spaceBytes' is %s; give at least %s (1 MiB), or 0 for no quota"
              .formatted(space, MIN_SPACE_BYTES));
    } else if (rate < 0) {
      throw Problem.invalid(
          "'requestsPerSecond' is %s; give at least 1, or 0 for no quota".formatted(rate));
    }
    return new Team(
        team,
        asked.spaceBytes().orElse((long) Team.UNCHANGED),
        asked.requestsPerSecond().orElse(Team.UNCHANGED));
  }

  private static Quota shown(TeamUse use) {
    Team team = use.team();
    return new Quota(
        team.name(),
        team.spaceBytes(),
        team.requestsPerSecond(),
        use.openBytes(),
        use.endedBytes());
  }
}
