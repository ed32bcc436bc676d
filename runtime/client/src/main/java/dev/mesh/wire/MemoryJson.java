package dev.mesh.wire;

import dev.mesh.protocols.Bytes;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/** The answers of the shared memory's routes, apart from the records of {@code RemoteMemory}. */
public final class MemoryJson {
  private MemoryJson() {}

  /** The answer to a write. */
  public record Written(long version) {}

  /** The answer to a transaction: the version of each new value, by its key. */
  public record Committed(Map<String, Long> versions) {}

  /** The data of a watch's event. A marker has no key, and only a put has a value. */
  @Wire.Sparse
  public record Change(
      String key,
      long version,
      Optional<Instant> expires,
      Optional<String> session,
      Optional<Bytes> value,
      Optional<Long> revision) {}
}
