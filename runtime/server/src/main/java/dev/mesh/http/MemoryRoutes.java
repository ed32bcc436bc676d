package dev.mesh.http;

import static dev.mesh.http.route.Route.Trait.CONDITIONAL;

import dev.mesh.client.RemoteMemory;
import dev.mesh.failures.Failures;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.MemoryForms;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.MismatchException;
import dev.mesh.memory.Transaction;
import dev.mesh.memory.WriteOptions;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.MemoryJson;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The routes below {@code /v1/memory}, which itself lists the namespaces. {@code /{namespace}}
 * lists entries, watches them, commits transactions, and reports the usage. {@code
 * /{namespace}/{key}} reads and writes one value; the HTTP body holds the value's bytes. A key may
 * be any UTF-8 text, including slashes and {@code ..}. The {@code ETag} is the version of the
 * value. The headers {@code If-Match} and {@code If-None-Match} make a write conditional.
 */
final class MemoryRoutes {

  private static final String NAMESPACE = "/v1/memory/{namespace}";
  private static final String KEY = NAMESPACE + "/{key...}";
  private static final long DEFAULT_LIMIT = 100;
  private static final int NAMESPACES_PER_PAGE = 100;

  /** A proxy that compresses an answer may mark its tag as weak. */
  private static final Pattern VERSION = Pattern.compile("(?:W/)?\"?([0-9]{1,18})\"?");

  /** A page of names, and the name to list after if there are more. */
  private record Namespaces(List<String> namespaces, Optional<String> after) {}

  private final ServedPeer mesh;

  MemoryRoutes(ServedPeer mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    ScopeRule owned = ScopeRule.owning("namespace", "the namespace");
    return List.of(
        Route.get(KEY, reading(this::get)).taking("consistency").scoped(owned),
        Route.put(KEY, writing(this::write))
            .taking("ttl", "session", "add")
            .with(CONDITIONAL)
            .scoped(owned),
        Route.delete(KEY, writing(this::delete)).with(CONDITIONAL).scoped(owned),
        Route.get(NAMESPACE, reading(this::read))
            .taking("prefix", "after", "limit", "consistency", "usage", "watch", "since")
            .scoped(owned),
        Route.post(NAMESPACE, writing(this::commit)).with(CONDITIONAL).scoped(owned),
        Route.put(NAMESPACE, MemoryRoutes::noKey).with(Route.Trait.MISTAKE).scoped(owned),
        Route.delete(NAMESPACE, MemoryRoutes::noKey).with(Route.Trait.MISTAKE).scoped(owned),
        Route.get("/v1/memory", this::namespaces)
            .taking("prefix", "after", "consistency")
            .scoped(ScopeRule.listing("prefix")));
  }

  private static CompletionStage<Response> noKey(Call call) {
    throw Problem.invalid("the path has no key; use /v1/memory/{namespace}/{key}");
  }

  private CompletionStage<Response> namespaces(Call call) {
    Consistency consistency = consistency(call);
    return mesh.namespaces(
            call.parameter("prefix").orElse(""),
            call.caller().hiddenNamespaces(),
            call.parameter("after").orElse(""),
            NAMESPACES_PER_PAGE + 1,
            consistency)
        .thenApply(names -> ok(firstPage(names)))
        .thenApply(page -> JsonResponses.markStale(consistency == Consistency.STALE, page));
  }

  private static Namespaces firstPage(List<String> names) {
    return names.size() > NAMESPACES_PER_PAGE
        ? new Namespaces(
            names.subList(0, NAMESPACES_PER_PAGE), Optional.of(names.get(NAMESPACES_PER_PAGE - 1)))
        : new Namespaces(names, Optional.empty());
  }

  private static Response ok(Record answer) {
    return JsonResponses.ok(Wire.write(answer));
  }

  private Route.Handler reading(BiFunction<Memory, Call, CompletionStage<Response>> action) {
    return call -> action.apply(memory(call, false), call);
  }

  private Route.Handler writing(BiFunction<Memory, Call, CompletionStage<Response>> action) {
    return call ->
        action.apply(memory(call, true), call).exceptionally(MemoryRoutes::mismatchWithVersion);
  }

