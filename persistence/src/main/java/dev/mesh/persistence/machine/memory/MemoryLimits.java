package dev.mesh.persistence.machine.memory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * Limits for the memory of one group. Each put carries the limits of the peer that sends it: peers
 * can be configured differently, but all replicas must make the same decision.
 *
 * @param maxKeys the maximum number of keys, over all namespaces of the group
 * @param maxBytes the maximum total size of all entries, counting namespace, key and value
 */
public record MemoryLimits(long maxKeys, long maxBytes) {
  /** The namespace of the bearer tokens. */
  public static final String TOKENS = "mesh.tokens";

  /** The namespace of the revoked keys of peers. */
  public static final String REVOKED_KEYS = "mesh.revoked-keys";

  private static final MemoryLimits NONE = new MemoryLimits(Long.MAX_VALUE, Long.MAX_VALUE);

  /**
   * Returns the limits for a write to a namespace. Only admins write tokens and revoke keys, and a
   * client that fills the memory must not stop them.
   */
  public MemoryLimits forNamespace(String namespace) {
    return namespace.equals(TOKENS) || namespace.equals(REVOKED_KEYS) ? NONE : this;
  }

  void writeTo(BinaryWriter out) {
    out.i64(maxKeys).i64(maxBytes);
  }

  static MemoryLimits readFrom(BinaryReader in) {
    return new MemoryLimits(in.i64(), in.i64());
  }
}
