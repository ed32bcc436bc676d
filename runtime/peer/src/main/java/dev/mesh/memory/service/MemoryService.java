package dev.mesh.memory.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.groups.calls.CommitSignals;
import dev.mesh.lock.LockException;
import dev.mesh.lock.Locks;
import dev.mesh.memory.Change;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.MemoryException.Code;
import dev.mesh.memory.MemoryUsage;
import dev.mesh.memory.WriteOptions;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.memory.Lifetime;
import dev.mesh.persistence.machine.memory.MemoryCommand;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Opens the namespaces of the shared memory, and holds what they have in common: limits, the log
 * and the number of watches. {@link NamespacePlacement} decides which group keeps a namespace.
 * Thread-safe.
 */
public final class MemoryService {
  private static final long USAGE_TIMEOUT_MILLIS = 2000;

  /** How long a watch waits before it retries a read that no replica has answered. */
  static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  private final ActorSystem<?> system;
  private final OpenCalls calls;
  private final CommitSignals commits;
  private final Locks sessions;
  private final Map<GroupId, IdleWatches> idleWatches = new ConcurrentHashMap<>();
  private final MemorySettings settings;
  private final ReplicatedLog log;
  private final NamespacePlacement placement;
  private final MeshClock clock;
  private final AtomicInteger watches = new AtomicInteger();

  /**
   * Creates the service.
   *
   * @param log the replicated log. It must apply each command at most once, because a repeated
   *     write could overwrite a later one
   * @param directory returns the latest directory that this peer knows
   */
  public MemoryService(
      ActorSystem<?> system,
      MemorySettings settings,
      ReplicatedLog log,
      Locks sessions,
      Supplier<Directory> directory) {
    this.system = system;
    this.commits = CommitSignals.get(system);
    this.sessions = sessions;
    this.calls = OpenCalls.get(system);
    this.settings = settings;
    this.log = log;
    Duration callTimeout = system.settings().config().getDuration("mesh.replication.call-timeout");
    this.placement = new NamespacePlacement(directory, log, calls, callTimeout);
    this.clock = MeshClock.get(system);
  }

  /**
   * Returns a namespace, which exists as soon as something is in it.
   *
   * @throws MemoryException if the name is empty or too long
   */
  public Memory namespace(String name) {
    checkName("namespace", name);
    return new ReplicatedMemory(this, name, null);
  }

  /** Returns the actor system of the peer that has opened a namespace; empty if no peer has. */
  public static Optional<ActorSystem<?>> systemOf(Memory namespace) {
    return namespace instanceof ReplicatedMemory it
        ? Optional.of(it.service().system)
        : Optional.empty();
  }

