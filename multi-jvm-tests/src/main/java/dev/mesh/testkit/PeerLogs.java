package dev.mesh.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apiguardian.api.API;

/**
 * The log files of the JVMs that tests start: one folder for each test, in the build's output
 * folder.
 */
@API(status = API.Status.INTERNAL)
public final class PeerLogs {
  private static final Path ROOT = Path.of("target", "jvm-logs");

  private PeerLogs() {}

  /** Returns the path of a JVM's log file, and deletes any old file at that path. */
  public static Path of(String test, String jvm) {
    Path log = folderOf(test).resolve(jvm + ".log");
    try {
      Files.deleteIfExists(log);
      return log;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete " + log, e);
    }
  }

  static Path folderOf(String test) {
    return ROOT.resolve(test);
  }
}
