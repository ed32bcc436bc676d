package dev.mesh.persistence.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.util.Environment;

/**
 * RocksDB's native code, which can only be loaded from a file. By default RocksDB unpacks it to the
 * folder for temporary files, where it remains if the process is killed.
 */
final class NativeLibrary {
  private static final String NAME = "rocksdb";

  private static boolean loaded;

  private NativeLibrary() {}

  /**
   * Loads the library from {@code java.library.path}. If the library is not there, unpacks it to
   * {@code folder}, which this process has locked. Does nothing after the first call in a process.
   *
   * @throws StoreException if the folder cannot be written, or the platform is not supported
   */
  static synchronized void load(Path folder) {
    if (loaded) {
      return;
    }
    if (System.getProperty("os.name").startsWith("Windows")) {
      throw new StoreException(
          "a peer does not run on %s; use Linux or macOS, for example in WSL 2 or a container"
              .formatted(platform()));
    }
    try {
      NativeLibraryLoader.getInstance().loadLibrary(folder.toString());
      loaded = true;
      for (String file : unpacked()) {
        Files.deleteIfExists(folder.resolve(file)); // the loaded code stays in memory
      }
    } catch (IOException e) {
      throw new StoreException(
          "RocksDB's native code cannot be unpacked in %s (%s); free some space on the disk, or make the folder writable"
              .formatted(folder, e.getMessage()),
          e);
    } catch (UnsatisfiedLinkError e) {
      throw new StoreException(
          "RocksDB's native code cannot be loaded on %s (%s); install what it lacks, and keep %s on a disk that is not mounted with noexec"
              .formatted(platform(), e.getMessage(), folder),
          e);
    } catch (RuntimeException | LinkageError e) {
      throw new StoreException(
          "RocksDB has no native code for %s here (%s); use Linux or macOS, and a jar of org.rocksdb:rocksdbjni that includes this platform"
              .formatted(platform(), Objects.requireNonNullElse(e.getCause(), e).getMessage()),
          e);
    }
  }

  private static String platform() {
    return "%s (%s)".formatted(System.getProperty("os.name"), System.getProperty("os.arch"));
  }

  /**
   * Returns the possible file names: on some systems RocksDB also tries a fallback build for
   * another C library.
   */
  private static List<String> unpacked() {
    return Stream.of(
            Environment.getJniLibraryFileName(NAME),
            Environment.getFallbackJniLibraryFileName(NAME))
        .filter(Objects::nonNull)
        .toList();
  }
}
