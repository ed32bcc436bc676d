package dev.mesh.protocols.pbft;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Fetch;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Fetches the state of the stable checkpoint. A different replica is asked at each tick, so a
 * silent, slow or lying replica causes little delay. If a later checkpoint becomes stable
 * meanwhile, the unchanged chunks are not fetched again.
 */
final class StateTransfer {
  private static final int PARALLEL_CHUNKS = 4;

  private final PbftState state;
  private final Map<Bytes, Bytes> received = new HashMap<>();
  private final Set<Bytes> missing = new LinkedHashSet<>();
  private final Set<Bytes> asked = new HashSet<>();
  private int source;

  StateTransfer(PbftState state) {
    this.state = state;
  }

  /** Asks for the manifest (the list of chunk digests) of the stable checkpoint. */
  void start() {
    missing.clear();
    asked.clear();
    missing.add(state.stable.vote().digest());
    ask(state.others.get(source));
  }

  void stop() {
    missing.clear();
    received.clear();
  }

  void onTick() {
    source = (source + 1) % state.others.size();
    asked.clear();
    ask(state.others.get(source));
  }

  private void ask(PeerId replica) {
    for (Bytes digest : missing) {
      if (asked.size() < PARALLEL_CHUNKS && asked.add(digest)) {
        state.outbox.send(replica, new Fetch(state.lowWatermark(), digest));
      }
    }
  }

  /**
   * Accepts a chunk if its digest belongs to the stable checkpoint. Returns the state once it is
   * complete.
   */
  Optional<Bytes> onChunk(PeerId from, Chunk chunk) {
    if (!missing.remove(chunk.digest())) {
      return Optional.empty();
    }
    Bytes root = state.stable.vote().digest();
    if (chunk.digest().equals(root)) {
      missing.addAll(ChunkedState.digestsIn(chunk.content()));
      received.keySet().retainAll(missing);
      missing.removeAll(received.keySet());
    }
    received.put(chunk.digest(), chunk.content());
    asked.remove(chunk.digest());
    ask(from);
    if (!missing.isEmpty()) {
      return Optional.empty();
    }
    BinaryWriter whole = new BinaryWriter(received.values().stream().mapToInt(Bytes::length).sum());
    ChunkedState.digestsIn(received.get(root))
        .forEach(digest -> whole.append(received.get(digest)));
    return Optional.of(whole.done());
  }
}
