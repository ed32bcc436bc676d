package dev.mesh.persistence.store;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.FoundingSet;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The facts that a peer stores permanently about itself, such as its id, its mesh, and its promise
 * in the bootstrap protocol. Setters block until the value is on disk, so they are for startup, not
 * for actors. Thread-safe, except that {@link #peerId(Supplier)} must not be called concurrently
 * while no id is stored.
 */
public final class PeerIdentity {
  private static final int VERSION = 1;
  private static final String PEER = "peer-id";

  private static final String FOUNDERS = "mesh";

  private final Store store;

  public PeerIdentity(Store store) {
    this.store = store;
  }

  /**
   * Returns the peer id that is stored in the data folder. If there is none, stores and returns the
   * id from {@code whenNew}.
   */
  public PeerId peerId(Supplier<PeerId> whenNew) {
    Optional<PeerId> known = peerId(store);
    if (known.isPresent()) {
      return known.get();
    }
    PeerId made = whenNew.get();
    putMeta(PEER, made.value().getBytes(StandardCharsets.UTF_8));
    return made;
  }

  /**
   * Checks that the folder belongs to {@code expected}. If the folder has no owner yet, stores
   * {@code expected} as its owner.
   *
   * @throws StoreException if the folder belongs to another peer
   */
  public void claim(PeerId expected) {
    PeerId found = peerId(() -> expected);
    if (!found.equals(expected)) {
      throw new StoreException(
          "data folder %s belongs to peer '%s', not to '%s'; start this peer with its own folder (mesh.data-dir) or under its own name"
              .formatted(store.folder(), found, expected));
    }
  }

  /** Returns the peer id in a store; empty if the folder is new. */
  public static Optional<PeerId> peerId(StoreReader store) {
    return meta(store, PEER).map(id -> new PeerId(text(id)));
  }

  /** Returns the founders of the peer's mesh; empty while the peer belongs to none. */
  public static Optional<FoundingSet> founders(StoreReader store) {
    return meta(store, FOUNDERS)
        .map(ids -> FoundingSet.of(text(ids).lines().map(PeerId::new).toList()));
  }

  /** Returns the founders of this peer's mesh; empty while it belongs to none. */
  public Optional<FoundingSet> founders() {
    return founders(store);
  }

  /** Stores the founders of the mesh that this peer belongs to. */
  public void putFounders(FoundingSet founders) {
    String ids = founders.members().stream().map(PeerId::value).collect(Collectors.joining("\n"));
    putMeta(FOUNDERS, ids.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the value that {@link #putMeta(String, byte[])} stored under {@code key}; empty if
   * there is none.
   */
  public Optional<byte[]> meta(String key) {
    return meta(store, key);
  }

  /** Returns a value as {@link #meta(String)} does, from any reader of a store. */
  public static Optional<byte[]> meta(StoreReader store, String key) {
    byte[] recordKey = recordKey(key);
    return Optional.ofNullable(store.get(Keyspace.META, recordKey))
        .map(record -> {
          ByteBuffer payload = Records.open(record, VERSION, store, Keyspace.META, recordKey);
          byte[] value = new byte[payload.remaining()];
          payload.get(value);
          return value;
        });
  }

  /** Stores a value under {@code key}. */
  public void putMeta(String key, byte[] value) {
    putMeta(key, value, new Batch());
  }

  /** Stores a value, and makes {@code changes} in the same atomic write. */
  public void putMeta(String key, byte[] value, Batch changes) {
    store.writeNow(changes.put(Keyspace.META, recordKey(key), Records.seal(VERSION, value)));
  }

  /**
   * Deletes the peer's id and the values of {@code keys}, and makes {@code changes} in the same
   * atomic write. The folder then belongs to no peer.
   */
  public void forgetPeer(List<String> keys, Batch changes) {
    changes.delete(Keyspace.META, recordKey(PEER));
    keys.forEach(key -> changes.delete(Keyspace.META, recordKey(key)));
    store.writeNow(changes);
  }

  private static byte[] recordKey(String key) {
    return ("identity/" + key).getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] utf8) {
    return new String(utf8, StandardCharsets.UTF_8);
  }
}
