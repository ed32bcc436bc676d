package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.FeatureLevels;
import java.util.List;
import java.util.Set;

/** Writes the answer of {@code /v1/upgrade}: the feature level, and the build of each peer. */
public final class UpgradeJson {
  private UpgradeJson() {}

  public static ObjectNode write(Directory directory) {
    FeatureLevels levels = directory.levels();
    Set<PeerId> registered = directory.peers().keySet();
    ObjectNode json =
        JsonResponses.object()
            .put("level", levels.current())
            .put("held", levels.held())
            .put("message", message(levels, registered));
    ArrayNode peers = json.putArray("peers");
    for (PeerId peer : registered) {
      ObjectNode entry = peers.addObject().put("id", peer.value());
      Build build = levels.builds().get(peer);
      if (build != null) {
        entry.put("build", build.version());
        entry.put("minLevel", build.minLevel()).put("maxLevel", build.maxLevel());
      }
    }
    return json;
  }

  /** Says what the level waits for. */
  private static String message(FeatureLevels levels, Set<PeerId> registered) {
    int common = levels.commonLevel(registered);
    List<PeerId> behind = levels.behind(registered);
    if (levels.held()) {
      return "the level is held, so peers can go back to any build that supports it; "
          + (common > levels.current()
              ? "'mesh upgrade --release' raises it to %d for good".formatted(common)
              : "'mesh upgrade --release' ends the hold");
    } else if (levels.isRising()) {
      List<PeerId> missing =
          registered.stream().filter(it -> !levels.raise().confirmed().contains(it)).toList();
      return "the level rises to %d when %s have confirmed it; start those that are down"
          .formatted(levels.raise().target(), missing);
    } else if (!behind.isEmpty()) {
      return ("the level rises for good when %s run the newer build, too; 'mesh upgrade --hold'"
              + " keeps the way back open")
          .formatted(behind);
    }
    return "no peer has reported a build with a higher level";
  }
}
