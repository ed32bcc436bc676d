package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.MemoryJson;
import dev.mesh.wire.Wire;
import java.net.http.HttpHeaders;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * One namespace of the memory that all peers share.
 *
 * <pre>{@code
 * RemoteMemory config = RemoteMesh.at("http://127.0.0.1:7070").memory("config");
 * long version = config.put("colour", "blue".getBytes(UTF_8));
 * config.compareAndSet("colour", version, "red".getBytes(UTF_8));
 * }</pre>
 *
 * <p>The calls have the meaning and the limits of those in a peer's {@code Memory}. They block, and
 * fail with {@link ClientException}, whose code is {@code mismatch} if a key does not have the
 * expected version. A write is sent again only if it surely had no effect; otherwise it fails with
 * an unknown outcome. Thread-safe.
 */
public final class RemoteMemory {
  /** The version that a comparison expects for a key that does not exist. */
  public static final long ABSENT = 0;

  private static final int PAGE_SIZE = 1_000;
  private static final int MAX_TRIES = 100;
  private static final String MISMATCH = "mismatch";
  private static final String NOT_FOUND = "not-found";

  /**
   * A key and its value.
   *
   * @param session the session that the value is bound to. Only lists have it, and only an admin
   *     gets the whole id
   */
  public record Entry(
      String key, long version, Optional<Instant> expires, Optional<String> session, Bytes value) {
    /** Reads the value as JSON, by {@link MeshJson}. */
    public <T> T as(Class<T> type) {
      return MeshJson.read(value.toArray(), type);
    }
  }

  /**
   * A page of entries, ordered by the bytes of their keys.
   *
   * @param after the key to list after for the next page; empty at the end
   */
  public record Listing(List<Entry> entries, Optional<String> after) {}

  /** The value of a counter, and the version of its key. */
  public record Counter(long version, long value) {}

  /** How full a group is, with all its namespaces. */
  public record Usage(int group, long keys, long maxKeys, long bytes, long maxBytes) {}

  /**
   * The condition of a write, and the lifetime of its value.
   *
   * @param expected the version that the key must have
   * @param session the id of the session whose end removes the value
   */
  public record Options(Optional<Long> expected, Optional<Duration> ttl, Optional<String> session) {
    /** An unconditional write of a value that never expires. */
    public static final Options ALWAYS =
        new Options(Optional.empty(), Optional.empty(), Optional.empty());

    public Options ifVersion(long version) {
      return new Options(Optional.of(version), ttl, session);
    }

    public Options expiringIn(Duration life) {
      return new Options(expected, Optional.of(life), session);
    }

    public Options boundTo(String sessionId) {
      return new Options(expected, ttl, Optional.of(sessionId));
    }
  }

  /** Comparisons and writes for {@link #commit}. Each method returns a larger transaction. */
  public record Transaction(List<Comparison> compare, List<Write> write) {
    public static Transaction empty() {
      return new Transaction(List.of(), List.of());
    }

    public Transaction ifVersion(String key, long version) {
      return new Transaction(plus(compare, new Comparison(key, version)), write);
    }

    public Transaction put(String key, byte[] value) {
      return put(key, value, Options.ALWAYS);
    }

    /** Puts a copy of a value. An expected version becomes a comparison. */
    public Transaction put(String key, byte[] value, Options options) {
      Optional<Bytes> copy = Optional.of(Bytes.wrap(value.clone()));
      Transaction next = with(new Write(key, copy, false, options.ttl(), options.session()));
      return options.expected().map(it -> next.ifVersion(key, it)).orElse(next);
    }

    public Transaction delete(String key) {
      return with(new Write(key, Optional.empty(), true, Optional.empty(), Optional.empty()));
    }

    private Transaction with(Write next) {
      return new Transaction(compare, plus(write, next));
    }

    private static <T> List<T> plus(List<T> items, T item) {
      return Stream.concat(items.stream(), Stream.of(item)).toList();
    }
  }

  /** The version that a key must have. */
  @Wire.Described(as = "a comparison", like = "{\"key\":\"colour\",\"version\":7}")
  public record Comparison(
      @Wire.Required("\"colour\"") String key,
      @Wire.Required("7, or 0 for a key that must not exist") long version) {}

  /** A new value, or a deletion. */
  @Wire.Described(as = "a write", like = "{\"key\":\"colour\",\"value\":\"blue\"}")
  public record Write(
      @Wire.Required("\"colour\"") String key,
      @Wire.Base64 Optional<Bytes> value,
      @Wire.Sparse boolean delete,
      Optional<Duration> ttl,
      Optional<String> session) {}

  private final MeshClient client;
  private final String namespace;
  private final boolean isStale;
  private final Consumer<JsonNode> answers;

