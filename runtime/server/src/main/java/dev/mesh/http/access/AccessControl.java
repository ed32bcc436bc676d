package dev.mesh.http.access;

import dev.mesh.http.api.Problem;
import dev.mesh.http.wire.Exchange;
import dev.mesh.security.Exposure;
import dev.mesh.security.RevokedKeys;
import dev.mesh.security.SharedToken;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Finds the {@link Caller} of each request, and refuses unauthenticated requests.
 *
 * <p>With security on, a request needs a bearer token or a peer's certificate. With security off,
 * every program that reaches the port is trusted, but web pages from other origins are not. The
 * header {@code Origin} identifies such a page. On loopback, the header {@code Host} identifies a
 * page that uses DNS rebinding. With the deprecated {@link SharedToken}, a request needs that
 * token.
 */
public final class AccessControl {
  private static final Set<String> LOCAL_HOSTS = Set.of("localhost", "127.0.0.1", "::1");

  private static final String BEARER = "Bearer ";

  private static final String REVOKED =
      "the token expired or was revoked while this request was open; ask for one from 'mesh token add'";

  private static final String MISSING =
      "the token is missing; send the header Authorization: Bearer TOKEN (the command line takes it from MESH_HTTP_TOKEN)";

  private static final long RECHECK_MILLIS = 1_000;

  private final String ownHost;
  private final boolean isLoopback;
  private final Optional<Tokens> tokens;
  private final Optional<SharedToken> sharedToken;

  /**
   * @param ownHost the interface that the server listens on
   * @param tokens the mesh's bearer tokens; empty if security is off
   */
  public AccessControl(String ownHost, Optional<Tokens> tokens, Optional<SharedToken> sharedToken) {
    this.ownHost = ownHost;
    this.isLoopback = Exposure.isLoopback(ownHost);
    this.tokens = tokens;
    this.sharedToken = sharedToken;
  }

  /**
   * Returns the caller of a request. A refusal is thrown, or fails the stage. If the caller's token
   * expires or is revoked while the request waits or streams, the request fails.
   */
  public CompletionStage<Caller> identify(Exchange request) {
    checkOrigin(request);
    checkSharedToken(request);
    if (tokens.isEmpty()) {
      return CompletableFuture.completedFuture(Caller.TRUSTED);
    }
    Optional<String> sent = bearer(request); // a token takes precedence over a certificate
    if (sent.isPresent()) {
      endIfRevoked(request, sent.get());
      return owner(sent.get(), "the token is wrong or revoked; ask for one from 'mesh token add'");
    }
    return CompletableFuture.completedFuture(
        request.tls().flatMap(AccessControl::holderOfKey).orElseThrow(() -> unauthorized(MISSING)));
  }

  private CompletionStage<Caller> owner(String token, String refusal) {
    return tokens
        .orElseThrow()
        .find(token)
        .thenApply(found -> found.orElseThrow(() -> unauthorized(refusal)));
  }

  private void endIfRevoked(Exchange request, String token) {
    request.checkBeforeEachPiece(() -> refusalByCopy(token));
    recheck(request, () -> owner(token, REVOKED));
  }

  private Optional<Problem> refusalByCopy(String token) {
    try {
      return tokens.orElseThrow().isListed(token)
          ? Optional.empty()
          : Optional.of(unauthorized(REVOKED));
    } catch (Problem unknown) {
      return Optional.of(ofOpenRequest(unknown));
    }
  }

  /** Keeps a client from repeating a write after a 503, because the open request may have run. */
  private static Problem ofOpenRequest(Throwable refusal) {
    Problem problem = Problem.of(refusal);
    return problem.status() == 503 ? Problem.outcomeUnknown(problem.getMessage()) : problem;
  }

  /** Repeats a check every second while a request is open, and ends the request at a failure. */
  public static void recheck(Exchange request, Supplier<CompletionStage<?>> check) {
    Runnable once =
        () ->
            check
                .get()
                .exceptionally(refusal -> {
                  request.fail(ofOpenRequest(refusal));
                  return null;
                });
    Future<?> checks =
        request
            .eventLoop()
            .scheduleWithFixedDelay(once, RECHECK_MILLIS, RECHECK_MILLIS, TimeUnit.MILLISECONDS);
    request.ended().thenRun(() -> checks.cancel(false));
  }

  /** Refuses a request without the {@link SharedToken}, if the peer has one. */
  public void checkSharedToken(Exchange request) {
    if (sharedToken.isPresent() && bearer(request).filter(sharedToken.get()::matches).isEmpty()) {
      throw unauthorized(
          "this peer needs the token of its setting mesh.http.token; send the header Authorization: Bearer TOKEN (the command line takes it from MESH_HTTP_TOKEN)");
    }
  }

  private static Optional<String> bearer(Exchange request) {
    return request
        .header("Authorization")
        .filter(sent -> sent.regionMatches(true, 0, BEARER, 0, BEARER.length()))
        .map(sent -> sent.substring(BEARER.length()));
  }

  private void checkOrigin(Exchange request) {
    if (tokens.isEmpty() && sharedToken.isEmpty() && isLoopback) {
      // A request without the header is not from a browser.
      String host = request.header("Host").map(AccessControl::withoutPort).orElse(ownHost);
      if (!LOCAL_HOSTS.contains(host) && !host.equalsIgnoreCase(ownHost)) {
        throw Problem.forbidden(
            "the host '%.200s' is not this machine; use 127.0.0.1, or let the proxy send the Host localhost and its own name as X-Forwarded-Host"
                .formatted(host));
      }
    }
    Optional<String> origin = request.header("Origin");
    if (origin.isPresent() && isForeign(origin.get(), request)) {
      throw Problem.forbidden(
          "web pages from '%s' may not use this peer; send the request from a program, or let the proxy send X-Forwarded-Host"
              .formatted(origin.get()));
    }
  }

  private static String withoutPort(String authority) {
    int bracket = authority.indexOf(']');
    if (authority.startsWith("[") && bracket > 0) {
      return authority.substring(1, bracket);
    }
    int colon = authority.indexOf(':');
    return (colon < 0 ? authority : authority.substring(0, colon)).toLowerCase(Locale.ROOT);
  }

  /**
   * Behind a proxy, only the browser or the proxy knows the address that was called. A page can set
   * neither of their headers in a request to another origin.
   */
  private static boolean isForeign(String origin, Exchange request) {
    String scheme = request.tls().isPresent() ? "https://" : "http://";
    if (origin.equalsIgnoreCase(scheme + request.header("Host").orElse(""))) {
      return false;
    }
    // Browsers send Sec-Fetch-Site only to https and to their own machine.
    return !request
        .header("Sec-Fetch-Site")
        .map("same-origin"::equals)
        .or(() ->
            request
                .header("X-Forwarded-Host")
                .map(hosts -> origin.equalsIgnoreCase("http://" + hosts.split(",", 2)[0])))
        .orElse(false);
  }

  /**
   * Returns the caller if the client has presented a certificate. The TLS handshake has already
   * verified any such certificate.
   */
  private static Optional<Caller> holderOfKey(SSLSession session) {
    try {
      return Stream.of(session.getPeerCertificates())
          .findFirst()
          .map(it -> Caller.withKey(RevokedKeys.nameOf((X509Certificate) it)));
    } catch (SSLPeerUnverifiedException e) {
      return Optional.empty();
    }
  }

  private static Problem unauthorized(String message) {
    return new Problem(401, "unauthorized", message);
  }
}
