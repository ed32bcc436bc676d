package dev.mesh.http.access;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.failures.Failures;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MismatchException;
import dev.mesh.memory.Transaction;
import dev.mesh.persistence.machine.memory.MemoryLimits;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Makes, rotates, revokes and reads tokens. The shared memory holds each token under its name, with
 * the SHA-256 hashes of its secrets. A secret has 256 random bits, so its hash needs no salt.
 *
 * <p>The last revoked token of each name stays, for the {@link NameMoves} of the next one. That
 * entry has no role at its top, so no release takes it for a token. Thread-safe.
 */
public record TokenStore(ServedPeer mesh) {
  /** Begins the keys of revoked tokens, which sort behind all names. */
  private static final String REVOKED = "~";

  private static final Duration DEFAULT_OVERLAP = Duration.ofHours(1);
  private static final Duration MAX_OVERLAP = Duration.ofDays(30);
  private static final Duration MAX_TTL = Duration.ofDays(3650);

  /** A token with its new secret. */
  public record Issued(StoredToken token, String secret) {}

  /** Makes a token, which expires if it has a time to live. */
  public CompletionStage<Issued> add(
      String name, Role role, Optional<Scope> scope, Optional<Duration> ttl) {
    checkName(name);
    scope.ifPresent(any -> checkMayBeScoped(role));
    ttl.ifPresent(this::checkTtl);
    String secret = newSecret(scope);
    return read(REVOKED + name, "/revoked")
        .thenCompose(former -> {
          Instant now = now();
          StoredToken token =
              new StoredToken(
                  name,
                  role,
                  scope,
                  Tokens.hash(secret),
                  now.truncatedTo(ChronoUnit.SECONDS).toString(),
                  TokenLife.startingAt(now, ttl),
                  former.map(it -> it.moves().after(it.scope(), scope, now)).orElse(NameMoves.NONE),
                  Memory.ABSENT);
          return store(
              new Issued(token, secret),
              "there is a token '%s' already; revoke it first, or choose another name"
                  .formatted(name));
        });
  }

  /** Gives a token a new secret, see {@link TokenLife#rotated}; empty if there is no such token. */
  public CompletionStage<Optional<Issued>> rotate(
      String name, Optional<Duration> askedOverlap, Optional<Duration> ttl) {
    mesh.checkHas(Behaviour.TOKEN_LIFETIMES, "rotations of tokens");
    ttl.ifPresent(this::checkTtl);
    Duration overlap = askedOverlap.orElse(DEFAULT_OVERLAP);
    if (overlap.isNegative() || overlap.compareTo(MAX_OVERLAP) > 0) {
      throw Problem.invalid("the overlap %s is not in 0s to 30d".formatted(overlap));
    }
    return named(name)
        .thenCompose(found ->
            found
                .map(it -> replaceSecret(it, overlap, ttl).thenApply(Optional::of))
                .orElse(CompletableFuture.completedStage(Optional.empty())));
  }

  private CompletionStage<Issued> replaceSecret(
      StoredToken old, Duration overlap, Optional<Duration> ttl) {
    String secret = newSecret(old.scope());
    TokenLife life = old.life().rotated(old.hash(), now(), overlap, ttl);
    return store(
        new Issued(old.with(Tokens.hash(secret), life), secret),
        "another caller has just rotated or revoked the token '%s'; see 'mesh token list', and try again"
            .formatted(old.name()));
  }

  /** The libraries learn the prefix of their ids from the form {@code mesh_TEAM_SECRET}. */
  private static String newSecret(Optional<Scope> scope) {
    String team = scope.flatMap(it -> it.limits().team()).map(it -> it + "_").orElse("");
    return "mesh_" + team + Tokens.newSecret();
  }

  private CompletionStage<Issued> store(Issued issued, String conflict) {
    StoredToken token = issued.token();
    return memory()
        .compareAndSet(token.name(), token.version(), JsonFields.compact(token.toJson()))
        .thenApply(version -> issued)
        .exceptionally(failure -> {
          throw Failures.unwrap(failure) instanceof MismatchException
              ? new Problem(409, "conflict", conflict)
              : Problem.of(failure);
        });
  }

  private void checkName(String name) {
    Roster.checkName("a token", name);
    if (mesh.peers().stream().anyMatch(peer -> peer.id().equals(name))) {
      throw Problem.invalid(
          "'%s' is the id of a peer, whose votes the token could cast; choose another name"
              .formatted(name));
    }
  }

  private void checkMayBeScoped(Role role) {
    if (role == Role.ADMIN) {
      throw Problem.invalid(
          "an admin reaches the whole mesh, and cannot have a scope; choose the role work or read");
    }
    mesh.checkHas(Behaviour.SCOPES, "tokens with scopes");
  }

  private void checkTtl(Duration ttl) {
    if (ttl.toSeconds() < 1 || ttl.compareTo(MAX_TTL) > 0) {
      throw Problem.invalid("the ttl %s is not in 1s to 3650d".formatted(ttl));
    }
    mesh.checkHas(Behaviour.TOKEN_LIFETIMES, "tokens that expire");
  }

  /** Ends a token with all its secrets, and returns whether it existed. */
  public CompletionStage<Boolean> revoke(String name) {
    if (name.startsWith(REVOKED)) {
      return CompletableFuture.completedStage(false);
    }
    return named(name)
        .thenApply(
            found -> found.filter(it -> it.scope().isPresent() || mesh.has(Behaviour.SCOPES)))
        .thenCompose(
            found -> found.map(this::keepAsRevoked).orElseGet(() -> memory().delete(name)));
  }

  /** Compares no version, so that a thief's rotations cannot hold up the revocation. */
  private CompletionStage<Boolean> keepAsRevoked(StoredToken token) {
    JsonNode kept =
        JsonResponses.object().set("revoked", token.toJson().remove(List.of("hash", "life")));
    return memory()
        .commit(
            Transaction.empty()
                .delete(token.name())
                .put(REVOKED + token.name(), JsonFields.compact(kept)))
        .thenApply(versions -> true);
  }

  public CompletionStage<Optional<StoredToken>> named(String name) {
    return read(name, "");
  }

  private CompletionStage<Optional<StoredToken>> read(String key, String pointer) {
    return memory()
        .get(key)
        .thenApply(entry -> entry.flatMap(it -> StoredToken.parse(key, it, pointer)));
  }

  /** Lists the tokens that are not revoked. Some may have expired. */
  public CompletionStage<List<StoredToken>> list(Consistency consistency) {
    return listAfter("", consistency, new ArrayList<>());
  }

  private CompletionStage<List<StoredToken>> listAfter(
      String after, Consistency consistency, List<StoredToken> found) {
    return memory()
        .list(new Listing.Query("", after, Memory.MAX_LIST, consistency))
        .thenCompose(page -> {
          List<Listing.Keyed> named =
              page.entries().stream().takeWhile(it -> !it.key().startsWith(REVOKED)).toList();
          named.forEach(it -> StoredToken.parse(it.key(), it.entry(), "").ifPresent(found::add));
          return page.more() && named.size() == page.entries().size()
              ? listAfter(named.get(named.size() - 1).key(), consistency, found)
              : CompletableFuture.completedStage(found);
        });
  }

  private Instant now() {
    return mesh.now().truncatedTo(ChronoUnit.MILLIS);
  }

  private Memory memory() {
    return mesh.memory(MemoryLimits.TOKENS);
  }
}
