package dev.mesh.http;

import dev.mesh.http.access.Caller;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.MemoryJson;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MismatchException;
import dev.mesh.memory.WriteOptions;
import dev.mesh.persistence.Failures;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes below {@code /v1/memory}. {@code /{namespace}} lists entries, watches them, commits
 * transactions, and reports the usage. {@code /{namespace}/{key}} reads and writes one value; the
 * HTTP body holds the value's bytes. The {@code ETag} is the version of the value. The headers
 * {@code If-Match} and {@code If-None-Match} make a write conditional.
 */
final class MemoryRoutes extends AllDirectives {

  private static final String DEFAULT_LIMIT = "100";
  private static final Set<String> READ_PARAMETERS = Set.of("consistency");
  private static final Set<String> WRITE_PARAMETERS = Set.of("ttl", "session", "add");
  private static final Set<String> LIST_PARAMETERS =
      Set.of("prefix", "after", "limit", "consistency", "usage", "watch", "since");
  private static final Pattern VERSION = Pattern.compile("\"?([0-9]{1,18})\"?");

  private final MeshApi mesh;
  private final BodyReader bodies;

  MemoryRoutes(MeshApi mesh, BodyReader bodies) {
    this.mesh = mesh;
    this.bodies = bodies;
  }

  Route route() {
    return extractRequest(
        request ->
            parameterMap(
                query ->
                    concat(
                        get(() -> answer(request, target -> read(target, request, query))),
                        put(() -> answer(request, target -> write(target, request, query))),
                        post(() -> answer(request, target -> commit(target, request, query))),
                        delete(() -> answer(request, target -> delete(target, request, query))))));
  }

  private interface Call {
    CompletionStage<HttpResponse> on(MemoryPath target);
  }

  private Route answer(HttpRequest request, Call call) {
    return completeWithFuture(
        JsonResponses.of(
            () -> {
              MemoryPath target = MemoryPath.of(request);
              Caller.of(request)
                  .checkNamespace(target.namespace(), !request.method().equals(HttpMethods.GET));
              return call.on(target).exceptionally(MemoryRoutes::mismatchWithVersion);
            }));
  }

  /**
   * Answers a version mismatch with the current version as the {@code ETag}, so that the client can
   * retry without reading the key first.
   */
  private static HttpResponse mismatchWithVersion(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    if (cause instanceof MismatchException mismatch && mismatch.current() != Memory.ABSENT) {
      return JsonResponses.problem(Problem.of(mismatch)).addHeader(etag(mismatch.current()));
    }
    throw failure instanceof RuntimeException known ? known : new CompletionException(failure);
  }

  private CompletionStage<HttpResponse> read(
      MemoryPath target, HttpRequest request, Map<String, String> query) {
    Json.refuseUnknownParameters(
        query, target.key().isPresent() ? READ_PARAMETERS : LIST_PARAMETERS);
    if (target.key().isPresent()) {
      return get(target, target.key().get(), consistency(query));
    }
    if (isTrue(query, "usage")) {
      return memory(target)
          .usage()
          .thenApply(usage -> JsonResponses.json(200, MemoryJson.write(usage)));
    }
    return isTrue(query, "watch")
        ? watch(target, request, query)
        : list(target, Caller.of(request), query);
  }

  private static boolean isTrue(Map<String, String> query, String name) {
    return Boolean.parseBoolean(query.getOrDefault(name, "false"));
  }

  private CompletionStage<HttpResponse> get(
      MemoryPath target, String key, Consistency consistency) {
    return memory(target)
        .get(key, consistency)
        .thenApply(
            found -> {
              KeyValue entry = found.orElseThrow(() -> notFound(target, key));
              HttpResponse response =
                  HttpResponse.create()
                      .withEntity(
                          HttpEntities.create(
                              ContentTypes.APPLICATION_OCTET_STREAM, entry.value().toArray()))
                      .addHeader(etag(entry.version()));
              HttpResponse expiring =
                  entry
                      .expires()
                      .map(at -> RawHeader.create("Mesh-Expires", at.toString()))
                      .<HttpResponse>map(response::addHeader)
                      .orElse(response);
              return JsonResponses.markStale(consistency == Consistency.STALE, expiring);
            });
  }

  private CompletionStage<HttpResponse> list(
      MemoryPath target, Caller caller, Map<String, String> query) {
    Consistency consistency = consistency(query);
    Listing.Query wanted =
        new Listing.Query(
            query.getOrDefault("prefix", ""),
            query.getOrDefault("after", ""),
            number("limit", query.getOrDefault("limit", DEFAULT_LIMIT)).intValue(),
            consistency);
    return memory(target)
        .list(wanted)
        .thenApply(
            listing ->
                JsonResponses.markStale(
                    consistency == Consistency.STALE,
                    JsonResponses.json(200, caller.hideSessions(MemoryJson.write(listing)))));
  }

  private CompletionStage<HttpResponse> watch(
      MemoryPath target, HttpRequest request, Map<String, String> query) {
    Optional<Long> since =
        header(request, "Last-Event-ID")
            .or(() -> Optional.ofNullable(query.get("since")))
            .map(text -> number("since", text));
    Memory memory = memory(target);
    return CompletableFuture.completedStage(
        MemoryEvents.response(
            memory.watch(query.getOrDefault("prefix", ""), since), Caller.of(request)));
  }

