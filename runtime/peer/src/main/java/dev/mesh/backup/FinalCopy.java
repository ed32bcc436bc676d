package dev.mesh.backup;

import dev.mesh.client.operator.SealState;
import dev.mesh.persistence.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The order of the steps of a final backup, for the command line and for an embedded peer. Each
 * step can be repeated, and so can the whole.
 *
 * @param copy the result of the backup
 * @param unfinished see {@link SealState#unfinished}
 */
public record FinalCopy<T>(T copy, List<String> unfinished) {
  /** The longest wait for runs. */
  public static final Duration MAX_WAIT = Duration.ofDays(1);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /** The steps of {@link Sealing}, and the backup. All of them block. */
  public interface Steps<T> {
    SealState drain() throws InterruptedException;

    SealState seal() throws InterruptedException;

    SealState state() throws InterruptedException;

    T copy() throws IOException, InterruptedException;
  }

  /**
   * Stops the awards, waits for the runs, seals the mesh, and copies it. Blocks.
   *
   * @param folder the target of the copy, which is checked before the mesh stops
   * @throws IllegalArgumentException if {@code wait} is not in 0 to {@link #MAX_WAIT}
   */
  public static <T> FinalCopy<T> make(Steps<T> mesh, Path folder, Duration wait)
      throws IOException, InterruptedException {
    if (wait.isNegative() || wait.compareTo(MAX_WAIT) > 0) {
      throw new IllegalArgumentException(
          "the wait for runs is %d s; give 0 to 24 hours".formatted(wait.toSeconds()));
    }
    if (!Files.isWritable(PrivateFiles.createFolder(folder))) {
      throw new IOException("%s cannot be written; name another folder".formatted(folder));
    }
    awaitRuns(mesh, wait);
    SealState sealed = mesh.seal();
    T copy = mesh.copy();
    if (mesh.state().since() != sealed.since()) {
      throw new IOException(
          "the mesh was unsealed during the backup, which therefore may lack writes; make another final backup");
    }
    return new FinalCopy<>(copy, sealed.unfinished());
  }

  private static void awaitRuns(Steps<?> mesh, Duration wait)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + wait.toNanos();
    SealState now = mesh.drain();
    while (!now.stage().equals(SealState.SEALED) && System.nanoTime() - deadlineNanos < 0) {
      // The pause comes first, because an award may still be on its way into the log.
      TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
      now = mesh.state();
      if (now.stage().equals(SealState.OPEN)) {
        throw new IOException(
            "the mesh was unsealed during the wait for runs, so no backup was made; begin again if you still want one");
      } else if (now.unfinished().isEmpty()) {
        return;
      }
    }
  }
}