  private Memory memory(Call call, boolean isWrite) {
    String namespace = call.path("namespace");
    call.caller().checkNamespace(namespace, isWrite);
    return mesh.memory(namespace);
  }

  /**
   * Answers a version mismatch with the current version as the {@code ETag}, so that the client can
   * retry without reading the key first.
   */
  private static Response mismatchWithVersion(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    if (cause instanceof MismatchException mismatch && mismatch.current() != Memory.ABSENT) {
      return withEtag(JsonResponses.problem(mismatch), mismatch.current());
    }
    throw failure instanceof RuntimeException known ? known : new CompletionException(failure);
  }

  private CompletionStage<Response> read(Memory memory, Call call) {
    // All parameters are parsed first, so that an invalid one is refused even if it is not needed.
    Listing.Query page = page(call);
    Optional<Long> since = call.parameter("since").map(MemoryRoutes::revision);
    boolean isWatch = call.flag("watch").orElse(false);
    if (call.flag("usage").orElse(false)) {
      return memory
          .usage()
          .thenApply(it ->
              ok(
                  new RemoteMemory.Usage(
                      it.group(), it.keys(), it.maxKeys(), it.bytes(), it.maxBytes())));
    }
    return isWatch ? watch(memory, call, since) : list(memory, call, page);
  }

  private CompletionStage<Response> get(Memory memory, Call call) {
    Consistency consistency = consistency(call);
    return memory
        .get(call.path("key"), consistency)
        .thenApply(found -> {
          KeyValue entry = found.orElseThrow(() -> notFound(call));
          Response response =
              withEtag(
                  isKnown(entry.version(), call)
                      ? Response.empty(Response.NOT_MODIFIED)
                      : Response.of(200, Response.BINARY, entry.value()),
                  entry.version());
          Response expiring =
              entry
                  .expires()
                  .map(at -> response.withHeader("Mesh-Expires", at.toString()))
                  .orElse(response);
          return JsonResponses.markStale(consistency == Consistency.STALE, expiring);
        });
  }

  private static boolean isKnown(long version, Call call) {
    return call.exchange().headers("If-None-Match").stream()
        .flatMap(tags -> Stream.of(tags.split(",", -1)))
        .map(tag -> VERSION.matcher(tag.strip()))
        .anyMatch(tag -> tag.matches() && Long.parseLong(tag.group(1)) == version);
  }

  private static Listing.Query page(Call call) {
    return new Listing.Query(
        call.parameter("prefix").orElse(""),
        call.parameter("after").orElse(""),
        call.number("limit", 1, Memory.MAX_LIST).orElse(DEFAULT_LIMIT).intValue(),
        consistency(call));
  }

  private static CompletionStage<Response> list(Memory memory, Call call, Listing.Query page) {
    return memory
        .list(page)
        .thenApply(listing ->
            JsonResponses.markStale(
                page.consistency() == Consistency.STALE,
                JsonResponses.ok(
                    call.caller().hideSessions(Wire.write(MemoryForms.listing(listing))))));
  }

  private CompletionStage<Response> watch(Memory memory, Call call, Optional<Long> asked) {
    Optional<Long> since = call.header("Last-Event-ID").map(MemoryRoutes::revision).or(() -> asked);
    return CompletableFuture.completedStage(
        MemoryEvents.response(
            memory.watch(call.parameter("prefix").orElse(""), since),
            consistency(call) == Consistency.STALE,
            call.caller(),
            mesh.system()));
  }

  private CompletionStage<Response> write(Memory memory, Call call) {
    String key = call.path("key");
    WriteOptions how =
        new WriteOptions(
            expected(call),
            call.parameter("ttl").map(text -> JsonFields.duration("ttl", text)),
            call.parameter("session"));
    Optional<Long> delta = call.number("add", Long.MIN_VALUE, Long.MAX_VALUE);
    if (delta.isPresent()) {
      if (call.body().length > 0 || !how.equals(WriteOptions.ALWAYS) || mustExist(call)) {
        throw Problem.invalid(
            "'add' takes no body, 'ttl', 'session' or condition; put the counter with these first");
      }
      return memory
          .add(key, delta.get())
          .thenApply(sum ->
              withEtag(ok(new RemoteMemory.Counter(sum.version(), sum.value())), sum.version()));
    }
    byte[] value = call.body();
    CompletionStage<Long> written =
        mustExist(call)
            ? memory.replace(key, value, how).thenApply(it -> it.orElseThrow(() -> absent(key)))
            : memory.write(key, value, how);
    return written.thenApply(version -> withEtag(ok(new MemoryJson.Written(version)), version));
  }

