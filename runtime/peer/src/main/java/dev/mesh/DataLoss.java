package dev.mesh;

import dev.mesh.protocols.GroupId;
import java.util.List;

/**
 * The data that a mesh may have lost with the peers that it {@linkplain Mesh#forget forgets}.
 *
 * @param incomplete the groups that may have lost their last writes
 * @param empty the groups that have lost all their data
 */
public record DataLoss(List<GroupId> incomplete, List<GroupId> empty) {
  public DataLoss {
    incomplete = List.copyOf(incomplete);
    empty = List.copyOf(empty);
  }
}
