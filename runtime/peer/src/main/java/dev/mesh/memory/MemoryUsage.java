package dev.mesh.memory;

/**
 * How full a group of the shared memory is, with all its namespaces. The limits are those that
 * {@code mesh.memory} sets at this peer.
 *
 * @param bytes the total size of namespace names, keys and values
 */
@SuppressWarnings("deprecation") // keeps the earlier name working
public record MemoryUsage(int group, long keys, long maxKeys, long bytes, long maxBytes)
    implements Usage {
  /**
   * Returns how full the group is, from 0 to 1: the greater of {@code keys / maxKeys} and {@code
   * bytes / maxBytes}.
   */
  public double share() {
    return Math.max((double) keys / maxKeys, (double) bytes / maxBytes);
  }
}
