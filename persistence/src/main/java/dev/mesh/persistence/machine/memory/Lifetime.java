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
 * @param stampMillis when the time to live began; {@link #UNSTAMPED} if the entry does not expire,
 *     or was written in data format 4 or earlier
 */
public record Lifetime(long expiresAtMillis, Optional<String> session, long stampMillis) {
  public static final long UNSTAMPED = 0;
  public static final Lifetime FOR_EVER = until(MemoryCommand.NEVER);

  private static final int HAS_SESSION = 1;
  private static final int HAS_STAMP = 2;

  public Lifetime(long expiresAtMillis, Optional<String> session) {
    this(expiresAtMillis, session, UNSTAMPED);
  }

  public static Lifetime until(long expiresAtMillis) {
    return new Lifetime(expiresAtMillis, Optional.empty());
  }

  public boolean expires() {
    return expiresAtMillis != MemoryCommand.NEVER;
  }

  boolean hasExpired(long nowMillis) {
    return expires() && expiresAtMillis <= nowMillis;
  }

  boolean isStamped() {
    return stampMillis != UNSTAMPED;
  }

  int size() {
    return Long.BYTES
        + 1
        + (isStamped() ? Long.BYTES : 0)
        + session.map(id -> Integer.BYTES + id.length()).orElse(0);
  }

  void writeTo(BinaryWriter out) {
    out.i64(expiresAtMillis)
        .u8((session.isPresent() ? HAS_SESSION : 0) | (isStamped() ? HAS_STAMP : 0));
    session.ifPresent(out::text);
    if (isStamped()) {
      out.i64(stampMillis);
    }
  }

  static Lifetime readFrom(BinaryReader in) {
    long expiresAtMillis = in.i64();
    int flags = in.u8();
    if (flags > (HAS_SESSION | HAS_STAMP)) {
      throw new BinaryReader.MalformedException("a lifetime has the unknown flags " + flags);
    }
    return new Lifetime(
        expiresAtMillis,
        (flags & HAS_SESSION) == 0 ? Optional.empty() : Optional.of(in.text()),
        (flags & HAS_STAMP) == 0 ? UNSTAMPED : in.i64());
  }
}
