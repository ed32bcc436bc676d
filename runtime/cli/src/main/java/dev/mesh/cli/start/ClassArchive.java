package dev.mesh.cli.start;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.mesh.cli.client.OnSignal;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.FileTrees;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Writes the archive of classes (class-data sharing) with which the launcher starts later JVMs.
 *
 * <p>A JVM writes such an archive only as it exits, which takes seconds and can fail. So no peer
 * writes it, but a {@link TiedProcess} that rehearses a peer's work. The archive gets its name only
 * after another JVM has checked it. A file lock allows one writer for each installation.
 */
public final class ClassArchive {
  private static final String REHEARSAL = "dev.mesh.cli.Rehearsal";
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The exit code of a JVM that has crashed. With JDK 25, a thread that links a lambda after the
   * archive is written crashes the writer (JDK-8384416). The check tells whether the file is whole.
   */
  private static final int CRASHED = 134;

  /** The writer takes about 600 MiB. The rest is for peers that are still growing. */
  private static final long NEEDED_MEMORY_BYTES = 1536L << 20;

  private static final long NEEDED_DISK_BYTES = 1L << 30;

  /** Peers that always stop early try this often, and then only once after each pause. */
  private static final int MAX_ATTEMPTS = 3;

  private static final Duration PAUSE = Duration.ofHours(1);

  /** The archive before the new one stays, for a user who changes between two JDKs. */
  private static final int KEPT_ARCHIVES = 2;

  private final Path stem;
  private final Path folder;
  private final Path java;

  /** The lock. Its length is the number of attempts in the background since the last success. */
  private final Path attempts;

  private final Path log;

  /**
   * @param stem the archive's path, without its size and its ending
   * @param java the program that starts a JVM
   */
  ClassArchive(Path stem, Path java) {
    this.stem = stem;
    this.folder = stem.getParent();
    this.java = java;
    this.attempts = folder.resolve("writer.lock");
    this.log = folder.resolve("writer.log");
  }

  /** Returns the archive that the launcher asks for; empty if this process should write none. */
  public static Optional<ClassArchive> ofLauncher() {
    Path java = Path.of(System.getProperty("java.home"), "bin", "java");
    return Optional.ofNullable(System.getProperty("mesh.archive"))
        .map(it -> new ClassArchive(Path.of(it), java));
  }

  /**
   * Writes the archive at a low priority, if the machine has room and no other process does so.
   * Returns the thread that waits for the writer. The end of this process ends the writer.
   */
  public Thread writeInBackground(Consumer<String> report) {
    Thread thread =
        new Thread(
            () -> {
              try {
                writeIfHarmless(SpareMemory.bytes(), report);
              } catch (IOException | RuntimeException e) {
                report.accept("No archive of classes was written: " + Failures.describe(e));
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // the process is ending
              }
            },
            "mesh-archive");
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  void writeIfHarmless(long spareMemoryBytes, Consumer<String> report)
      throws IOException, InterruptedException {
    if (spareMemoryBytes < NEEDED_MEMORY_BYTES
        || folder.toFile().getUsableSpace() < NEEDED_DISK_BYTES) {
      return;
    }
    try (FileChannel lock = FileChannel.open(attempts, CREATE, WRITE)) {
      if (lock.tryLock() == null || finished().isPresent() || isPausing()) {
        return;
      }
      lock.write(ByteBuffer.allocate(1), Math.min(lock.size(), MAX_ATTEMPTS - 1));
      report.accept("Writing an archive of classes in the background, for faster starts");
      writeLocked(lock, List.of("nice", "-n", "10"));
      report.accept("The archive of classes is written");
    }
  }

  /** Writes the archive unless it exists, and returns its path. Waits for another writer. */
  Path write() throws IOException, InterruptedException {
    try (FileChannel lock = FileChannel.open(attempts, CREATE, WRITE)) {
      lock.lock();
      Optional<Path> finished = finished();
      return finished.isPresent() ? finished.get() : writeLocked(lock, List.of());
    }
  }

  private boolean isPausing() throws IOException {
    Instant last = Files.getLastModifiedTime(attempts).toInstant();
    return Files.size(attempts) >= MAX_ATTEMPTS
        && Duration.between(last, Instant.now()).abs().compareTo(PAUSE) < 0;
  }

  private Optional<Path> finished() throws IOException {
    return archives().stream().filter(it -> it.equals(nameOf(it))).findFirst();
  }

  /** Returns the name that the launcher expects. The size in it reveals an incomplete copy. */
  private Path nameOf(Path archive) {
    return Path.of(stem + "-" + archive.toFile().length() + ".jsa");
  }

  /** Returns the archives of peers, of any release, the newest first. */
  private List<Path> archives() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .filter(it -> it.getFileName().toString().matches("(all|peer)-.*\\.jsa"))
          .sorted(Comparator.comparingLong((Path it) -> it.toFile().lastModified()).reversed())
          .toList();
    }
  }

  private Path writeLocked(FileChannel lock, List<String> prefix)
      throws IOException, InterruptedException {
    Path scratch = folder.resolve("writing");
    Path draft = scratch.resolve("draft.jsa");
    Thread writer = Thread.currentThread();
    OnSignal onEnd = new OnSignal(() -> stop(writer));
    try {
      FileTrees.delete(scratch); // a killed writer leaves it behind
      Files.createDirectory(scratch);
      Files.deleteIfExists(log);
      run(
          prefix,
          scratch,
          Set.of(0, CRASHED),
          List.of("-XX:ArchiveClassesAtExit=" + draft, REHEARSAL));
      run(
          prefix,
          scratch,
          Set.of(0),
          List.of(
              "-Xshare:on",
              "-XX:+VerifySharedSpaces",
              "-XX:SharedArchiveFile=" + draft,
              "-version"));
      for (Path old : archives().stream().skip(KEPT_ARCHIVES - 1).toList()) {
        Files.deleteIfExists(old);
      }
      Path archive = nameOf(draft);
      FileTrees.sync(draft);
      Files.move(draft, archive, StandardCopyOption.ATOMIC_MOVE);
      lock.truncate(0);
      return archive;
    } finally {
      onEnd.close();
      FileTrees.delete(scratch);
    }
  }

  private void run(List<String> prefix, Path scratch, Set<Integer> codes, List<String> arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(prefix);
    command.addAll(
        List.of(
            java.toString(),
            "-Xmx256m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData",
            "-Dio.netty.jfr.enabled=false",
            "-Djava.io.tmpdir=" + scratch,
            "-Djava.library.path=" + System.getProperty("java.library.path"),
            "-cp",
            System.getProperty("java.class.path")));
    command.addAll(arguments);
    try (TiedProcess jvm = new TiedProcess(command, scratch, log)) {
      if (!jvm.endsWithin(TIMEOUT, codes)) {
        throw new IOException("the writer has failed; see " + log);
      }
    }
  }

  private static void stop(Thread writer) {
    writer.interrupt();
    try {
      writer.join(STOP_TIMEOUT.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
