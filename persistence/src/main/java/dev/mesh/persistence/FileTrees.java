package dev.mesh.persistence;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Works on a folder and everything in it. */
public final class FileTrees {
  private FileTrees() {}

  /** Deletes a folder or a file, if it exists. */
  public static void delete(Path root) throws IOException {
    for (Path path : deepestFirst(root)) {
      Files.deleteIfExists(path);
    }
  }

  /**
   * Makes a folder and its files private to their owner, and renames the folder. After a power cut,
   * the target is either complete or absent.
   */
  public static void publish(Path draft, Path target) throws IOException {
    for (Path path : deepestFirst(draft)) {
      PrivateFiles.restrict(path);
      sync(path);
    }
    PrivateFiles.restrictOrWarn(draft);
    sync(Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE).toAbsolutePath().getParent());
  }

  /** Writes a file, or the entries of a folder, to the disk. */
  public static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }

  private static List<Path> deepestFirst(Path root) throws IOException {
    try (Stream<Path> paths = Files.exists(root) ? Files.walk(root) : Stream.empty()) {
      return paths.sorted(Comparator.reverseOrder()).toList();
    }
  }
}
