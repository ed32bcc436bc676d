package dev.mesh.memory;

import dev.mesh.persistence.machine.memory.Lifetime;
import dev.mesh.persistence.machine.memory.MemoryEntry;
import dev.mesh.protocols.Bytes;
import java.time.Instant;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * The value under a key.
 *
 * @param version 1 or more; grows with every write of the key
 * @param expires when the value will be removed; empty if it has no time to live
 * @param session the session that the value is bound to, if any; the value is removed when that
 *     session ends
 */
@SuppressWarnings("deprecation") // keeps the earlier name working
public record KeyValue(
    Bytes value, long version, Optional<Instant> expires, Optional<String> session)
    implements Entry {
  @API(status = API.Status.INTERNAL)
  public static KeyValue of(MemoryEntry stored) {
    Lifetime lifetime = stored.lifetime();
    return new KeyValue(
        stored.value(),
        stored.version(),
        lifetime.expires()
            ? Optional.of(Instant.ofEpochMilli(lifetime.expiresAtMillis()))
            : Optional.empty(),
        lifetime.session());
  }
}
