package dev.mesh.http.access;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.TokenScope;
import dev.mesh.events.PeerMode;
import dev.mesh.failures.Failures;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MismatchException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.security.SecureRandom;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The bearer tokens of the mesh. The shared memory holds the SHA-256 hash of each token under the
 * token's name. A token has 256 random bits, so its hash needs no salt.
 *
 * <p>Each peer checks requests against a cached copy of the hashes. The copy is refreshed after one
 * second, and expires after five seconds. A request with an unknown token waits for the next
 * refresh, because the token may be new. Even a flood of wrong tokens causes at most ten refreshes
 * a second. Without a majority, the peer reads from a replica that may be stale; if that read fails
 * too, the peer keeps its cached copy. Thread-safe.
 *
 * <p>Releases before 0.5 ignore unknown fields of a token, and skip a token with an unknown role.
 * So a scoped token is stored with the role {@value #SCOPED}, and its true role is in its scope.
 */
public final class Tokens {
  private static final String NAMESPACE = "mesh.tokens";
  private static final String PREFIX = "mesh_";
  private static final String SCOPED = "scoped";
  private static final int SECRET_BYTES = 32;
  private static final int MAX_REVOKED = 1_000;
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long READ_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long READ_TIMEOUT_MILLIS = 2_000;

  /** A token without its secret. */
  public record Stored(String name, Role role, Optional<Scope> scope, String hash, String created) {
    Caller owner() {
      return new Caller(Optional.of(name), role, scope, Optional.of(hash), Optional.empty());
    }
  }

  /** The stored form of a scope. A token with an unknown field in it is skipped. */
  private record StoredScope(String role, @Wire.Flat TokenScope limits) {}

  /** The cached copy: the owner of each token by the token's hash, and the time of the read. */
  private record Copy(Map<String, Caller> callers, long readNanos) {
    boolean isOlderThan(long nanos) {
      return System.nanoTime() - readNanos > nanos;
    }

    Optional<Caller> find(String hash) {
      return Optional.ofNullable(callers.get(hash));
    }
  }

  private final ServedPeer mesh;
  private volatile Optional<Copy> latest = Optional.empty();

  /**
   * The hashes of the most recently revoked tokens. These tokens are refused even if a lagging
   * replica still lists them.
   */
  private final Set<String> revoked = new LinkedHashSet<>();

  /** The most recently scheduled read of the tokens. */
  private CompletionStage<Copy> lastRead = CompletableFuture.completedStage(null);

  private boolean hasLastReadBegun = true;
  private long begunNanos = System.nanoTime() - READ_INTERVAL_NANOS;

  public Tokens(ServedPeer mesh) {
    this.mesh = mesh;
  }

  /**
   * Makes a token and returns it. The token of a team has the form {@code mesh_TEAM_SECRET}, from
   * which the libraries learn the prefix of their ids.
   */
  public CompletionStage<String> add(String name, Role role, Optional<Scope> scope) {
    Roster.checkName("a token", name);
    if (mesh.peers().stream().anyMatch(peer -> peer.id().equals(name))) {
      throw Problem.invalid(
          "'%s' is the id of a peer, whose votes the token could cast; choose another name"
              .formatted(name));
    }
    String team = scope.flatMap(it -> it.limits().team()).map(it -> it + "_").orElse("");
    String token = PREFIX + team + newSecret();
    ObjectNode stored =
        JsonResponses.object()
            .put("role", scope.isPresent() ? SCOPED : role.text())
            .put("hash", hash(token))
            .put("created", mesh.now().truncatedTo(ChronoUnit.SECONDS).toString());
    if (scope.isPresent()) {
      checkMayBeScoped(role);
      stored.set("scope", Wire.write(new StoredScope(role.text(), scope.get().limits())));
    }
    return memory()
        .compareAndSet(name, Memory.ABSENT, JsonFields.compact(stored))
        .thenApply(version -> token)
        .exceptionally(
            failure -> {
              throw Failures.unwrap(failure) instanceof MismatchException
                  ? new Problem(
                      409,
                      "conflict",
                      "there is a token '%s' already; revoke it first, or choose another name"
                          .formatted(name))
                  : Problem.of(failure);
            });
  }

  private void checkMayBeScoped(Role role) {
    if (role == Role.ADMIN) {
      throw Problem.invalid(
          "an admin reaches the whole mesh, and cannot have a scope; choose the role work or read");
    }
    mesh.checkHas(Behaviour.SCOPES, "tokens with scopes");
  }

  /** Returns 256 random bits as text. */
  public static String newSecret() {
    byte[] secret = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    return HexFormat.of().formatHex(secret);
  }

  /** Deletes a token, and returns whether it existed. */
  public CompletionStage<Boolean> revoke(String name) {
    return memory().delete(name);
  }

  public CompletionStage<List<Stored>> list(Consistency consistency) {
    return memory()
        .listAll("", consistency)
        .thenApply(all -> all.stream().flatMap(Tokens::parse).toList());
  }

  /** Parses a token. Skips an invalid entry, so that the other tokens keep working. */
  private static Stream<Stored> parse(Listing.Keyed entry) {
    try {
      JsonNode json = Json.readTree(entry.entry().value().toArray());
      Optional<StoredScope> scoped =
          Optional.of(json.path("scope"))
              .filter(any -> json.path("role").asText().equals(SCOPED))
              .map(it -> Wire.parse("a scope", it, StoredScope.class));
      return Stream.of(
          new Stored(
              entry.key(),
              Role.parse(scoped.map(StoredScope::role).orElse(json.path("role").asText())),
              scoped.map(it -> new Scope(it.limits())),
              json.path("hash").asText(),
              json.path("created").asText()));
    } catch (Problem | WireException e) {
      return Stream.empty();
    }
  }

  /** Returns the owner of a token; empty if the token is wrong or revoked. */
  CompletionStage<Optional<Caller>> find(String token) {
    return findByHash(hash(token));
  }

  /** Works like {@link #find} for a {@link Caller#tokenHash}. */
  public CompletionStage<Optional<Caller>> findByHash(String hash) {
    latest.filter(copy -> copy.isOlderThan(REFRESH_NANOS)).ifPresent(old -> nextRead());
    Optional<Caller> known =
        latest.filter(copy -> !copy.isOlderThan(MAX_AGE_NANOS)).flatMap(copy -> copy.find(hash));
    return known.isPresent()
        ? CompletableFuture.completedStage(known)
        : nextRead().thenApply(copy -> copy.find(hash));
  }

  /** Reads a token. The cached copy would lack the newest ones. */
  public CompletionStage<Optional<Stored>> named(String name) {
    return list(Consistency.LINEARIZABLE)
        .thenApply(all -> all.stream().filter(it -> it.name().equals(name)).findAny());
  }

  /** Returns whether the cached copy has a token. */
  boolean isListed(String token) {
    return latest.flatMap(copy -> copy.find(hash(token))).isPresent();
  }

  /**
   * Returns the result of the next read of the tokens, which begins after this call. Reads run one
   * after the other.
   */
  private synchronized CompletionStage<Copy> nextRead() {
    if (hasLastReadBegun) {
      hasLastReadBegun = false;
      Executor later =
          CompletableFuture.delayedExecutor(
              begunNanos + READ_INTERVAL_NANOS - System.nanoTime(), TimeUnit.NANOSECONDS);
      lastRead = lastRead.handle((copy, failure) -> null).thenComposeAsync(done -> read(), later);
    }
    return lastRead;
  }

  private synchronized CompletionStage<Copy> read() {
    hasLastReadBegun = true;
    begunNanos = System.nanoTime();
    CompletionStage<Map<String, Caller>> callers =
        mesh.mode() == PeerMode.NORMAL
            ? read(Consistency.LINEARIZABLE)
                .thenApply(this::noteRevoked)
                .exceptionallyCompose(failure -> readWithoutMajority())
            : readWithoutMajority();
    return callers.thenApply(this::keep);
  }

  private CompletionStage<Map<String, Caller>> readWithoutMajority() {
    return read(Consistency.STALE)
        .exceptionally(
            failure ->
                latest
                    .map(Copy::callers)
                    .orElseThrow(
                        () ->
                            new Problem(
                                503,
                                "starting",
                                "this peer cannot check tokens yet; try again soon, or ask another peer")));
  }

  private synchronized Map<String, Caller> noteRevoked(Map<String, Caller> valid) {
    latest.ifPresent(copy -> revoked.addAll(copy.callers().keySet()));
    revoked.removeAll(valid.keySet());
    while (revoked.size() > MAX_REVOKED) {
      revoked.remove(revoked.iterator().next());
    }
    return valid;
  }

  private synchronized Copy keep(Map<String, Caller> callers) {
    Map<String, Caller> valid = new HashMap<>(callers);
    valid.keySet().removeAll(revoked);
    latest = Optional.of(new Copy(valid, System.nanoTime()));
    return latest.get();
  }

  private CompletionStage<Map<String, Caller>> read(Consistency consistency) {
    return CompletableFuture.completedFuture(consistency)
        .thenCompose(this::list)
        .orTimeout(READ_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .thenApply(
            all ->
                all.stream()
                    .collect(
                        Collectors.toMap(Stored::hash, Stored::owner, (first, second) -> first)));
  }

  private Memory memory() {
    return mesh.memory(NAMESPACE);
  }

  /** Returns the form in which a secret is stored. */
  public static String hash(String token) {
    return Digests.hex(Digests.of(Bytes.utf8(token)));
  }
}
