package dev.mesh.persistence.store;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.FileTrees;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * A temporary copy of a store, in this build's format. Readers use a copy if the original needs a
 * migration but must not change. Closing deletes the copy.
 */
record MigratedCopy(Path folder) implements AutoCloseable {
  /**
   * Copies and migrates the store in {@code original}, which the caller has locked.
   *
   * @param scratch the folder in which the copy is made
   */
  static MigratedCopy of(Path original, Path scratch, StoreSettings settings, Migrator migrator) {
    try {
      MigratedCopy copy = new MigratedCopy(Files.createTempDirectory(scratch, "mesh-migrated-"));
      try {
        copyFiles(original.resolve(Store.FILES), copy.folder.resolve(Store.FILES));
        Store.open(copy.folder, settings, engine -> engine, migrator).close();
        return copy;
      } catch (IOException | RuntimeException e) {
        copy.close();
        throw e;
      }
    } catch (IOException e) {
      throw new StoreException(
          "%s has an older format, and cannot be copied to %s for its migration (%s); free some space there"
              .formatted(original, scratch, Failures.describe(e)),
          e);
    }
  }

  private static void copyFiles(Path from, Path to) throws IOException {
    Files.createDirectory(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        Path target = to.resolve(file.getFileName());
        if (!(Store.isImmutableFile(file.toString()) && tryLink(target, file))) {
          Files.copy(file, target);
        }
      }
    }
  }

  private static boolean tryLink(Path link, Path existing) throws IOException {
    try {
      Files.createLink(link, existing);
      return true;
    } catch (FileSystemException | UnsupportedOperationException e) {
      return false; // another file system, or one without hard links
    }
  }

  @Override
  public void close() {
    try {
      FileTrees.delete(folder);
    } catch (IOException e) {
      throw new StoreException(
          "the temporary copy %s cannot be deleted (%s); delete it yourself"
              .formatted(folder, Failures.describe(e)),
          e);
    }
  }
}
