package dev.mesh.http.access;

import dev.mesh.events.PeerMode;
import dev.mesh.http.access.TokenTable.Access;
import dev.mesh.http.api.Problem;
import dev.mesh.memory.Consistency;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.Motion;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.served.ServedPeer;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Checks bearer tokens. {@link TokenStore} makes them, and {@link TokenLife} has the rules of
 * expiry and rotation.
 *
 * <p>Each peer checks requests against a cached copy of the hashes. The copy is refreshed after one
 * second, and expires after five seconds. A request with an unknown token waits for the next
 * refresh, because the token may be new. Even a flood of wrong tokens causes at most ten refreshes
 * a second. Without a majority, the peer reads from a replica that may be stale; if that read fails
 * too, the peer keeps its cached copy. Such a copy may lack new tokens, so an unknown token then
 * gets 503, and its client asks another peer. Thread-safe.
 */
public final class Tokens {
  private static final int SECRET_BYTES = 32;
  private static final int MAX_REVOKED = 1_000;
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long READ_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long READ_TIMEOUT_MILLIS = 2_000;

  /**
   * The cached copy, and the time of its read.
   *
   * @param isComplete whether a majority has confirmed that the copy had all tokens at that time
   */
  private record Copy(TokenTable table, long readNanos, boolean isComplete) {
    boolean isOlderThan(long nanos) {
      return System.nanoTime() - readNanos > nanos;
    }
  }

  private final ServedPeer mesh;
  private volatile Optional<Copy> latest = Optional.empty();

  /**
   * The ids of the most recently revoked tokens. These tokens are refused even if a lagging replica
   * still lists them.
   */
  private final Set<String> revoked = new LinkedHashSet<>();

  /** The most recently scheduled read of the tokens. */
  private CompletionStage<Copy> lastRead = CompletableFuture.completedStage(null);

  private boolean hasLastReadBegun = true;
  private long begunNanos = System.nanoTime() - READ_INTERVAL_NANOS;

  public Tokens(ServedPeer mesh) {
    this.mesh = mesh;
  }

  /** Returns 256 random bits as text. */
  public static String newSecret() {
    byte[] secret = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    return HexFormat.of().formatHex(secret);
  }

  /** Reads the tokens. The cached copy would lack the newest ones. */
  public CompletionStage<List<StoredToken>> list(Consistency consistency) {
    return new TokenStore(mesh).list(consistency);
  }

  /**
   * Returns the owner of a secret; empty if the secret is wrong or revoked. The stage fails if the
   * secret has expired, or if this peer cannot know it.
   */
  CompletionStage<Optional<Caller>> find(String secret) {
    String hash = hash(secret);
    return lookUp(hash, table -> table.ofSecret(hash)).thenApply(it -> it.map(this::checkedOwner));
  }

  private Caller checkedOwner(Access access) {
    if (!isValid(access)) {
      String name = access.owner().name().orElseThrow();
      throw new Problem(
          401,
          "unauthorized",
          "this secret of the token '%s' expired at %s; use a newer one from 'mesh token rotate %s'"
              .formatted(name, access.until().orElseThrow(), name));
    }
    return access.owner();
  }

  /** Returns the caller with a {@link Caller#tokenHash}, unless its token has ended. */
  public CompletionStage<Optional<Caller>> findByHash(String id) {
    return lookUp(id, table -> table.ofId(id))
        .thenApply(it -> it.filter(this::isValid).map(Access::owner));
  }

  /** Reads again before a refusal, because the token may just have been made or rotated. */
  private CompletionStage<Optional<Access>> lookUp(
      String hash, Function<TokenTable, Optional<Access>> find) {
    latest.filter(copy -> copy.isOlderThan(REFRESH_NANOS)).ifPresent(old -> nextRead());
    Optional<Access> known =
        latest.filter(copy -> !copy.isOlderThan(MAX_AGE_NANOS)).map(Copy::table).flatMap(find);
    return known.filter(this::isValid).isPresent()
        ? CompletableFuture.completedStage(known)
        : nextRead().thenApply(copy -> find.apply(copy.table()).or(() -> absent(hash, copy)));
  }

  /** Returns empty for a token that a copy lacks. Throws if the token may exist all the same. */
  private Optional<Access> absent(String hash, Copy copy) {
    if (!copy.isComplete() && !isRevoked(hash)) {
      throw new Problem(
          503,
          "unavailable",
          "this peer is starting, read-only or without a majority, and cannot tell whether the token is new or wrong; ask another peer, or try again later");
    }
    return Optional.empty();
  }

  private synchronized boolean isRevoked(String id) {
    return revoked.contains(id);
  }

  private boolean isValid(Access access) {
    return access.isValid(mesh::now);
  }

  /** Returns whether a secret is valid by the cached copy. Throws if that copy cannot tell. */
  boolean isListed(String secret) {
    String hash = hash(secret);
    return latest
        .flatMap(copy -> copy.table().ofSecret(hash).or(() -> absent(hash, copy)))
        .filter(this::isValid)
        .isPresent();
  }

  /** Returns whether a vote asks a scoped caller, and not an earlier holder of its name. */
  public boolean isVoter(Caller caller, Motion motion) {
    return latest.orElseThrow().table().isVoter(caller.tokenHash().orElseThrow(), motion);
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
              begunNanos + READ_INTERVAL_NANOS - System.nanoTime(),
              TimeUnit.NANOSECONDS,
              Thread::startVirtualThread);
      lastRead = lastRead.handle((copy, failure) -> null).thenComposeAsync(done -> read(), later);
    }
    return lastRead;
  }

  private synchronized CompletionStage<Copy> read() {
    hasLastReadBegun = true;
    begunNanos = System.nanoTime();
    return mesh.mode() == PeerMode.NORMAL
        ? read(Consistency.LINEARIZABLE)
            .thenApply(all -> keep(noteRevoked(all), true))
            .exceptionallyCompose(failure -> readWithoutMajority())
        : readWithoutMajority();
  }

  private CompletionStage<Copy> readWithoutMajority() {
    return read(Consistency.STALE)
        .thenApply(
            all -> latest.map(it -> all.stream().map(it.table()::latestOf).toList()).orElse(all))
        .exceptionally(failure ->
            latest
                .map(it -> it.table().tokens())
                .orElseThrow(() ->
                    new Problem(
                        503,
                        "starting",
                        "this peer cannot check tokens yet; try again soon, or ask another peer")))
        .thenApply(all -> keep(all, false));
  }

  private synchronized List<StoredToken> noteRevoked(List<StoredToken> valid) {
    latest.ifPresent(copy -> revoked.addAll(copy.table().ids()));
    valid.forEach(it -> revoked.remove(it.id()));
    while (revoked.size() > MAX_REVOKED) {
      revoked.remove(revoked.iterator().next());
    }
    return valid;
  }

  private synchronized Copy keep(List<StoredToken> tokens, boolean isComplete) {
    List<StoredToken> valid = tokens.stream().filter(it -> !revoked.contains(it.id())).toList();
    latest = Optional.of(new Copy(new TokenTable(valid), System.nanoTime(), isComplete));
    return latest.get();
  }

  private CompletionStage<List<StoredToken>> read(Consistency consistency) {
    return CompletableFuture.completedFuture(consistency)
        .thenCompose(this::list)
        .orTimeout(READ_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Returns the form in which a secret is stored. */
  public static String hash(String token) {
    return Digests.hex(Digests.of(Bytes.utf8(token)));
  }
}
