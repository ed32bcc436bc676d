package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The part of a {@link TaskSpec} that says with whom a task takes turns. It needs level 2.
 *
 * @param firstLimits the limits whose permits the task takes, in this order, before that of {@link
 *     TaskSpec#limit}
 * @param called present if the task never runs, and is only the proxy of a child
 */
public record Queueing(
    Optional<Serial> serial,
    Optional<Tenant> tenant,
    List<Limit> firstLimits,
    Optional<TaskSpec> called,
    Optional<OwnId> ownId) {

  public static final Queueing NONE =
      new Queueing(Optional.empty(), Optional.empty(), List.of(), Optional.empty());

  /**
   * The order in which a task takes its permits. A task holds the earlier ones while it waits for
   * the later ones, so the narrowest come first, and rates last.
   */
  public static final Comparator<Limit> LIMIT_ORDER =
      Comparator.comparing(Limit::isRate).thenComparingInt(Limit::max).thenComparing(Limit::key);

  public Queueing(
      Optional<Serial> serial,
      Optional<Tenant> tenant,
      List<Limit> firstLimits,
      Optional<TaskSpec> called) {
    this(serial, tenant, firstLimits, called, Optional.empty());
  }

  public static Queueing ofProxyFor(TaskSpec child) {
    return new Queueing(Optional.empty(), Optional.empty(), List.of(), Optional.of(child));
  }

  public boolean isEmpty() {
    return serial.isEmpty()
        && tenant.isEmpty()
        && firstLimits.isEmpty()
        && called.isEmpty()
        && ownId.isEmpty();
  }

  public Queueing with(Serial other) {
    return new Queueing(Optional.of(other), tenant, firstLimits, called, ownId);
  }

  public Queueing with(Tenant other) {
    return new Queueing(serial, Optional.of(other), firstLimits, called, ownId);
  }

  public Queueing with(OwnId other) {
    return new Queueing(serial, tenant, firstLimits, called, Optional.of(other));
  }

  /** Returns the origin of a child with an id of its own. A copy of that child has none. */
  public Optional<OwnId.Origin> originOf(String task) {
    return ownId.filter(it -> it.id().equals(task)).flatMap(OwnId::origin);
  }

  /** Returns the id of the proxy that stands in for a child. */
  public Optional<String> proxyOf(String task) {
    return serial
        .flatMap(Serial::caller)
        .map(Serial.Caller::task)
        .or(() -> originOf(task).map(OwnId.Origin::proxy));
  }

  /** A clean-up replaces no task, and has no caller. */
  Queueing forCleanup() {
    return serial.map(it -> with(Serial.of(it.key(), Serial.Mode.QUEUE))).orElse(this);
  }

  Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(64);
    out.optional(serial, Serial::writeTo).optional(tenant, Tenant::writeTo);
    out.list(firstLimits, Limit::writeTo);
    out.optional(called, (it, to) -> to.bytes(it.toBytes(Optional.empty())));
    ownId.ifPresent(it -> it.writeTo(out));
    return out.done();
  }

  static Queueing fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    Queueing read =
        new Queueing(
            in.optional(Serial::readFrom),
            in.optional(Tenant::readFrom),
            in.list(Limit::readFrom),
            in.optional(it -> TaskSpec.readFrom(new BinaryReader(it.bytes()))),
            in.hasMore() ? Optional.of(OwnId.readFrom(in)) : Optional.empty());
    in.end();
    return read;
  }
}
