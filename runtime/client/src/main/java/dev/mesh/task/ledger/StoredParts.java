package dev.mesh.task.ledger;

import dev.mesh.task.Agreement;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The parts of a task as schedules and verified tasks store them in JSON. These records copy those
 * of the API, which may grow. They must not: older peers refuse unknown fields, and other bytes
 * would make a repeated task a different one. {@code StoredFormsTest} has the bytes.
 */
public final class StoredParts {

  private StoredParts() {}

  /** A {@link Task.PeerChoice}. */
  public record Peer(
      List<String> capabilities,
      Task.Placement placement,
      List<String> avoided,
      Optional<Votes> agreement) {

    public static Peer of(Task.PeerChoice peer) {
      Optional<Votes> votes = peer.agreement().map(it -> new Votes(it.of(), it.matching()));
      return new Peer(peer.capabilities(), peer.placement(), peer.avoided(), votes);
    }

    public Task.PeerChoice restore() {
      return new Task.PeerChoice(
          capabilities, placement, avoided, agreement.map(it -> new Agreement(it.of, it.matching)));
    }
  }

  record Votes(int of, int matching) {}

  record Limit(String key, int max, Optional<Duration> per) {

    static Optional<Limit> of(Relations relations) {
      return relations.limit().map(it -> new Limit(it.key(), it.max(), it.per()));
    }

    Task.Limit restore() {
      return new Task.Limit(key, max, per);
    }
  }

  /** The time-out and the back-off, which 0.2 does not have. */
  public record Times(Optional<Duration> timeout, Optional<Pauses> backoff) {

    /** Returns empty for a task that has neither. */
    public static Optional<Times> of(Task.Timing timing) {
      Optional<Pauses> pauses = timing.backoff().map(it -> new Pauses(it.first(), it.longest()));
      return Optional.of(new Times(timing.timeout(), pauses))
          .filter(it -> it.timeout.isPresent() || it.backoff.isPresent());
    }

    /** Returns the timing of a task that may start at once. */
    public static Task.Timing restore(Optional<Times> times, Optional<Instant> deadline) {
      return new Task.Timing(
          Optional.empty(),
          deadline,
          times.flatMap(Times::timeout),
          times.flatMap(Times::backoff).map(it -> new Task.Backoff(it.first, it.longest)));
    }
  }

  record Pauses(Duration first, Duration longest) {}

  /** The {@link Relations} of a task. */
  public record Links(
      List<String> after,
      boolean anyEnd,
      Optional<Limit> limit,
      Optional<String> group,
      Optional<URI> notifyUrl,
      Optional<String> traceparent,
      Optional<String> tracestate) {

    public static Links of(Relations it) {
      return new Links(
          it.after(),
          it.anyEnd(),
          Limit.of(it),
          it.group(),
          it.notifyUrl(),
          it.traceparent(),
          it.tracestate());
    }

    public Relations restore() {
      return new Relations(
          after, anyEnd, limit.map(Limit::restore), group, notifyUrl, traceparent, tracestate);
    }
  }
}
