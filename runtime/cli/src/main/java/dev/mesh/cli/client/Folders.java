package dev.mesh.cli.client;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Creates and deletes folders, and reports failures to the user. */
public final class Folders {
  private Folders() {}

  /**
   * Creates a temporary folder.
   *
   * @param purpose becomes part of the folder's name
   */
  public static Path createTemporary(String purpose) {
    try {
      return Files.createTempDirectory("mesh-" + purpose + "-");
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot create a temporary folder: " + Failures.describe(e));
    }
  }

  public static void create(Path folder) {
    try {
      Files.createDirectories(folder);
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot create %s: %s".formatted(folder, Failures.describe(e)));
    }
  }

  /** Deletes a file, or a folder with all its contents. */
  public static void delete(Path folder) {
    try {
      FileTrees.delete(folder);
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot delete %s: %s".formatted(folder, Failures.describe(e)));
    }
  }
}
