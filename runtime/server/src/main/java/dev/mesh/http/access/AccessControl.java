package dev.mesh.http.access;

import dev.mesh.http.api.Problem;
import dev.mesh.security.Exposure;
import dev.mesh.security.SharedToken;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * Finds the {@link Caller} of each request, and refuses unauthenticated requests.
 *
 * <p>With security on, a request needs a bearer token or a peer's certificate. With security off,
 * every program that reaches the port is trusted, but web pages from other origins are not. The
 * header {@code Origin} identifies such a page. On loopback, the header {@code Host} identifies a
 * page that uses DNS rebinding. With the deprecated {@link SharedToken}, a request needs that
 * token.
 */
public final class AccessControl extends AllDirectives {
  private static final Set<String> LOCAL_HOSTS = Set.of("localhost", "127.0.0.1", "::1");

  private static final String BEARER = "Bearer ";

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

  /** Passes only the requests of known callers on to {@code inner}. */
  public Route identified(Route inner) {
    return extractRequest(
        request -> {
          checkOrigin(request);
          checkSharedToken(request);
          return tokens.isEmpty()
              ? as(Caller.TRUSTED, inner)
              : authenticated(() -> identify(request, tokens.get()), inner);
        });
  }

  /** Passes all requests on to {@code inner}, unless the peer has a {@link SharedToken}. */
  public Route anonymous(Route inner) {
    return extractRequest(
        request -> {
          checkSharedToken(request);
          return inner;
        });
  }

  private void checkSharedToken(HttpRequest request) {
    if (sharedToken.isPresent() && bearer(request).filter(sharedToken.get()::matches).isEmpty()) {
      throw unauthorized(
          "this peer needs the token of its setting mesh.http.token; send the header Authorization: Bearer TOKEN (the command line takes it from MESH_HTTP_TOKEN)");
    }
  }

  private static Optional<String> bearer(HttpRequest request) {
    return request
        .getHeader("Authorization")
        .map(HttpHeader::value)
        .filter(sent -> sent.regionMatches(true, 0, BEARER, 0, BEARER.length()))
        .map(sent -> sent.substring(BEARER.length()));
  }

  private Route authenticated(Supplier<CompletionStage<Caller>> identity, Route inner) {
    return onSuccess(
        identity,
        caller ->
            mapResponse(response -> untilRevoked(response, identity), () -> as(caller, inner)));
  }

  /**
   * Checks the caller again before each chunk of a stream, such as a watch, and ends the stream if
   * the check fails.
   */
  private static HttpResponse untilRevoked(
      HttpResponse response, Supplier<CompletionStage<Caller>> identity) {
    if (!response.entity().isChunked()) {
      return response;
    }
    Source<ByteString, ?> allowed =
        response
            .entity()
            .getDataBytes()
            .mapAsync(
                1,
                chunk ->
                    identity
                        .get()
                        .handle(
                            (caller, refusal) -> Optional.ofNullable(caller).map(known -> chunk)))
            .takeWhile(Optional::isPresent)
            .map(Optional::orElseThrow);
    return response.withEntity(HttpEntities.create(response.entity().getContentType(), allowed));
  }

  private Route as(Caller caller, Route inner) {
    return mapRequest(request -> request.addAttribute(Caller.ATTRIBUTE, caller), () -> inner);
  }

  /** Requires a role for all requests. */
  public Route allNeed(Role role, Route inner) {
    return extractRequest(
        request -> {
          Caller.of(request).checkRole(role);
          return inner;
        });
  }

  /** Requires a role for all methods except GET. */
  public Route changesNeed(Role role, Route inner) {
    return extractMethod(method -> method.equals(HttpMethods.GET) ? inner : allNeed(role, inner));
  }

  private void checkOrigin(HttpRequest request) {
    String host = request.getUri().getHost().address();
    boolean needsNoToken = tokens.isEmpty() && sharedToken.isEmpty();
    if (needsNoToken && isLoopback && !LOCAL_HOSTS.contains(host) && !host.equals(ownHost)) {
      throw Problem.forbidden("the host '%s' is not this machine; use 127.0.0.1".formatted(host));
    }
    Optional<String> origin = request.getHeader("Origin").map(HttpHeader::value);
    if (origin.isPresent() && isForeign(origin.get(), request)) {
      throw Problem.forbidden(
          "web pages from '%s' may not use this peer; send the request from a program"
              .formatted(origin.get()));
    }
  }

  private static boolean isForeign(String origin, HttpRequest request) {
    return !origin.equals(
        request.getUri().getScheme()
            + "://"
            + request.getHeader("Host").map(HttpHeader::value).orElse(""));
  }

  /** Returns the caller. If a request has a token and a certificate, the token takes precedence. */
  private static CompletionStage<Caller> identify(HttpRequest request, Tokens tokens) {
    Optional<String> sent = bearer(request);
    if (sent.isPresent()) {
      return tokens
          .find(sent.get())
          .thenApply(
              found ->
                  found.orElseThrow(
                      () ->
                          unauthorized(
                              "the token is wrong or revoked; ask for one from 'mesh token add'")));
    }
    if (request
        .getAttribute(AttributeKeys.sslSession)
        .filter(tls -> hasCertificate(tls.getSession()))
        .isPresent()) {
      return CompletableFuture.completedStage(Caller.TRUSTED);
    }
    throw unauthorized(
        "the token is missing; send the header Authorization: Bearer TOKEN (the command line takes it from MESH_HTTP_TOKEN)");
  }

  /**
   * Returns whether the client has presented a certificate. The TLS handshake has already verified
   * any such certificate.
   */
  private static boolean hasCertificate(SSLSession session) {
    try {
      return session.getPeerCertificates().length > 0;
    } catch (SSLPeerUnverifiedException e) {
      return false;
    }
  }

  private static Problem unauthorized(String message) {
    return new Problem(401, "unauthorized", message);
  }
}
