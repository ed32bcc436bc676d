package dev.mesh.persistence.store;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/**
 * The store of a stopped peer, opened for inspection. Changes nothing in the folder, and does not
 * even make the repairs that a starting peer would make. If the store needs a migration before this
 * build can read it, a temporary copy is migrated and read. Thread-safe.
 */
public final class ReadOnlyStore implements StoreReader, AutoCloseable {
  private final Path folder;
  private final FolderLock lock;
  private final Optional<MigratedCopy> copy;
  private final RocksFiles files;
  private final StoreReader reader;

  private ReadOnlyStore(
      Path folder, FolderLock lock, Optional<MigratedCopy> copy, RocksFiles files) {
    this.copy = copy;
    this.folder = folder;
    this.lock = lock;
    this.files = files;
    this.reader = files.reader();
  }

  /**
   * Opens the store in {@code folder}. No peer can start on the folder until this store is closed.
   *
   * @throws StoreException if the folder is not a peer's data folder, is in use, is damaged, or
   *     cannot be migrated
   */
  public static ReadOnlyStore open(Path folder, StoreSettings settings) {
    return open(
        folder, settings, Path.of(System.getProperty("java.io.tmpdir")), Migrator.installed());
  }

  private static ReadOnlyStore open(
      Path folder, StoreSettings settings, Path scratch, Migrator migrator) {
    return openLocked(
        folder,
        settings,
        locked ->
            isReadable(locked, settings, migrator)
                ? Optional.empty()
                : Optional.of(MigratedCopy.of(locked, scratch, settings, migrator)));
  }

  /** Opens a store as it is on disk, for a tool that knows the store's format by itself. */
  public static ReadOnlyStore openAnyFormat(Path folder, StoreSettings settings) {
    return openLocked(folder, settings, locked -> Optional.empty());
  }

  /** Locks a folder, and opens either its store or the copy that {@code copier} makes of it. */
  private static ReadOnlyStore openLocked(
      Path folder, StoreSettings settings, Function<Path, Optional<MigratedCopy>> copier) {
    Path absolute = folder.toAbsolutePath().normalize();
    Path db = absolute.resolve(Store.FILES);
    if (!Files.isDirectory(db)) {
      throw new StoreException(
          "%s is not a peer's data folder: it has no subfolder '%s'; name the folder that a peer was started with"
              .formatted(absolute, Store.FILES));
    }
    FolderLock lock = FolderLock.takeToRead(absolute);
    Optional<MigratedCopy> copy = Optional.empty();
    try {
      copy = copier.apply(absolute);
      Path files = copy.map(it -> it.folder().resolve(Store.FILES)).orElse(db);
      return new ReadOnlyStore(absolute, lock, copy, RocksFiles.openReadOnly(files, settings));
    } catch (RuntimeException e) {
      lock.close();
      copy.ifPresent(MigratedCopy::close);
      throw e;
    }
  }

  private static boolean isReadable(Path folder, StoreSettings settings, Migrator migrator) {
    try (RocksFiles meta = RocksFiles.openMeta(folder.resolve(Store.FILES), settings)) {
      return migrator.isReadable(folder, meta.reader());
    }
  }

  /**
   * Opens a folder whose subfolder {@value Store#FILES} has the files of a {@link
   * Store#checkpoint}.
   *
   * @param scratch the folder for the temporary copy, if the checkpoint needs a migration
   */
  public static ReadOnlyStore openCheckpoint(
      Path folder, StoreSettings settings, Path scratch, Migrator migrator) {
    FolderLock.createFile(folder);
    return open(folder, settings, scratch, migrator);
  }

  public Path folder() {
    return folder;
  }

  /**
   * Reads all rows, and so checks their checksums. Blocks.
   *
   * @throws StoreException if a row is damaged
   */
  public void verify() {
    files.verify();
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
  public void scanBackwards(Keyspace keyspace, byte[] from, byte[] to, Visitor visitor) {
    reader.scanBackwards(keyspace, from, to, visitor);
  }

  @Override
  public String describe(Keyspace keyspace, byte[] key) {
    return reader.describe(keyspace, key);
  }

  @Override
  public void close() {
    files.close();
    lock.close();
    copy.ifPresent(MigratedCopy::close);
  }
}
