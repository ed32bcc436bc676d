package dev.mesh.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A process that the command of a test has started in the background. */
public final class LeftProcess {
  private LeftProcess() {}

  /** Kills the process whose id is in a file. Returns whether it still ran; a zombie does not. */
  public static boolean endIfRunning(Path file) throws IOException {
    Optional<ProcessHandle> process =
        ProcessHandle.of(Long.parseLong(Files.readString(file).strip()))
            .filter(it -> it.info().command().isPresent());
    process.ifPresent(ProcessHandle::destroyForcibly);
    return process.isPresent();
  }
}
