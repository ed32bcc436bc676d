package dev.mesh.memory;

import dev.mesh.protocols.Bytes;
import java.time.Instant;
import java.util.Optional;

/**
 * The earlier name of the value under a key.
 *
 * @deprecated use {@link KeyValue}
 */
@Deprecated
public interface Entry {
  Bytes value();

  long version();

  Optional<Instant> expires();
}
