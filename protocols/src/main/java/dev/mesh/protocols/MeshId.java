package dev.mesh.protocols;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The identity of a mesh. It is computed when the mesh is founded, stored in each peer's data
 * folder, and carried by records and messages, so that peers refuse data of another mesh.
 *
 * @param value 32 lower-case hexadecimal digits
 */
public record MeshId(String value) {
  private static final Pattern FORM = Pattern.compile("[0-9a-f]{32}");

  /** The placeholder that a peer uses until it belongs to a mesh. */
  public static final MeshId NONE = new MeshId("0".repeat(32));

  public MeshId {
    if (!FORM.matcher(value).matches()) {
      throw new IllegalArgumentException(
          "mesh id '" + value + "' is not 32 lower-case hexadecimal digits");
    }
  }

  /** Returns the id of the mesh that {@code founders} start. */
  public static MeshId of(Collection<PeerId> founders) {
    return of(founders, List.of());
  }

  /**
   * Returns the id of a mesh that continues without the {@code forgotten} peers. Every peer
   * computes the same id, and no two meshes get the same id, because peer ids contain random
   * digits.
   */
  public static MeshId of(Collection<PeerId> founders, Collection<PeerId> forgotten) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      add(founders, 0, digest);
      add(forgotten, 1, digest);
      return new MeshId(HexFormat.of().formatHex(digest.digest(), 0, 16));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private static void add(Collection<PeerId> peers, int end, MessageDigest digest) {
    for (PeerId peer : new TreeSet<>(peers)) {
      digest.update(peer.value().getBytes(StandardCharsets.UTF_8));
      digest.update((byte) end);
    }
  }

  @Override
  public String toString() {
    return value;
  }
}