  /**
   * @param answers gets each answer that is JSON as it came; of a list, each entry
   */
  @API(status = API.Status.INTERNAL)
  public RemoteMemory(
      MeshClient client, String namespace, boolean isStale, Consumer<JsonNode> answers) {
    this.client = client;
    this.namespace = namespace;
    this.isStale = isStale;
    this.answers = answers;
  }

  /** Returns a copy whose reads ask the nearest replica. They need no majority, and may be old. */
  public RemoteMemory stale() {
    return new RemoteMemory(client, namespace, true, answers);
  }

  /** Puts a value, and returns its version. */
  public long put(String key, byte[] value) {
    return write(key, value, Options.ALWAYS);
  }

  /** Puts a value if the key has the version {@code expected}, and returns the new version. */
  public long compareAndSet(String key, long expected, byte[] value) {
    return write(key, value, Options.ALWAYS.ifVersion(expected));
  }

  /** Puts a value if the options allow it, and returns its version. */
  public long write(String key, byte[] value, Options options) {
    return write(
        key, value, options, options.expected().map(RemoteMemory::ifMatch).orElse(Map.of()));
  }

  /** Replaces the value of a key, and returns the new version; empty if the key does not exist. */
  public Optional<Long> replace(String key, byte[] value, Options options) {
    if (options.expected().isPresent()) {
      throw new ClientException(
          Reason.INVALID,
          "replace accepts any version of '%s', but the options expect version %d; use write"
              .formatted(key, options.expected().get()));
    }
    return ClientException.unless(
        MISMATCH, () -> write(key, value, options, Map.of("If-Match", "*")));
  }

  /**
   * Writes a key that nobody else writes. Unlike other writes, this one is repeated if its answer
   * is lost.
   */
  @API(status = API.Status.INTERNAL)
  public void putOwn(String key, byte[] value, Duration ttl) {
    client.put(path(key) + "?ttl=" + ttl, value);
  }

  private long write(String key, byte[] value, Options options, Map<String, String> condition) {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    options.ttl().ifPresent(it -> query.add("ttl=" + it));
    options.session().ifPresent(it -> query.add("session=" + Urls.encode(it)));
    byte[] answer = client.write("PUT", path(key) + query, condition, value).body();
    return read(MeshClient.json(Bytes.wrap(answer).asUtf8()), MemoryJson.Written.class).version();
  }

  /** Adds to a counter, which is a value in decimal digits. A missing key counts as 0. */
  public Counter add(String key, long delta) {
    return read(
        client.writeForJson("PUT", path(key) + "?add=" + delta, new byte[0]), Counter.class);
  }

  /**
   * Makes all writes at once if all comparisons hold, and returns the version of each new value by
   * its key.
   */
  public Map<String, Long> commit(Transaction transaction) {
    return commit(JsonFields.compact(Wire.write(transaction)));
  }

  /** Commits a transaction that a user has written as JSON. */
  @API(status = API.Status.INTERNAL)
  public Map<String, Long> commit(byte[] json) {
    return read(client.writeForJson("POST", path(), json), MemoryJson.Committed.class).versions();
  }

  /**
   * Changes a value that is JSON by compare-and-set, and returns the new value. If another writer
   * was faster, {@code change} runs again, up to 100 times in all. Stored fields that {@code T}
   * does not know are kept.
   *
   * @param absent the value that a missing key stands for; if {@code change} returns this value,
   *     the key is deleted
   */
  public <T> T update(String key, Class<T> type, T absent, UnaryOperator<T> change) {
    for (int tries = 0; tries < MAX_TRIES; tries++) {
      Optional<Entry> found = get(key, false);
      long version = found.map(Entry::version).orElse(ABSENT);
      T old = found.map(it -> it.as(type)).orElse(absent);
      T next = change.apply(old);
      Supplier<byte[]> json =
          () ->
              found.isEmpty()
                  ? MeshJson.write(next)
                  : MemoryUpdates.writeOver(found.get().value().toArray(), type, next);
      Supplier<?> write =
          next.equals(absent)
              ? () -> delete(key, version)
              : () -> compareAndSet(key, version, json.get());
      if (next.equals(old) || ClientException.unless(MISMATCH, write).isPresent()) {
        return next;
      }
    }
    throw new ClientException(
        Reason.FAILED,
        "too many others change '%s' at the same time; try again".formatted(key),
        true,
        true,
        "too-much",
        "");
  }

  /** Deletes a key, and returns whether it existed. */
  public boolean delete(String key) {
    return delete(key, Map.of());
  }

  /** Deletes a key. Fails unless the key exists and has the version {@code expected}. */
  public boolean delete(String key, long expected) {
    return delete(key, ifMatch(expected));
  }

