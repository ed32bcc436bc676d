package dev.mesh.persistence.machine.memory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.Optional;

/**
 * Says when an entry is removed without a client's request.
 *
 * @param expiresAtMillis the expiry time in milliseconds since the epoch, or {@link
 *     MemoryCommand#NEVER}
 * @param session if present, the entry is removed when this session ends
 */
public record Lifetime(long expiresAtMillis, Optional<String> session) {
  public static final Lifetime FOR_EVER = until(MemoryCommand.NEVER);

  public static Lifetime until(long expiresAtMillis) {
    return new Lifetime(expiresAtMillis, Optional.empty());
  }

  public boolean expires() {
    return expiresAtMillis != MemoryCommand.NEVER;
  }

  boolean hasExpired(long nowMillis) {
    return expires() && expiresAtMillis <= nowMillis;
  }

  int size() {
    return Long.BYTES + 1 + session.map(id -> Integer.BYTES + id.length()).orElse(0);
  }

  void writeTo(BinaryWriter out) {
    out.i64(expiresAtMillis).optionalText(session);
  }

  static Lifetime readFrom(BinaryReader in) {
    return new Lifetime(in.i64(), in.optionalText());
  }
}
