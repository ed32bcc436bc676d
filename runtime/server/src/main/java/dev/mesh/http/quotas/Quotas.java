package dev.mesh.http.quotas;

import dev.mesh.failures.Failures;
import dev.mesh.http.access.StoredToken;
import dev.mesh.http.access.Tokens;
import dev.mesh.memory.Consistency;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Team;
import dev.mesh.protocols.tasks.data.TeamUse;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.calls.MeshTasks;
import dev.mesh.task.calls.TeamAdmin;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A peer's copy of the quotas, which the ledgers store. The requests of teams keep the copy fresh,
 * so a mesh without teams reads nothing. Each read also tells the ledgers of the teams that only
 * tokens name so far, as after an upgrade. Thread-safe.
 */
public final class Quotas {
  private static final Logger LOG = LoggerFactory.getLogger(Quotas.class);
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final ServedPeer mesh;
  private final Tokens tokens;
  private final AtomicBoolean isRefreshing = new AtomicBoolean();
  private final AtomicBoolean hasWarned = new AtomicBoolean();
  private final AtomicLong reads = new AtomicLong();
  private long latestRead;
  private volatile Map<String, TeamUse> latest = Map.of();
  private volatile long dueNanos = System.nanoTime();

  public Quotas(ServedPeer mesh, Tokens tokens) {
    this.mesh = mesh;
    this.tokens = tokens;
  }

  /** Returns a team's requests a second as this peer last read them, or 0. Never blocks. */
  public int rateOf(String team) {
    if (System.nanoTime() - dueNanos >= 0 && isAvailable() && !isRefreshing.getAndSet(true)) {
      CompletableFuture.completedStage(this)
          .thenCompose(Quotas::read)
          .whenComplete((teams, failure) -> refreshed(failure));
    }
    TeamUse known = latest.get(team);
    return known == null ? 0 : known.team().requestsPerSecond();
  }

  /** Returns whether the latest read has found more than one team. */
  public boolean hasSeveralTeams() {
    return latest.size() > 1;
  }

  private boolean isAvailable() {
    return mesh.has(Behaviour.TEAMS) && mesh.isReady();
  }

  private void refreshed(Throwable failure) {
    if (!hasWarned.getAndSet(failure != null) && failure != null) {
      LOG.warn(
          "This peer cannot read the quotas of teams, and keeps the last ones until it can: {}",
          Failures.unwrap(failure).getMessage());
    }
    dueNanos = System.nanoTime() + REFRESH_NANOS;
    isRefreshing.set(false);
  }

  /** Tells the ledgers of a new token's team in the background, so that no ledger delays tokens. */
  public void announce(String team) {
    if (isAvailable() && !latest.containsKey(team)) {
      CompletableFuture.completedStage(Team.named(team))
          .thenCompose(it -> ledgers().set(it))
          .exceptionally(failure -> {
            LOG.warn(
                "Team '{}' has no space of its own yet: {}",
                team,
                Failures.unwrap(failure).getMessage());
            return null;
          });
    }
  }

  /** Reads all teams, by their names in alphabetical order. */
  CompletionStage<Map<String, TeamUse>> read() {
    return readLedgers()
        .thenCompose(known ->
            tokens.list(Consistency.LINEARIZABLE).thenCompose(all -> addMissing(known, all)));
  }

  private CompletionStage<Map<String, TeamUse>> addMissing(
      Map<String, TeamUse> known, List<StoredToken> all) {
    List<Team> missing =
        all.stream()
            .flatMap(token -> token.scope().flatMap(it -> it.limits().team()).stream())
            .filter(it -> !known.containsKey(it))
            .distinct()
            .limit(Team.MAX - known.size())
            .map(Team::named)
            .toList();
    return missing.isEmpty()
        ? CompletableFuture.completedStage(known)
        : Stages.each(missing, it -> ledgers().set(it).thenApply(done -> it))
            .thenCompose(done -> readLedgers());
  }

  CompletionStage<TeamUse> set(Team change) {
    return ledgers()
        .set(change)
        .thenCompose(done -> readLedgers())
        .thenApply(all -> all.get(change.name()));
  }

  private CompletionStage<Map<String, TeamUse>> readLedgers() {
    long number = reads.incrementAndGet();
    return ledgers().list().thenApply(teams -> keep(number, teams));
  }

  /** Keeps the result of a read, unless a later read has overtaken it. */
  private synchronized Map<String, TeamUse> keep(long number, Map<String, TeamUse> teams) {
    if (number > latestRead) {
      latestRead = number;
      latest = teams;
    }
    return teams;
  }

  private TeamAdmin ledgers() {
    return ((MeshTasks) mesh.tasks()).teams();
  }
}
