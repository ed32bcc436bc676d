package dev.mesh.protocols.pbft;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Fetch;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Fetches the state of the stable checkpoint. A different replica is asked at each tick, so a
 * silent, slow or lying replica causes little delay. If a later checkpoint becomes stable
 * meanwhile, the unchanged chunks are not fetched again.
 */
public final class StateTransfer {
  /** The most chunks that a replica sends to another one in a tick. */
  public static final int CHUNKS_PER_TICK = 64;

  private static final int PARALLEL_CHUNKS = 4;

  private final List<PeerId> sources;
  private final BiConsumer<PeerId, Fetch> send;
  private final Map<Bytes, Bytes> received = new HashMap<>();
  private final Set<Bytes> missing = new LinkedHashSet<>();
  private final Set<Bytes> asked = new HashSet<>();
  private int source;
  private Certificate stable = Certificate.START;

  public StateTransfer(List<PeerId> sources, BiConsumer<PeerId, Fetch> send) {
    this.sources = sources;
    this.send = send;
  }

  /** Asks for the manifest (the list of chunk digests) of the stable checkpoint. */
  public void start(Certificate checkpoint) {
    stable = checkpoint;
    missing.clear();
    asked.clear();
    missing.add(stable.vote().digest());
    ask(sources.get(source));
  }

  public void stop() {
    missing.clear();
    received.clear();
  }

  public void onTick() {
    source = (source + 1) % sources.size();
    asked.clear();
    ask(sources.get(source));
  }

  private void ask(PeerId replica) {
    for (Bytes digest : missing) {
      if (asked.size() < PARALLEL_CHUNKS && asked.add(digest)) {
        send.accept(replica, new Fetch(stable.sequence(), digest));
      }
    }
  }

  /**
   * Accepts a chunk if its digest belongs to the stable checkpoint. Returns the state once it is
   * complete.
   */
  public Optional<Bytes> onChunk(PeerId from, Chunk chunk) {
    if (!missing.remove(chunk.digest())) {
      return Optional.empty();
    }
    Bytes root = stable.vote().digest();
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