  /**
   * Returns how full each group is, according to its nearest replica. Leaves out groups that do not
   * answer within 2 seconds; the stage does not fail.
   */
  public CompletionStage<List<MemoryUsage>> usage() {
    return Stages.each(
            groups(),
            group ->
                new ReplicatedMemory(this, "", group)
                    .usage()
                    .toCompletableFuture()
                    .copy()
                    .completeOnTimeout(null, USAGE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                    .exceptionally(failure -> null))
        .thenApply(all -> all.stream().filter(Objects::nonNull).toList());
  }

  private List<GroupId> groups() {
    return IntStream.rangeClosed(1, settings.groups()).mapToObj(GroupId::new).toList();
  }

  /**
   * Lists the namespaces of all groups. Fails unless all groups answer.
   *
   * @throws MemoryException if a text of the query is too long
   */
  public CompletionStage<List<String>> namespaces(
      MemoryQuery.Namespaces query, Consistency consistency) {
    checkText("prefix", query.prefix());
    checkText("namespace to list after", query.after());
    return Stages.each(
            groups(), group -> new ReplicatedMemory(this, "", group).namespaces(query, consistency))
        .thenApply(parts ->
            parts.stream()
                .flatMap(List::stream)
                .sorted(MemoryQuery.Namespaces.ORDER)
                .limit(query.limit())
                .toList());
  }

  MemorySettings settings() {
    return settings;
  }

  NamespacePlacement placement() {
    return placement;
  }

  ReplicatedLog log() {
    return log;
  }

  /** Returns the lifetime of a value that is put now. */
  Lifetime lifetime(WriteOptions options) {
    if (options.ttl().isEmpty()) {
      return new Lifetime(MemoryCommand.NEVER, options.session());
    } else if (!clock.isSettled()) {
      throw new MemoryException(
          Code.UNAVAILABLE,
          "this peer does not know the mesh's time yet, so it cannot start a time to live; try another peer, or again later");
    }
    long nowMillis = clock.millis();
    return new Lifetime(nowMillis + options.ttl().get().toMillis(), options.session(), nowMillis);
  }

  /** Returns a stage that fails if any of these writes is bound to a session that has ended. */
  CompletionStage<Void> checkSessions(List<WriteOptions> writes) {
    if (writes.size() == 1 && writes.get(0).session().isEmpty()) {
      return CompletableFuture.completedStage(null); // the usual write
    }
    List<String> ids = writes.stream().flatMap(it -> it.session().stream()).distinct().toList();
    ids.forEach(id -> checkName("session", id));
    return sessions
        .endedAmong(ids)
        .thenAccept(ended -> {
          if (!ended.isEmpty()) {
            throw new MemoryException(
                Code.NO_SESSION, LockException.noSession(ended.iterator().next()).getMessage());
          }
        });
  }

  IdleWatches idleWatches(GroupId group) {
    return idleWatches.computeIfAbsent(group, any -> new IdleWatches(group, log, commits, calls));
  }

  /** Makes a call after {@link #RETRY_INTERVAL}. */
  <T> CompletionStage<T> afterPause(Supplier<CompletionStage<T>> call) {
    return calls.after(RETRY_INTERVAL, MemoryService::watchEnded, call);
  }

  static MemoryException watchEnded(String why, boolean uncertain) {
    return new MemoryException(Code.UNAVAILABLE, why + "; watch again from the last revision");
  }

  /** Wraps a watch so that it fails if too many watches are already running. */
  Source<Change, NotUsed> limited(Source<Change, NotUsed> watch) {
    return Source.lazySource(
            () -> {
              if (watches.incrementAndGet() > settings.maxWatches()) {
                watches.decrementAndGet();
                return Source.<Change>failed(
                    new MemoryException(
                        Code.TOO_MUCH,
                        ("this peer runs mesh.memory.max-watches = %d watches already; ask another"
                                + " peer, or raise the limit")
                            .formatted(settings.maxWatches())));
              }
              return watch.watchTermination((used, ended) -> {
                ended.whenComplete((done, failure) -> watches.decrementAndGet());
                return used;
              });
            })
        .mapMaterializedValue(later -> NotUsed.getInstance());
  }

  void checkName(String what, String name) {
    if (name.isEmpty()) {
      throw new MemoryException(
          Code.INVALID, "the " + what + " is empty; give 1 character or more");
    }
    checkText(what, name);
  }

  void checkRange(String prefix, String after) {
    checkText("prefix", prefix);
    checkText("key to list after", after);
  }

  private void checkText(String what, String text) {
    byte[] encoded = text.getBytes(StandardCharsets.UTF_8);
    if (!new String(encoded, StandardCharsets.UTF_8).equals(text)) {
      throw new MemoryException(
          Code.INVALID,
          "the " + what + " '" + text + "' has half a surrogate pair; give valid Unicode");
    }
    int bytes = encoded.length;
    if (bytes > settings.maxKeyBytes()) {
      throw new MemoryException(
          Code.TOO_LARGE,
          "the %s '%s...' has %d bytes, more than the limit of %d"
              .formatted(
                  what,
                  text.substring(0, Math.min(text.length(), 20)),
                  bytes,
                  settings.maxKeyBytes()));
    }
  }
}
