package dev.mesh.protocols.discovery;

import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.PeerId;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/**
 * A mesh that exists: all its founders have promised to found it together (see {@link Bootstrap}).
 *
 * <p>If a majority of the peers is lost for good, an operator can make the remaining peers forget
 * the lost ones. The mesh then continues as a new generation with another id, and forgotten peers
 * are refused if they return. The set of forgotten peers identifies a generation. So an operator
 * can give the same command at two peers, or twice, and the result is the same generation.
 *
 * @param id computed by {@link MeshId#of} from the founders and the forgotten peers
 * @param forgotten the peers that this or an earlier generation has forgotten; sorted, without
 *     duplicates
 */
public record FoundedMesh(MeshId id, FoundingSet founders, List<PeerId> forgotten) {
  public FoundedMesh {
    forgotten = List.copyOf(new TreeSet<>(forgotten));
    MeshId expected = MeshId.of(founders.members(), forgotten);
    if (!id.equals(expected)) {
      throw new IllegalArgumentException(
          "mesh id %s does not match founders %s without %s: expected %s"
              .formatted(id, founders, forgotten, expected));
    }
  }

  /** Returns the first generation of the mesh founded by {@code founders}. */
  public static FoundedMesh by(FoundingSet founders) {
    return new FoundedMesh(MeshId.of(founders.members()), founders, List.of());
  }

  /** Returns the generation that has also forgotten {@code peers}. */
  public FoundedMesh without(Collection<PeerId> peers) {
    TreeSet<PeerId> all = new TreeSet<>(forgotten);
    all.addAll(peers);
    return new FoundedMesh(MeshId.of(founders.members(), all), founders, List.copyOf(all));
  }

  /** Returns the id of the first generation. The logs keep this id in all later generations. */
  public MeshId origin() {
    return by(founders).id();
  }
}