  private CompletionStage<HttpResponse> write(
      MemoryPath target, HttpRequest request, Map<String, String> query) {
    Json.refuseUnknownParameters(query, WRITE_PARAMETERS);
    String key = target.requiredKey();
    Optional<Duration> ttl =
        Optional.ofNullable(query.get("ttl")).map(text -> Json.duration("ttl", text));
    WriteOptions how =
        new WriteOptions(expected(request), ttl, Optional.ofNullable(query.get("session")));
    Memory memory = memory(target);
    if (query.containsKey("add")) {
      return bodies
          .read(request)
          .thenCompose(
              body ->
                  add(
                      memory,
                      key,
                      query.get("add"),
                      body.isEmpty() && how.equals(WriteOptions.ALWAYS)));
    }
    return bodies
        .read(request)
        .thenCompose(body -> memory.write(key, body.toArray(), how))
        .thenApply(
            version ->
                JsonResponses.json(200, JsonResponses.object().put("version", version))
                    .addHeader(etag(version)));
  }

  private static CompletionStage<HttpResponse> add(
      Memory memory, String key, String delta, boolean isAlone) {
    if (!isAlone) {
      throw Problem.invalid(
          "'add' takes no body, 'ttl', 'session' or condition; put the counter with these first");
    }
    try {
      return memory
          .add(key, Long.parseLong(delta.strip())) // a plus sign in a query arrives as a space
          .thenApply(
              sum -> JsonResponses.json(200, MemoryJson.write(sum)).addHeader(etag(sum.version())));
    } catch (NumberFormatException e) {
      throw Problem.invalid("'add' must be a whole number, not '%s'".formatted(delta));
    }
  }

  private CompletionStage<HttpResponse> commit(
      MemoryPath target, HttpRequest request, Map<String, String> query) {
    Json.refuseUnknownParameters(query, Set.of());
    if (target.key().isPresent()) {
      throw new Problem(
          405,
          "method-not-allowed",
          "POST is for the transactions of a namespace; write a single key with PUT");
    }
    Memory memory = memory(target);
    return bodies
        .readJson(request)
        .thenCompose(json -> memory.commit(MemoryJson.readTransaction(json)))
        .thenApply(versions -> JsonResponses.json(200, MemoryJson.writeVersions(versions)));
  }

  private CompletionStage<HttpResponse> delete(
      MemoryPath target, HttpRequest request, Map<String, String> query) {
    Json.refuseUnknownParameters(query, Set.of());
    String key = target.requiredKey();
    OptionalLong expected = expected(request);
    if (expected.isPresent() && expected.getAsLong() == Memory.ABSENT) {
      throw Problem.invalid(
          "If-None-Match makes no sense for a deletion; send If-Match: \"version\", or neither");
    }
    Memory memory = memory(target);
    CompletionStage<Boolean> deleted =
        expected.isPresent() ? memory.delete(key, expected.getAsLong()) : memory.delete(key);
    return deleted.thenApply(
        found -> {
          if (!found) {
            throw notFound(target, key);
          }
          return JsonResponses.json(200, JsonResponses.object().put("deleted", true));
        });
  }

  private Memory memory(MemoryPath target) {
    return mesh.memory(target.namespace()).orElseThrow(() -> Problem.starting(mesh.health()));
  }

  private static OptionalLong expected(HttpRequest request) {
    Optional<String> match = header(request, "If-Match");
    Optional<String> noneMatch = header(request, "If-None-Match");
    if (match.isPresent() && noneMatch.isPresent()) {
      throw Problem.invalid("If-Match and If-None-Match exclude each other; send one");
    }
    if (noneMatch.isPresent()) {
      if (!noneMatch.get().equals("*")) {
        throw Problem.invalid("If-None-Match must be *, not '%s'".formatted(noneMatch.get()));
      }
      return OptionalLong.of(Memory.ABSENT);
    }
    if (match.isEmpty()) {
      return OptionalLong.empty();
    }
    Matcher version = VERSION.matcher(match.get());
    if (!version.matches()) {
      throw Problem.invalid(
          "If-Match must be a version in quotes, like the ETag \"7\", not '%s'"
              .formatted(match.get()));
    }
    return OptionalLong.of(Long.parseLong(version.group(1)));
  }

  private static Optional<String> header(HttpRequest request, String name) {
    return request.getHeader(name).map(HttpHeader::value);
  }

  private static Consistency consistency(Map<String, String> query) {
    String wanted = query.getOrDefault("consistency", "linearizable");
    return switch (wanted) {
      case "linearizable" -> Consistency.LINEARIZABLE;
      case "stale" -> Consistency.STALE;
      default ->
          throw Problem.invalid(
              "'consistency' must be linearizable or stale, not '%s'".formatted(wanted));
    };
  }

  private static Long number(String name, String text) {
    Matcher number = VERSION.matcher(text);
    if (!number.matches()) {
      throw Problem.invalid("'%s' must be a whole number, not '%s'".formatted(name, text));
    }
    return Long.valueOf(number.group(1));
  }

  private static Problem notFound(MemoryPath target, String key) {
    return new Problem(
        404, "not-found", "key '%s' is not in namespace '%s'".formatted(key, target.namespace()));
  }

  private static HttpHeader etag(long version) {
    return RawHeader.create("ETag", "\"" + version + "\"");
  }
}
