package dev.mesh.gossip;

import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.function.DoubleSupplier;

/**
 * Small values that spread to all peers, without the need for a majority.
 *
 * <pre>{@code
 * mesh.gossip().subscribe("feature/", (key, value) -> System.out.println(key + " has changed"));
 * mesh.gossip().publish("feature/dark-mode", "on".getBytes(UTF_8));
 * }</pre>
 *
 * <p>A read returns what the local peer has received so far. A write succeeds immediately, even
 * while the peer is cut off. With n peers, an entry reaches all of them in O(log n) rounds; each
 * round lasts {@code mesh.gossip.interval}. If several peers write to one key, all peers keep the
 * write with the latest time by the writers' clocks.
 *
 * <p>Entries live in the peers' heaps. Use {@link dev.mesh.memory.Memory} for values that must be
 * kept or agreed on. A peer holds up to 4096 entries; a deleted entry counts towards this limit for
 * another 10 minutes. A key has up to 256 bytes in UTF-8, a value up to 4 KiB. Thread-safe; nothing
 * here blocks.
 */
public interface MeshGossip {

  /**
   * Receives changes, one at a time. The listener may block; meanwhile, only the latest change of
   * each key is queued.
   */
  @FunctionalInterface
  interface Listener {
    /**
     * Called with a changed entry.
     *
     * @param value the new value; empty if the entry was deleted
     */
    void changed(String key, Optional<byte[]> value);
  }

  /** The subscription of a listener, which gets at most one more call after {@link #close}. */
  interface Subscription extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Puts a value under a key. The stage completes when this peer holds the entry, which spreads
   * from then on. The stage fails with {@link GossipException} if the entry is too large, if there
   * are too many entries, or if this peer is not a member of its mesh yet.
   */
  CompletionStage<Void> publish(String key, byte[] value);

  /** Deletes an entry at all peers. Completes and fails like {@link #publish}. */
  CompletionStage<Void> delete(String key);

  /** Returns the value that this peer has under a key. */
  Optional<byte[]> get(String key);

  /**
   * Returns this peer's entries whose keys start with {@code prefix}. Scans all entries to find
   * them.
   */
  SortedMap<String, byte[]> list(String prefix);

  /**
   * Calls a listener with the current entries whose keys start with {@code prefix}, and then with
   * each change of such a key.
   *
   * @throws IllegalStateException if there are 1000 subscriptions already
   */
  Subscription subscribe(String prefix, Listener listener);

  /**
   * Adds this peer's value to an aggregate, which {@code Mesh.aggregate(name)} returns at all
   * peers.
   *
   * @param value supplies the value for the next gossip round, on a callback thread. While the
   *     supplier blocks, its last value stays. A result that is not finite is left out
   * @throws IllegalArgumentException if the name is {@code load} (reserved by the mesh), if the
   *     name does not have 1 to 100 characters, or if this peer contributes to 16 aggregates
   *     already
   */
  void contribute(String name, DoubleSupplier value);
}
