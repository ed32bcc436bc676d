package dev.mesh.persistence.store;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The store of a stopped peer, opened for inspection. Changes nothing in the folder, and does not
 * even make the repairs that a starting peer would make. Thread-safe.
 */
public final class ReadOnlyStore implements StoreReader, AutoCloseable {
  private final Path folder;
  private final FolderLock lock;
  private final RocksFiles files;
  private final StoreReader reader;

  private ReadOnlyStore(Path folder, FolderLock lock, RocksFiles files) {
    this.folder = folder;
    this.lock = lock;
    this.files = files;
    this.reader = files.reader();
  }

  /**
   * Opens the store in {@code folder}. No peer can start on the folder until this store is closed.
   *
   * @throws StoreException if the folder is not a peer's data folder, is in use, is damaged, or has
   *     another format
   */
  public static ReadOnlyStore open(Path folder, StoreSettings settings) {
    Path absolute = folder.toAbsolutePath().normalize();
    Path db = absolute.resolve(Store.FILES);
    if (!Files.isDirectory(db)) {
      throw new StoreException(
          "%s is not a peer's data folder: it has no subfolder '%s'; name the folder that a peer was started with"
              .formatted(absolute, Store.FILES));
    }
    FolderLock lock = FolderLock.takeToRead(absolute);
    ReadOnlyStore store;
    try {
      store = new ReadOnlyStore(absolute, lock, RocksFiles.openReadOnly(db, settings));
    } catch (RuntimeException e) {
      lock.close();
      throw e;
    }
    try {
      Store.hasKnownFormat(store, absolute);
      return store;
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /**
   * Opens a folder whose subfolder {@value Store#FILES} has the files of a {@link
   * Store#checkpoint}.
   */
  public static ReadOnlyStore openCheckpoint(Path folder, StoreSettings settings) {
    FolderLock.createFile(folder);
    return open(folder, settings);
  }

  public Path folder() {
    return folder;
  }

  @Override
  public byte[] get(Keyspace keyspace, byte[] key) {
    return reader.get(keyspace, key);
  }

  @Override
  public void scan(Keyspace keyspace, byte[] from, byte[] to, Visitor visitor) {
    reader.scan(keyspace, from, to, visitor);
  }

  @Override
  public byte[] lastKey(Keyspace keyspace, byte[] from, byte[] to) {
    return reader.lastKey(keyspace, from, to);
  }

  @Override
  public String describe(Keyspace keyspace, byte[] key) {
    return reader.describe(keyspace, key);
  }

  @Override
  public void close() {
    files.close();
    lock.close();
  }
}
