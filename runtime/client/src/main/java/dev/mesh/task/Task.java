package dev.mesh.task;

import dev.mesh.json.EncodedBytes;
import dev.mesh.json.MeshJson;
import dev.mesh.json.modules.ValueLog;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import dev.mesh.protocols.Bytes;
import dev.mesh.wire.Wire;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A piece of work for the mesh, without types. For a task with types, use {@link
 * dev.mesh.workflow.Kind#task}.
 *
 * <pre>{@code
 * record Resize(String image, int width) {}
 * Task task = Task.of("resize", new Resize("cat.png", 200)).id("resize-cat").retries(3);
 * }</pre>
 *
 * <p>Immutable: {@link #of} makes a task with defaults, and the methods that take a value return a
 * copy with that value. The id is part of the task, so it is safe to submit the same task again.
 *
 * @param id 1 to 200 characters of {@code [A-Za-z0-9._:~-]}. That of a task with a key begins with
 *     {@code KEY~}, which is added if need be
 * @param kind names the handler that runs the task: 1 to 100 characters of {@code [A-Za-z0-9._-]}
 * @param payload the handler's input, at most {@code mesh.tasks.max-payload} bytes
 * @param peer which peer may run the task
 * @param priority -100 to 100; among waiting tasks, a higher priority goes first
 * @param timing when the task may run
 * @param relations how the task relates to others
 * @param retries the number of retries after failures of the handler, 0 to 100. The loss of a peer
 *     does not count
 * @param metadata what the mesh passes on unchanged. Its trace is always that of {@code relations}
 */
public record Task(
    String id,
    String kind,
    Bytes payload,
    PeerChoice peer,
    int priority,
    Timing timing,
    Relations relations,
    int retries,
    TaskMetadata metadata) {

  public static final int MAX_CAPABILITIES = 20;
  public static final int MAX_AVOIDED = 20;
  public static final int MAX_AFTER = 100;
  public static final int MAX_RETRIES = 100;
  public static final int MAX_PRIORITY = 100;

  /** The id suffix of a notification task, which calls the {@code notifyUrl} of another task. */
  public static final String NOTIFY_SUFFIX = ":notify";

  /** How the mesh chooses the peer that runs a task. */
  public enum Placement {
    /**
     * The peer with the best score, which is based on capabilities, free capacity, past results and
     * resources.
     */
    AUCTION,
    /**
     * The peer that owns the task's id on a hash ring. If the owner cannot run the task, the next
     * peer on the ring is chosen.
     */
    HASH,
    /** The peer that offers the largest share of the capabilities that the task needs. */
    CAPABILITY
  }

  /**
   * Which peer may run a task.
   *
   * @param capabilities the capabilities that the task needs, at most {@value #MAX_CAPABILITIES}. A
   *     peer can run the task if it offers at least 70 % of them. {@code gpu:3} counts three times,
   *     {@code gpu:required} must be offered, and {@code gpu:preferred} only raises a peer's score
   * @param placement how the mesh chooses that peer
   * @param avoided the ids of peers that must not run the task, at most {@value #MAX_AVOIDED}
   * @param agreement present if several peers must agree on the result
   */
  public record PeerChoice(
      List<String> capabilities,
      Placement placement,
      List<String> avoided,
      Optional<Agreement> agreement) {
    private static final PeerChoice ANY =
        new PeerChoice(List.of(), Placement.AUCTION, List.of(), Optional.empty());

    /**
     * Validates all components.
     *
     * @throws InvalidTaskException if a name is invalid, or if there are too many capabilities or
     *     avoided peers
     */
    public PeerChoice {
      capabilities = TaskChecks.checkCapabilities(List.copyOf(capabilities));
      avoided = TaskChecks.checkAvoided(List.copyOf(avoided));
    }
  }

  /**
   * When a task may run.
   *
   * @param notBefore the earliest start; empty if there is none
   * @param deadline the time at which the task expires if it has not ended; empty if it does not
   *     expire
   * @param timeout how long one attempt may take, 100 ms to 30 days; empty for no limit
   * @param backoff the pauses before retries; empty for those of the mesh's settings
   */
  public record Timing(
      Optional<Instant> notBefore,
      Optional<Instant> deadline,
      Optional<Duration> timeout,
      Optional<Backoff> backoff) {
    private static final Timing ANY = new Timing(Optional.empty(), Optional.empty());

    /**
     * Validates all components.
     *
     * @throws InvalidTaskException if a value is invalid; the message gives the value and its
     *     bounds
     */
    public Timing {
      TaskChecks.checkTime("notBefore", notBefore);
      TaskChecks.checkTime("deadline", deadline);
      timeout.ifPresent(TaskChecks::checkTimeout);
    }

    /** Creates the timing of a task without a time-out and with the mesh's back-off. */
    public Timing(Optional<Instant> notBefore, Optional<Instant> deadline) {
      this(notBefore, deadline, Optional.empty(), Optional.empty());
    }
  }

  /**
   * The pauses before the retries of a task. Each is shortened at random by up to half.
   *
   * @param first the pause after the first failure, at least 1 ms; each further failure doubles it
   * @param longest the limit for all pauses, at most 30 days
   */
  @Wire.Described(like = "{\"first\":\"1s\",\"longest\":\"1m\"}")
  public record Backoff(Duration first, Duration longest) {
    public Backoff {
      TaskChecks.checkBackoff(first, longest);
    }
  }

  /**
   * A limit for all tasks with the same key, for example because they call the same service.
   *
   * @param key a name of your choice: 1 to 100 characters of {@code [A-Za-z0-9._-]}
   * @param max how many of these tasks may run at the same time, or start within {@code per}; at
   *     least 1
   * @param per the period of a rate limit, 100 ms to one day; if empty, {@code max} limits how many
   *     tasks run at the same time
   */
  @Wire.Described(as = "a limit", like = "{\"key\":\"github\",\"max\":10,\"per\":\"1s\"}")
  public record Limit(String key, int max, Optional<Duration> per) {
    /**
     * Validates all components.
     *
     * @throws InvalidTaskException if a value is invalid; the message gives the value and its
     *     bounds
     */
    public Limit {
      TaskChecks.checkLimit(key, max, per);
    }

    /** Returns a limit on how many tasks run at the same time. */
    public static Limit of(String key, int max) {
      return new Limit(key, max, Optional.empty());
    }

    /** Returns a limit on how many tasks start within a period. */
    public static Limit of(String key, int max, Duration per) {
      return new Limit(key, max, Optional.of(per));
    }
  }

  /**
   * Validates all components.
   *
   * @throws InvalidTaskException if a value is invalid; the message gives the value and its bounds
   */
  public Task {
    id = checkId(metadata.turns().idWithKey(checkId(id)));
    checkKind(kind);
    TaskChecks.checkRange("priority", priority, -MAX_PRIORITY, MAX_PRIORITY);
    TaskChecks.checkRange("retries", retries, 0, MAX_RETRIES);
    TaskChecks.checkDerivedIds(id, peer, relations);
    TaskChecks.checkTurns(metadata.turns(), peer, relations);
    TaskChecks.checkAgain(id, metadata, peer, relations);
    metadata = metadata.withTrace(relations.traceparent(), relations.tracestate());
  }

  /** Creates a task whose only metadata is its trace. */
  public Task(
      String id,
      String kind,
      Bytes payload,
      PeerChoice peer,
      int priority,
      Timing timing,
      Relations relations,
      int retries) {
    this(id, kind, payload, peer, priority, timing, relations, retries, TaskMetadata.NONE);
  }

  /**
   * Creates a task from the components that it had before they were grouped.
   *
   * @deprecated use {@link #of} and the methods that take a value
   */
  @Deprecated
  public Task(
      String id,
      String kind,
      Bytes payload,
      List<String> capabilities,
      Placement placement,
      int priority,
      Optional<Instant> deadline,
      int retries) {
    this(
        id,
        kind,
        payload,
        new PeerChoice(capabilities, placement, List.of(), Optional.empty()),
        priority,
        new Timing(Optional.empty(), deadline),
        Relations.NONE,
        retries);
  }

  /** Returns a task of a kind, with a random id, no payload and no retries. */
  public static Task of(String kind) {
    return new Task(
        UUID.randomUUID().toString(),
        kind,
        Bytes.EMPTY,
        PeerChoice.ANY,
        0,
        Timing.ANY,
        Relations.NONE,
        0);
  }

  /**
   * Returns a task whose payload is an object, written as JSON. Bytes become Base64 in quotes, with
   * a warning; {@link #payload(byte[])} sends them as they are.
   *
   * @throws IllegalArgumentException if {@link MeshJson} cannot write the object
   */
  public static Task of(String kind, Object payload) {
    EncodedBytes.warnOnce(payload, "Task.of(kind, payload)", "use Task.of(kind).payload(bytes)");
    return of(kind)
        .payload(
            WrittenValue.of(payload, Optional.empty(), Classes.LOST)
                .accept("the payload of kind '%s'".formatted(kind), false, ValueLog::log));
  }

  public Task id(String value) {
    return new Task(value, kind, payload, peer, priority, timing, relations, retries, metadata);
  }

  /**
   * Lets the task take its id from a task of its kind that has ended. That one stays readable as
   * {@code ID:earlier.N}. While the id is open, the option changes nothing. Each call that submits
   * this task starts at most one. Needs feature level 5.
   */
  public Task again() {
    return metadata(metadata.withStartAgain(Optional.of("")));
  }

  /**
   * Works like {@link #again()}, but all calls with this request id together start at most one
   * task.
   *
   * @param requestId 1 to 100 characters of {@code [A-Za-z0-9._-]}, such as a step's idempotency
   *     key
   */
  public Task again(String requestId) {
    return metadata(metadata.withStartAgain(Optional.of(TaskChecks.checkRequestId(requestId))));
  }

  public Task payload(byte[] bytes) {
    return payload(Bytes.wrap(bytes.clone()));
  }

  public Task payload(Bytes value) {
    return new Task(id, kind, value, peer, priority, timing, relations, retries, metadata);
  }

  /** Sets the payload to a text in UTF-8. */
  public Task payload(String text) {
    return payload(Bytes.utf8(text));
  }

  /** Sets the capabilities that the task needs, see {@link PeerChoice}. */
  public Task capabilities(Collection<String> names) {
    return peer(
        new PeerChoice(List.copyOf(names), peer.placement(), peer.avoided(), peer.agreement()));
  }

  /**
   * @deprecated use {@code peer().capabilities()}
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public List<String> capabilities() {
    return peer.capabilities();
  }

  /**
   * @deprecated use {@code peer().placement()}
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public Placement placement() {
    return peer.placement();
  }

  /** Sets how the mesh chooses the peer that runs the task. */
  public Task placement(Placement value) {
    return peer(new PeerChoice(peer.capabilities(), value, peer.avoided(), peer.agreement()));
  }

  /**
   * Runs the task at several different peers ({@code of} is their number), and accepts a result
   * once {@code matching} of these peers have returned it.
   */
  public Task agree(int of, int matching) {
    return peer(
        new PeerChoice(
            peer.capabilities(),
            peer.placement(),
            peer.avoided(),
            Optional.of(new Agreement(of, matching))));
  }

  private Task peer(PeerChoice value) {
    return new Task(id, kind, payload, value, priority, timing, relations, retries, metadata);
  }

  public Task priority(int value) {
    return new Task(id, kind, payload, peer, value, timing, relations, retries, metadata);
  }

  public Task notBefore(Instant time) {
    return timing(
        new Timing(Optional.of(time), timing.deadline(), timing.timeout(), timing.backoff()));
  }

  public Task deadline(Instant time) {
    return timing(
        new Timing(timing.notBefore(), Optional.of(time), timing.timeout(), timing.backoff()));
  }

  /** Fails an attempt that runs for longer than this. A wait in a workflow does not count. */
  public Task timeout(Duration limit) {
    return timing(
        new Timing(timing.notBefore(), timing.deadline(), Optional.of(limit), timing.backoff()));
  }

  /** Sets the pauses before the retries, see {@link Backoff}. */
  public Task backoff(Duration first, Duration longest) {
    return timing(
        new Timing(
            timing.notBefore(),
            timing.deadline(),
            timing.timeout(),
            Optional.of(new Backoff(first, longest))));
  }

  /**
   * @deprecated use {@code timing().deadline()}
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public Optional<Instant> deadline() {
    return timing.deadline();
  }

  private Task timing(Timing value) {
    return new Task(id, kind, payload, peer, priority, value, relations, retries, metadata);
  }

  /**
   * Makes the task wait until other tasks have completed. If one of them fails, expires or is
   * cancelled, this task fails without running.
   *
   * @param ids tasks that were submitted before this one
   */
  public Task after(String... ids) {
    return after(List.of(ids), false);
  }

  /**
   * @deprecated use {@link #after(String...)}
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public Task after(Collection<String> ids) {
    return after(List.copyOf(ids), false);
  }

  /** Makes the task wait until other tasks have ended, and then run even if they have failed. */
  public Task afterAny(String... ids) {
    return after(List.of(ids), true);
  }

  private Task after(List<String> ids, boolean anyEnd) {
    return relations(relations.withAfter(ids, anyEnd));
  }

  /** Lets at most {@code max} tasks with this key run at the same time. */
  public Task limit(String key, int max) {
    return limit(new Limit(key, max, Optional.empty()));
  }

  /** Lets at most {@code max} tasks with this key start within {@code per}. */
  public Task limit(String key, int max, Duration per) {
    return limit(new Limit(key, max, Optional.of(per)));
  }

  private Task limit(Limit value) {
    return relations(relations.withLimit(value));
  }

  /**
   * Sets up to {@value Turns#MAX_LIMITS} limits, such as a tenant's cap and an API's rate. The task
   * starts when it has a permit of each, and of its {@link #limit(String, int) limit}.
   */
  public Task limits(Limit... all) {
    return turns(metadata.turns().withLimits(List.of(all)));
  }

  /**
   * Gives the task a key. Tasks with the same key run one at a time and in order, whatever their
   * kinds, and share a state. The id becomes {@code KEY~ID}.
   *
   * @param name 1 to 100 characters of {@code [A-Za-z0-9._-]}
   */
  public Task key(String name) {
    return turns(metadata.turns().withKey(name));
  }

  /**
   * Lets the task replace the debounced task of its key and kind, unless that one has started. The
   * replaced task is cancelled. Call {@link #key} first, and {@link #notBefore} for a quiet time.
   */
  public Task debounce() {
    return turns(metadata.turns().with(Turns.Mode.DEBOUNCE));
  }

  /**
   * Lets the mesh cancel this task at once if a singleton of its key and kind is open. Call {@link
   * #key} first.
   */
  public Task singleton() {
    return turns(metadata.turns().with(Turns.Mode.SINGLETON));
  }

  /**
   * Removes the state of the task's key once the key has been idle for this long. Call {@link #key}
   * first.
   */
  public Task keyTtl(Duration idle) {
    return turns(metadata.turns().withKeyTtl(idle));
  }

  /**
   * Sets how long this child waits for its key while one of its ancestors holds a key. It then
   * fails without running. By default, it fails only in a deadlock. Call {@link #key} first.
   */
  public Task keyWait(Duration longest) {
    return turns(metadata.turns().withKeyWait(longest));
  }

  /** Names the task's tenant, with the weight 1. */
  public Task tenant(String name) {
    return tenant(name, 1);
  }

  /**
   * Names the task's tenant. Waiting tasks are served in rounds between tenants. Children inherit
   * the tenant.
   *
   * @param name 1 to 100 characters of {@code [A-Za-z0-9._-]}
   * @param weight how many of the tenant's tasks a round takes, 1 to {@value Turns#MAX_WEIGHT}
   */
  public Task tenant(String name, int weight) {
    return turns(metadata.turns().withTenant(name, weight));
  }

  /**
   * Sets one of up to 16 tags, by which {@link TaskSearch#tag} finds the task. Children inherit
   * them.
   *
   * @param name 1 to 100 characters of {@code [A-Za-z0-9._-]}
   * @param value 1 to 200 characters
   */
  public Task tag(String name, String value) {
    return metadata(metadata.withTags(TaskChecks.plus(metadata.tags(), name, value)));
  }

  /**
   * Sets one of up to 16 headers, which travel to the task's handler and on to its children. They
   * have up to 8,192 bytes together. A repeated submission may have other headers, and the first
   * ones stay. See {@link Interceptor}.
   *
   * @param name 1 to 100 characters of {@code [A-Za-z0-9._-]}
   */
  public Task header(String name, String value) {
    return metadata(metadata.withHeaders(TaskChecks.plus(metadata.headers(), name, value)));
  }

  /** Sets a {@linkplain #header header}, unless the task has one of that name. */
  public Task headerIfAbsent(String name, String value) {
    return metadata.headers().containsKey(name) ? this : header(name, value);
  }

  private Task turns(Turns value) {
    return metadata(metadata.with(value));
  }

  /**
   * Puts the task into a group. An application can wait until all tasks of a group have ended.
   *
   * @param name a name of your choice: 1 to 100 characters of {@code [A-Za-z0-9._-]}
   */
  public Task group(String name) {
    return relations(relations.withGroup(name));
  }

  /**
   * Makes the mesh post the task's id and status to a URL when the task has ended. The call is
   * repeated until the URL answers with a status of 200 to 299. {@code mesh.tasks.notify} has the
   * hosts that peers may call.
   */
  public Task notifyUrl(URI url) {
    return relations(relations.withNotifyUrl(url));
  }

  /**
   * Sets the parent of the task's tracing spans, in the W3C Trace Context format. The default is
   * OpenTelemetry's current span at the submission.
   */
  public Task traceparent(String value) {
    return relations(relations.withTrace(Optional.of(value), Optional.empty()));
  }

  /** Sets the parent of the task's spans with its W3C {@code tracestate}, which may be empty. */
  public Task traceparent(String value, String tracestate) {
    return metadata(metadata.withTrace(Optional.of(value), Optional.of(tracestate)));
  }

  /** Replaces the metadata, with its trace. */
  public Task metadata(TaskMetadata value) {
    Relations traced = relations.withTrace(value.traceparent(), value.tracestate());
    String own = metadata.turns().idWithoutKey(id);
    return new Task(own, kind, payload, peer, priority, timing, traced, retries, value);
  }

  public static boolean isTraceparent(String text) {
    return text.matches("00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}");
  }

  private Task relations(Relations value) {
    return new Task(id, kind, payload, peer, priority, timing, value, retries, metadata);
  }

  public Task retries(int count) {
    return new Task(id, kind, payload, peer, priority, timing, relations, count, metadata);
  }

  /**
   * Returns this task.
   *
   * @deprecated leave the call out. A task is not a builder: each method returns a changed copy, so
   *     use its result
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public Task build() {
    return this;
  }

  /** Returns {@code id} if it is valid for a task, or throws {@link InvalidTaskException}. */
  public static String checkId(String id) {
    return TaskChecks.checkId(id);
  }

  /** Returns {@code kind} if it is a valid name, or throws {@link InvalidTaskException}. */
  public static String checkKind(String kind) {
    return TaskChecks.checkName("kind", kind);
  }

  /** Returns {@code name} if it is valid for a key, or throws {@link InvalidTaskException}. */
  public static String checkKey(String name) {
    return TaskChecks.checkName("key", name);
  }

  /** Returns {@code name} if it is valid for a group, or throws {@link InvalidTaskException}. */
  public static String checkGroup(String name) {
    return TaskChecks.checkName("group", name);
  }

  /**
   * Returns {@code name} if it is valid for a step, a signal or a version of a handler, or throws
   * {@link InvalidTaskException}.
   */
  public static String checkStep(String name) {
    return TaskChecks.checkName("step or signal", name);
  }

  /**
   * Returns {@code id} if it is valid for a queued signal, or throws {@link InvalidTaskException}.
   */
  public static String checkSignalId(String id) {
    return TaskChecks.checkName("the signal id", id);
  }

  /** Returns {@code name} if it is valid for a schedule, or throws {@link InvalidTaskException}. */
  public static String checkSchedule(String name) {
    return TaskChecks.checkName("schedule", name);
  }
}