  private CompletionStage<Response> commit(Memory memory, Call call) {
    if (call.header("If-Match").or(() -> call.header("If-None-Match")).isPresent()) {
      throw Problem.invalid(
          "a transaction takes no If-Match or If-None-Match; name each key's version in 'compare'");
    }
    Transaction transaction = MemoryForms.transaction(call.json());
    call.audit().details("put", transaction.puts().stream().map(Transaction.Put::key).toList());
    call.audit().details("delete", transaction.deletions());
    return memory.commit(transaction).thenApply(versions -> ok(new MemoryJson.Committed(versions)));
  }

  private CompletionStage<Response> delete(Memory memory, Call call) {
    String key = call.path("key");
    OptionalLong expected = expected(call);
    if (expected.isPresent() && expected.getAsLong() == Memory.ABSENT) {
      throw Problem.invalid(
          "If-None-Match makes no sense for a deletion; send If-Match: \"version\", or neither");
    }
    CompletionStage<Boolean> deleted =
        expected.isPresent() ? memory.delete(key, expected.getAsLong()) : memory.delete(key);
    return deleted.thenApply(found -> {
      if (!found) {
        throw mustExist(call) ? absent(key) : notFound(call);
      }
      return JsonResponses.ok(JsonResponses.object().put("deleted", true));
    });
  }

  private static boolean mustExist(Call call) {
    return call.header("If-Match").filter("*"::equals).isPresent();
  }

  private static MemoryException absent(String key) {
    return new MemoryException(
        MemoryException.Code.MISMATCH,
        "'%s' does not exist, and If-Match: * demands that it does; leave the header out"
            .formatted(key));
  }

  private static OptionalLong expected(Call call) {
    Optional<String> match = call.header("If-Match");
    Optional<String> noneMatch = call.header("If-None-Match");
    if (match.isPresent() && noneMatch.isPresent()) {
      throw Problem.invalid("If-Match and If-None-Match exclude each other; send one");
    }
    if (noneMatch.isPresent()) {
      if (!noneMatch.get().equals("*")) {
        throw Problem.invalid("If-None-Match must be *, not '%s'".formatted(noneMatch.get()));
      }
      return OptionalLong.of(Memory.ABSENT);
    }
    if (match.isEmpty() || mustExist(call)) {
      return OptionalLong.empty();
    }
    Matcher version = VERSION.matcher(match.get());
    if (!version.matches()) {
      throw Problem.invalid(
          "If-Match must be * or a version in quotes, like the ETag \"7\", not '%s'"
              .formatted(match.get()));
    }
    return OptionalLong.of(Long.parseLong(version.group(1)));
  }

  private static Consistency consistency(Call call) {
    String wanted = call.parameter("consistency").orElse("linearizable");
    return switch (wanted) {
      case "linearizable" -> Consistency.LINEARIZABLE;
      case "stale" -> Consistency.STALE;
      default ->
          throw Problem.invalid(
              "'consistency' must be linearizable or stale, not '%s'".formatted(wanted));
    };
  }

  private static Long revision(String text) {
    Matcher number = VERSION.matcher(text);
    if (!number.matches()) {
      throw Problem.invalid(
          "'since' must be a whole number of up to 18 digits, not '%.100s'".formatted(text));
    }
    return Long.valueOf(number.group(1));
  }

  private static Problem notFound(Call call) {
    return new Problem(
        404,
        "not-found",
        "key '%s' is not in namespace '%s'".formatted(call.path("key"), call.path("namespace")));
  }

  private static Response withEtag(Response response, long version) {
    return response.withHeader("ETag", "\"" + version + "\"");
  }
}
