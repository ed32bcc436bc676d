package dev.mesh.events;

import dev.mesh.protocols.PeerId;
import java.time.Instant;
import java.util.List;

/**
 * An event of pBFT, which {@link MeshEvents#subscribeToAll} delivers. It is no {@link MeshEvent},
 * because programs may switch over all kinds of those.
 */
public record PbftEvent(long id, Instant time, PeerId at, What what) implements PeerEvent {

  /** The kind of event, with its details. Later releases may add kinds. */
  public interface What {
    /** Describes the event in words, without its time. */
    String text();
  }

  /**
   * This peer's replica of a group has begun a new view.
   *
   * @param primary a name from the trust list
   */
  public record ViewChanged(String pbftGroup, long epoch, long view, PeerId primary)
      implements What {
    @Override
    public String text() {
      return "%s is the primary of the pBFT group '%s' in view %s of epoch %s"
          .formatted(primary, pbftGroup, view, epoch);
    }
  }

  /**
   * A new trust list is in force.
   *
   * @param before the replicas of the previous list; the same names if only keys or clients differ
   */
  public record ReplicasChanged(long epoch, List<PeerId> replicas, List<PeerId> before)
      implements What {
    public ReplicasChanged {
      replicas = List.copyOf(replicas);
      before = List.copyOf(before);
    }

    @Override
    public String text() {
      return "pBFT has a new trust list in epoch %s, with the replicas %s %s"
          .formatted(
              epoch, replicas, replicas.equals(before) ? "as before" : "in place of " + before);
    }
  }
}
