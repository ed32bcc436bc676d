package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.Tags;
import java.util.List;
import java.util.Optional;

/**
 * The conditions for running a task. Times are wall clock milliseconds.
 *
 * @param requirement the binary form of a {@link Requirement}
 * @param priority -100 to 100; among waiting tasks, a higher priority goes first
 * @param attempts how often the task is tried, and for how long
 * @param notBefore the earliest start; 0 if there is none
 * @param deadline the time at which the task expires; {@link Long#MAX_VALUE} if it does not
 * @param after the tasks that must end first
 * @param limit the limit that the task shares with other tasks
 * @param group the name of the task's group
 * @param metadata the fields that the ledger only passes on, in the submitter's encoding; mostly
 *     empty. Release 0.3 cannot read a spec that has any
 */
public record TaskSpec(
    Bytes requirement,
    int priority,
    Attempts attempts,
    long notBefore,
    long deadline,
    Predecessors after,
    Optional<Limit> limit,
    Optional<String> group,
    Bytes metadata,
    Queueing queueing,
    Tags tags,
    Headers headers) {
  private static final int FIXED_BYTES = 3 * Byte.BYTES + 2 * Long.BYTES + Integer.BYTES;

  // Flags for the parts that most tasks do not have. They are the first byte of the binary form.
  private static final int PREDECESSORS = 1;
  private static final int LIMIT = 2;
  private static final int GROUP = 4;

  private static final int TRACE = 8;
  private static final int TRACE_STATE = 16;
  private static final int TIMES = 32;
  private static final int METADATA = 64;
  private static final int QUEUEING_OR_TAGS = 128;

  /** A further flag. It is in the byte of the retries, which need only the lower seven bits. */
  private static final int HEADERS = 128;

  /** Creates the spec of a task without tags and headers. */
  public TaskSpec(
      Bytes requirement,
      int priority,
      Attempts attempts,
      long notBefore,
      long deadline,
      Predecessors after,
      Optional<Limit> limit,
      Optional<String> group,
      Bytes metadata,
      Queueing queueing) {
    this(
        requirement,
        priority,
        attempts,
        notBefore,
        deadline,
        after,
        limit,
        group,
        metadata,
        queueing,
        Tags.NONE,
        Headers.NONE);
  }

  /** Creates the spec of a task without a time-out and with the mesh's back-off. */
  public TaskSpec(
      Bytes requirement,
      int priority,
      int retries,
      long notBefore,
      long deadline,
      Predecessors after,
      Optional<Limit> limit,
      Optional<String> group) {
    this(
        requirement,
        priority,
        Attempts.of(retries),
        notBefore,
        deadline,
        after,
        limit,
        group,
        Bytes.EMPTY,
        Queueing.NONE);
  }

  public int retries() {
    return attempts.retries();
  }

  /** Returns the spec of a task that waits for any end of one other task. */
  public TaskSpec afterAny(String task) {
    return with(new Predecessors(List.of(task), true));
  }

  /** Returns the spec with other predecessors. */
  public TaskSpec with(Predecessors others) {
    return new TaskSpec(
        requirement,
        priority,
        attempts,
        notBefore,
        deadline,
        others,
        limit,
        group,
        metadata,
        queueing,
        tags,
        headers);
  }

  public TaskSpec with(Queueing other) {
    return new TaskSpec(
        requirement,
        priority,
        attempts,
        notBefore,
        deadline,
        after,
        limit,
        group,
        metadata,
        other,
        tags,
        headers);
  }

  public TaskSpec with(Tags other) {
    return new TaskSpec(
        requirement,
        priority,
        attempts,
        notBefore,
        deadline,
        after,
        limit,
        group,
        metadata,
        queueing,
        other,
        headers);
  }

  public TaskSpec with(Headers other) {
    return new TaskSpec(
        requirement,
        priority,
        attempts,
        notBefore,
        deadline,
        after,
        limit,
        group,
        metadata,
        queueing,
        tags,
        other);
  }

  public TaskSpec withoutDeadline() {
    return new TaskSpec(
        requirement,
        priority,
        attempts,
        notBefore,
        Long.MAX_VALUE,
        after,
        limit,
        group,
        metadata,
        queueing,
        tags,
        headers);
  }

  public TaskSpec withoutGroup() {
    return new TaskSpec(
        requirement,
        priority,
        attempts,
        notBefore,
        deadline,
        after,
        limit,
        Optional.empty(),
        metadata,
        queueing,
        tags,
        headers);
  }

  public Optional<Serial> serial() {
    return queueing.serial();
  }

  public Optional<Tenant> tenant() {
    return queueing.tenant();
  }

  /** Returns the spec of the task that cleans up after this one. It is due at once. */
  public TaskSpec forCleanup() {
    return new TaskSpec(
        requirement,
        priority,
        attempts,
        0,
        Long.MAX_VALUE,
        Predecessors.NONE,
        limit,
        Optional.empty(),
        metadata,
        queueing.forCleanup(),
        tags,
        headers);
  }

  /**
   * Returns the binary form. The task's trace is appended to the spec and marked in the spec's
   * flags, so a task without a trace needs no extra byte.
   */
  Bytes toBytes(Optional<Trace> trace) {
    Optional<String> tracestate = trace.flatMap(Trace::tracestate);
    BinaryWriter out = new BinaryWriter(FIXED_BYTES + requirement.length());
    out.u8(
        (after.isEmpty() ? 0 : PREDECESSORS)
            | (limit.isPresent() ? LIMIT : 0)
            | (group.isPresent() ? GROUP : 0)
            | (attempts.hasTimes() ? TIMES : 0)
            | (metadata.isEmpty() ? 0 : METADATA)
            | (queueing.isEmpty() && tags.isEmpty() ? 0 : QUEUEING_OR_TAGS)
            | (trace.isPresent() ? TRACE : 0)
            | (tracestate.isPresent() ? TRACE_STATE : 0));
    out.u8(priority).u8(retries() | (headers.isEmpty() ? 0 : HEADERS));
    out.i64(notBefore).i64(deadline).bytes(requirement);
    if (!after.isEmpty()) {
      after.writeTo(out);
    }
    limit.ifPresent(it -> it.writeTo(out));
    group.ifPresent(out::text);
    if (attempts.hasTimes()) {
      out.append(attempts.timesToBytes());
    }
    if (!metadata.isEmpty()) {
      out.bytes(metadata);
    }
    if (!queueing.isEmpty() || !tags.isEmpty()) {
      out.bytes(queueing.toBytes()).append(tags.toBytes());
    }
    if (!headers.isEmpty()) {
      headers.writeTo(out);
    }
    trace.ifPresent(it -> out.text(it.traceparent()).i64(it.submittedAtMillis()));
    tracestate.ifPresent(out::text);
    return out.done();
  }

  /** Returns whether the task with this binary spec has predecessors, without reading the rest. */
  static boolean hasPredecessors(Bytes spec) {
    return (spec.at(0) & PREDECESSORS) != 0;
  }

  /** Returns whether the task with this binary spec has a group, without reading the rest. */
  static boolean hasGroup(Bytes spec) {
    return (spec.at(0) & GROUP) != 0;
  }

  static boolean hasQueueingOrTags(Bytes spec) {
    return (spec.at(0) & QUEUEING_OR_TAGS) != 0;
  }

  static boolean hasMetadata(Bytes spec) {
    return (spec.at(0) & METADATA) != 0;
  }

  static boolean hasHeaders(Bytes spec) {
    return (spec.at(2) & HEADERS) != 0;
  }

  static Optional<Trace> readTrace(Bytes spec) {
    if ((spec.at(0) & TRACE) == 0) {
      return Optional.empty();
    }
    BinaryReader in = new BinaryReader(spec);
    readFrom(in);
    return Optional.of(readTrace(in, spec.at(0)));
  }

  private static Trace readTrace(BinaryReader in, int flags) {
    String traceparent = in.text();
    long submittedAtMillis = in.i64();
    Optional<String> tracestate =
        (flags & TRACE_STATE) == 0 ? Optional.empty() : Optional.of(in.text());
    return new Trace(traceparent, tracestate, submittedAtMillis);
  }

  /**
   * Checks that this build can read all of a binary spec.
   *
   * @throws BinaryReader.MalformedException if the spec has an unknown flag, constant or field
   */
  public static void checkReadable(Bytes spec) {
    BinaryReader in = new BinaryReader(spec);
    Requirement.fromBytes(readFrom(in).requirement());
    if ((spec.at(0) & TRACE) != 0) {
      readTrace(in, spec.at(0));
    }
    in.end();
  }

  static TaskSpec readFrom(BinaryReader in) {
    int flags = in.u8();
    int priority = (byte) in.u8();
    int retriesAndFlag = in.u8();
    int retries = retriesAndFlag & ~HEADERS;
    long notBefore = in.i64();
    long deadline = in.i64();
    Bytes requirement = in.bytes();
    Predecessors after =
        (flags & PREDECESSORS) == 0 ? Predecessors.NONE : Predecessors.readFrom(in);
    Optional<Limit> limit =
        (flags & LIMIT) == 0 ? Optional.empty() : Optional.of(Limit.readFrom(in));
    Optional<String> group = (flags & GROUP) == 0 ? Optional.empty() : Optional.of(in.text());
    Attempts attempts =
        (flags & TIMES) == 0 ? Attempts.of(retries) : Attempts.readTimes(retries, in);
    Bytes metadata = (flags & METADATA) == 0 ? Bytes.EMPTY : in.bytes();
    Queueing queueing =
        (flags & QUEUEING_OR_TAGS) == 0 ? Queueing.NONE : Queueing.fromBytes(in.bytes());
    Tags tags = (flags & QUEUEING_OR_TAGS) == 0 ? Tags.NONE : Tags.readFrom(in);
    Headers headers = (retriesAndFlag & HEADERS) == 0 ? Headers.NONE : Headers.readFrom(in);
    return new TaskSpec(
        requirement,
        priority,
        attempts,
        notBefore,
        deadline,
        after,
        limit,
        group,
        metadata,
        queueing,
        tags,
        headers);
  }
}
