package dev.mesh.persistence;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps stored data private to the user who owns it. A file system may refuse to change rights, for
 * example on a volume of another owner. That is never an error.
 */
public final class PrivateFiles {
  private static final Logger LOG = LoggerFactory.getLogger(PrivateFiles.class);
  private static final Set<PosixFilePermission> OWNER =
      PosixFilePermissions.fromString("rwx------");

  private PrivateFiles() {}

  /**
   * Creates a folder that only its owner can use, and returns it. Missing parents get the usual
   * rights. An existing folder keeps its rights, because it may serve other purposes, too.
   */
  public static Path createFolder(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      restrictOrWarn(Files.createDirectories(folder));
    }
    return folder;
  }

  /** Works like {@link #restrict}, and logs a warning if the rights stay wider. */
  public static void restrictOrWarn(Path path) {
    if (!restrict(path)) {
      LOG.warn(
          "{} is open to other users, and this process cannot change that; run 'chmod go-rwx' on it as its owner, or keep other users away from its volume",
          path);
    }
  }

  /** Takes all rights from the group and from others. Returns whether they have none now. */
  public static boolean restrict(Path path) {
    try {
      Set<PosixFilePermission> rights = Files.getPosixFilePermissions(path);
      if (rights.retainAll(OWNER)) {
        Files.setPosixFilePermissions(path, rights);
      }
      return OWNER.containsAll(Files.getPosixFilePermissions(path));
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }
}
