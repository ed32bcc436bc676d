package dev.mesh.protocols.pbft;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Digests;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The state at a checkpoint, cut into chunks. The manifest lists the chunks' digests, and replicas
 * vote on the digest of the manifest. So each chunk can be checked by itself.
 *
 * @param parts the chunks and the manifest, by their digests
 */
record ChunkedState(Bytes content, Bytes digest, Map<Bytes, Bytes> parts) {
  static ChunkedState of(Bytes content, int chunkBytes) {
    Map<Bytes, Bytes> parts = new LinkedHashMap<>();
    BinaryWriter manifest = new BinaryWriter(Digests.BYTES);
    for (Bytes chunk : cut(content, chunkBytes)) {
      Bytes digest = Digests.of(chunk);
      parts.put(digest, chunk);
      manifest.append(digest);
    }
    Bytes digest = Digests.of(manifest.done());
    parts.put(digest, manifest.done());
    return new ChunkedState(content, digest, parts);
  }

  static List<Bytes> digestsIn(Bytes manifest) {
    return cut(manifest, Digests.BYTES);
  }

  private static List<Bytes> cut(Bytes bytes, int size) {
    List<Bytes> pieces = new ArrayList<>();
    for (int from = 0; from < bytes.length(); from += size) {
      pieces.add(bytes.slice(from, Math.min(size, bytes.length() - from)));
    }
    return pieces;
  }
}
