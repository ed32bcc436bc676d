package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.Bytes;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Computes SHA-256 digests. */
public final class Digests {
  public static final int BYTES = 32;

  private Digests() {}

  public static Bytes of(Bytes content) {
    try {
      MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
      sha256.update(content.buffer());
      return Bytes.wrap(sha256.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  public static String hex(Bytes digest) {
    return HexFormat.of().formatHex(digest.toArray());
  }
}
