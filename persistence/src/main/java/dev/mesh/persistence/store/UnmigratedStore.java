package dev.mesh.persistence.store;

import java.nio.file.Path;

/**
 * The store of a stopped peer exactly as it is, whatever its format. Unlike {@link ReadOnlyStore},
 * it is for a tool that knows the old format itself. Changes nothing in the folder.
 */
public final class UnmigratedStore implements AutoCloseable {
  private final FolderLock lock;
  private final RocksFiles files;

  private UnmigratedStore(FolderLock lock, RocksFiles files) {
    this.lock = lock;
    this.files = files;
  }

  /**
   * Opens the store in {@code folder}. No peer can start on the folder until this store is closed.
   *
   * @throws StoreException if the folder is in use or damaged
   */
  public static UnmigratedStore open(Path folder, StoreSettings settings) {
    FolderLock lock = FolderLock.takeToRead(folder);
    try {
      return new UnmigratedStore(
          lock, RocksFiles.openReadOnly(folder.resolve(Store.FILES), settings));
    } catch (RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  public StoreReader reader() {
    return files.reader();
  }

  @Override
  public void close() {
    files.close();
    lock.close();
  }
}
