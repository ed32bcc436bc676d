package dev.mesh.protocols;

import java.nio.charset.StandardCharsets;

/**
 * A hash function for texts. It gives the same result at every peer and in every release. It is not
 * cryptographic.
 */
public final class StableHash {
  private static final long OFFSET_BASIS = 0xcbf29ce484222325L;
  private static final long PRIME = 0x100000001b3L;

  private StableHash() {}

  /**
   * Returns the FNV-1a hash of the texts in UTF-8. A byte that UTF-8 never uses separates the
   * texts.
   */
  public static long of(String... texts) {
    long hash = OFFSET_BASIS;
    for (String text : texts) {
      for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
        hash = (hash ^ (b & 0xff)) * PRIME;
      }
      hash = (hash ^ 0xff) * PRIME;
    }
    return mix(hash);
  }

  /** Mixes the bits, since FNV-1a hardly changes the high bits for short texts. */
  private static long mix(long hash) {
    long mixed = (hash ^ (hash >>> 32)) * 0x9e3779b97f4a7c15L;
    mixed = (mixed ^ (mixed >>> 29)) * 0xbf58476d1ce4e5b9L;
    return mixed ^ (mixed >>> 32);
  }
}
