package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.time.Duration;
import java.util.Optional;

/**
 * How often a task is tried, and for how long.
 *
 * @param retries the number of retries after failures of the handler, 0 to 100
 * @param timeoutMillis how long one run of the handler may take; 0 for no limit
 * @param backoff the pauses before the retries; empty for those of the mesh's settings
 */
public record Attempts(int retries, long timeoutMillis, Optional<Backoff> backoff) {
  public static Attempts of(int retries) {
    return new Attempts(retries, 0, Optional.empty());
  }

  /** Returns whether there is more to store than the retries. */
  boolean hasTimes() {
    return timeoutMillis != 0 || backoff.isPresent();
  }

  Bytes timesToBytes() {
    return new BinaryWriter(32)
        .i64(timeoutMillis)
        .optional(backoff, (it, out) -> out.i64(it.first().toMillis()).i64(it.longest().toMillis()))
        .done();
  }

  static Attempts readTimes(int retries, BinaryReader in) {
    return new Attempts(
        retries,
        in.i64(),
        in.optional(it -> new Backoff(Duration.ofMillis(it.i64()), Duration.ofMillis(it.i64()))));
  }
}
