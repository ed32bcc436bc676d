package dev.mesh.multijvm.chaos.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The clock and the disk of one peer. The clock is moved by libfaketime. The disk is a small tmpfs,
 * which exists only in the mount namespace of the run. Used by one thread.
 */
final class Machine {
  private static final long DISK_BYTES = 320L << 20;
  private static final int BLOCK_BYTES = 4096;

  private final Path disk;
  private final Path clock;

  Machine(Path folder, String name) throws IOException {
    this.disk = Files.createDirectories(folder.resolve(name));
    this.clock = folder.resolve(name + ".clock");
    setClock(0);
  }

  /**
   * Prepares the namespaces of the run. They get their own {@code /dev/shm}, because libfaketime
   * leaves files there when its process is killed.
   */
  static void prepareNamespaces(Path folder) throws IOException, InterruptedException {
    Path output = folder.resolve("prepare");
    run(output, "ip", "link", "set", "lo", "up");
    run(output, "mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", "/dev/shm");
  }

  /** Runs a program that must succeed, and writes its output to a file. */
  static void run(Path output, String... command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    boolean hasEnded = process.waitFor(TestPeer.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    process.destroyForcibly();
    if (!hasEnded || process.exitValue() != 0) {
      throw new AssertionError(String.join(" ", command) + " failed: " + Files.readString(output));
    }
  }

  Path data() {
    return disk.resolve("data");
  }

  /** Returns the command that runs a program with this machine's clock. */
  List<String> commandPrefix() throws IOException {
    return List.of(
        "env",
        "LD_PRELOAD=" + clockLibrary(),
        "FAKETIME_TIMESTAMP_FILE=" + clock,
        "FAKETIME_CACHE_DURATION=1",
        "FAKETIME_DONT_FAKE_MONOTONIC=1",
        "FAKETIME_FORCE_MONOTONIC_FIX=0",
        "NO_FAKE_STAT=1");
  }

  private static Path clockLibrary() throws IOException {
    try (Stream<Path> folders = Files.list(Path.of("/usr/lib"))) {
      return Stream.concat(Stream.of(Path.of("/usr/lib"), Path.of("/usr/lib64")), folders)
          .map(folder -> folder.resolve("faketime/libfaketimeMT.so.1"))
          .filter(Files::exists)
          .findFirst()
          .orElseThrow(
              () -> new AssertionError("libfaketimeMT.so.1 is missing; install libfaketime"));
    }
  }

  /** Sets how far the clock is ahead. The peer sees the change within about a second. */
  void setClock(long offsetSeconds) throws IOException {
    Path next = Files.writeString(Path.of(clock + ".next"), "%+d\n".formatted(offsetSeconds));
    Files.move(next, clock, StandardCopyOption.ATOMIC_MOVE);
  }

  void mountSmallDisk() throws IOException, InterruptedException {
    run(
        Path.of(disk + ".mount"),
        "mount",
        "-t",
        "tmpfs",
        "-o",
        "size=" + DISK_BYTES,
        "tmpfs",
        disk.toString());
  }

  /** Fills the small disk until about this much is free. Refuses to fill any other disk. */
  void fillDisk(long freeBytes) throws IOException {
    FileStore store = Files.getFileStore(disk);
    assertEquals(DISK_BYTES, store.getTotalSpace(), disk + " is not a small disk");
    byte[] block = new byte[BLOCK_BYTES];
    try (OutputStream out = Files.newOutputStream(disk.resolve("filler"))) {
      while (store.getUsableSpace() > freeBytes) {
        out.write(block);
      }
    } catch (IOException e) {
      if (store.getUsableSpace() > DISK_BYTES / 10) {
        throw e; // otherwise the peer has taken the last block
      }
    }
  }

  void freeDisk() throws IOException {
    Files.delete(disk.resolve("filler"));
  }
}