  private boolean delete(String key, Map<String, String> condition) {
    return ClientException.unless(
            NOT_FOUND, () -> client.write("DELETE", path(key), condition, new byte[0]))
        .isPresent();
  }

  public Optional<Entry> get(String key) {
    return get(key, isStale);
  }

  private Optional<Entry> get(String key, boolean mayBeOld) {
    return fetch(key, mayBeOld)
        .map(it ->
            new Entry(
                key,
                version(it.headers()),
                it.headers().firstValue("Mesh-Expires").map(Instant::parse),
                Optional.empty(),
                Bytes.wrap(it.body())));
  }

  Optional<HttpResponse<byte[]>> fetch(String key, boolean mayBeOld) {
    String path = path(key) + (mayBeOld ? "?consistency=stale" : "");
    return ClientException.unless(NOT_FOUND, () -> client.read(path));
  }

  /** A proxy that compresses an answer may mark its tag as weak. */
  private static long version(HttpHeaders headers) {
    return headers
        .firstValue("ETag")
        .filter(tag -> tag.matches("(W/)?\"?[0-9]{1,18}\"?"))
        .map(tag -> Long.valueOf(tag.replaceAll("\\D", "")))
        .orElseThrow(() ->
            new ClientException(
                Reason.FAILED,
                "the answer has no version in its ETag; let the proxy pass this header on"));
  }

  /**
   * Returns a page of the entries whose keys have a prefix. A page also ends after 192 KiB.
   *
   * @param after only keys after this one; empty for all
   * @param limit 1 to 1,000
   */
  public Listing list(String prefix, String after, int limit) {
    JsonNode page =
        client.get(
            "%s?limit=%s&prefix=%s&after=%s%s"
                .formatted(
                    path(),
                    limit,
                    Urls.encode(prefix),
                    Urls.encode(after),
                    isStale ? "&consistency=stale" : ""));
    page.path("entries").forEach(answers);
    return Reply.of(page, Listing.class).value();
  }

  /** Returns the entries with a prefix. The stream reads the next page when it needs it. */
  public Stream<Entry> entries(String prefix) {
    return Stream.iterate(
            list(prefix, "", PAGE_SIZE),
            Objects::nonNull,
            page -> page.after().map(key -> list(prefix, key, PAGE_SIZE)).orElse(null))
        .flatMap(page -> page.entries().stream());
  }

  /** Returns how full the namespace's group is, according to the nearest replica. */
  public Usage usage() {
    return read(client.get(path() + "?usage=true"), Usage.class);
  }

  /**
   * Passes the existing entries with this prefix to the listener, and then their changes. Quick
   * changes of one key are merged. The listener runs on the watch's own thread.
   */
  public Watch watch(String prefix, Consumer<MemoryChange> listener) {
    return new MemoryWatch(client, watchPath(prefix), Optional.empty())
        .start(namespace + "/" + prefix, listener);
  }

  /** Passes the changes after a {@linkplain MemoryChange#revision revision} to the listener. */
  public Watch watch(String prefix, long since, Consumer<MemoryChange> listener) {
    return new MemoryWatch(client, watchPath(prefix), Optional.of(since))
        .start(namespace + "/" + prefix, listener);
  }

  /** Returns the events of a watch, for a caller that reads them on its own thread. */
  @API(status = API.Status.INTERNAL)
  public EventStream events(String prefix, BiConsumer<String, ObjectNode> listener) {
    return new EventStream(client, watchPath(prefix), listener);
  }

  private <T extends Record> T read(JsonNode answer, Class<T> type) {
    answers.accept(answer);
    return Reply.of(answer, type).value();
  }

  private static Map<String, String> ifMatch(long version) {
    return Map.of("If-Match", "\"" + version + "\"");
  }

  private String watchPath(String prefix) {
    return path()
        + "?watch=true&prefix="
        + Urls.encode(prefix)
        + (isStale ? "&consistency=stale" : "");
  }

  /** Slashes between ordinary names pass every proxy as they are. */
  private String path(String key) {
    String encoded = segment("key", key);
    boolean isTidy = Stream.of(key.split("/", -1)).noneMatch(it -> it.matches("\\.{0,2}"));
    return path() + "/" + (isTidy ? encoded.replace("%2F", "/") : encoded);
  }

  private String path() {
    return "/v1/memory/" + segment("namespace", namespace);
  }

  /** Refuses an empty name, because the path would then lead to another route. */
  private static String segment(String what, String name) {
    if (name.isEmpty()) {
      throw new ClientException(Reason.INVALID, "the %s is empty; give it a name".formatted(what));
    }
    return Urls.encode(name);
  }
}
