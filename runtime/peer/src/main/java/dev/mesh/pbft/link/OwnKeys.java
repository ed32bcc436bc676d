package dev.mesh.pbft.link;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.FileTrees;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;

/**
 * The keys in a participant's data folder: one key, and during a rotation also the next one.
 * Thread-safe. The constructor and the synchronized methods block on disk I/O, and throw {@link
 * StoreException} if a file cannot be used.
 */
public final class OwnKeys {
  public static final String NEXT_FILE = "pbft-key.next.pem";

  private final Store store;
  private final Path nextFile;
  private volatile List<SigningKey> keys;

  public OwnKeys(Store store) {
    this.store = store;
    this.nextFile = store.folder().resolve(NEXT_FILE);
    SigningKey key = SigningKey.of(store);
    this.keys = Files.exists(nextFile) ? List.of(key, SigningKey.read(nextFile)) : List.of(key);
  }

  /** Returns the keys, the oldest first. */
  public List<SigningKey> all() {
    return keys;
  }

  public Optional<SigningKey> find(Bytes publicKey) {
    return keys.stream().filter(it -> it.publicKey().equals(publicKey)).findFirst();
  }

  /** Returns the next key, and makes one if there is none. */
  public synchronized SigningKey next() {
    if (keys.size() == 1) {
      keys = List.of(keys.get(0), SigningKey.makeNext(store, nextFile));
    }
    return keys.get(1);
  }

  /** Replaces the oldest key with the next one, unless {@code retired} is erased already. */
  public synchronized void erase(Bytes retired) {
    if (!keys.get(0).publicKey().equals(retired)) {
      return;
    }
    SigningKey next = next();
    Path file = store.folder().resolve(SigningKey.FILE);
    try {
      Files.move(nextFile, file, StandardCopyOption.ATOMIC_MOVE);
      keys = List.of(next);
      FileTrees.sync(store.folder());
    } catch (IOException e) {
      throw new StoreException(
          "cannot replace the retired key %s with %s: %s"
              .formatted(file, NEXT_FILE, Failures.describe(e)),
          e);
    }
  }
}
