package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Fetch;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.ViewChange;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Collects what the next primary needs: VIEW-CHANGEs, and the batches that their certificates name.
 * A VIEW-CHANGE counts only when this replica has all of its batches. So a faulty replica cannot
 * block the view with a batch that nobody has.
 */
final class NewViewCollector {
  private final PbftState state;

  /** The latest VIEW-CHANGE of each replica. */
  private final Map<PeerId, ViewChange> viewChanges = new TreeMap<>();

  private final Map<Bytes, RequestBatch> fetched = new HashMap<>();
  private final Set<Bytes> wanted = new HashSet<>();

  /** The replicas that were asked for their batches since the last tick. */
  private final Set<PeerId> asked = new HashSet<>();

  NewViewCollector(PbftState state) {
    this.state = state;
  }

  void add(ViewChange change) {
    viewChanges.merge(
        change.signer(), change, (known, next) -> next.view() > known.view() ? next : known);
  }

  /**
   * Returns 2f + 1 complete VIEW-CHANGEs for the current view, or empty if there are fewer. Asks
   * for missing batches.
   */
  Optional<List<ViewChange>> quorum() {
    List<ViewChange> complete = new ArrayList<>();
    for (ViewChange change : viewChanges.values()) {
      if (change.view() == state.view
          && fetchBatches(change)
          && complete.size() < state.group.quorum()) {
        complete.add(change);
      }
    }
    return Optional.of(complete).filter(it -> it.size() == state.group.quorum());
  }

  /** Returns true if nothing is left to fetch. */
  private boolean fetchBatches(ViewChange change) {
    List<Vote> missing =
        change.prepared().stream()
            .map(Certificate::vote)
            .filter(it ->
                it.sequence() > state.lowWatermark() && batch(it.sequence(), it.digest()).isEmpty())
            .toList();
    if (asked.add(change.signer())) {
      for (Vote vote : missing) {
        wanted.add(vote.digest());
        state.outbox.send(change.signer(), new Fetch(vote.sequence(), vote.digest()));
      }
    }
    return missing.isEmpty();
  }

  void onChunk(Chunk chunk) {
    if (wanted.remove(chunk.digest())) {
      fetched.put(chunk.digest(), RequestBatch.fromBytes(chunk.content()));
    }
  }

  Optional<RequestBatch> batch(long sequence, Bytes digest) {
    return state.batch(sequence, digest).or(() -> Optional.ofNullable(fetched.get(digest)));
  }

  void onTick() {
    asked.clear();
  }

  void dropBatches() {
    fetched.clear();
    wanted.clear();
  }
}
