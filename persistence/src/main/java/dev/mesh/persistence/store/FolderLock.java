package dev.mesh.persistence.store;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Function;

/**
 * Locks a data folder for one user. The operating system releases the lock when the process ends.
 *
 * <p>A process loses its POSIX lock as soon as it closes any channel of the locked file. So nobody
 * opens that file without the {@link JvmClaim} of its folder.
 */
final class FolderLock implements AutoCloseable {
  private static final String FILE = "lock";
  private static final boolean SHARED = true;

  private final JvmClaim claim;
  private final FileChannel channel;

  private FolderLock(JvmClaim claim, FileChannel channel) {
    this.claim = claim;
    this.channel = channel;
  }

  /**
   * Creates the folder if necessary and locks it.
   *
   * @throws StoreException if the folder is in use or cannot be written
   */
  static FolderLock take(Path folder) {
    try {
      PrivateFiles.createFolder(folder);
      return lock(folder, !SHARED, owner -> inUse(folder, owner));
    } catch (IOException e) {
      throw cannotWrite(folder, e);
    }
  }

  static StoreException inUseHere(Path folder) {
    return inUse(folder, thisJvm());
  }

  private static StoreException inUse(Path folder, String owner) {
    return new StoreException(
        "data folder %s is in use by %s; stop it, or give this peer a folder of its own (mesh.data-dir)"
            .formatted(folder, owner));
  }

  private static String thisJvm() {
    return "another peer of this JVM (process %s)".formatted(ProcessHandle.current().pid());
  }

  /** Locks a folder, or throws the refusal for the owner's description. */
  private static FolderLock lock(
      Path folder, boolean shared, Function<String, StoreException> refusal) throws IOException {
    JvmClaim claim = JvmClaim.tryTake(folder).orElseThrow(() -> refusal.apply(thisJvm()));
    FileChannel channel = null;
    try {
      channel =
          FileChannel.open(
              folder.resolve(FILE), shared ? Set.of(READ) : Set.of(CREATE, READ, WRITE));
      if (!tryLock(channel, shared)) {
        throw refusal.apply("process " + read(channel));
      }
      return new FolderLock(claim, channel);
    } catch (IOException | RuntimeException e) {
      try (claim) {
        if (channel != null) {
          channel.close();
        }
      }
      throw e;
    }
  }

  /** Writes the id of this process into the lock file, for the message to other processes. */
  void writeOwner(Path folder) {
    try {
      write(channel, Long.toString(ProcessHandle.current().pid()));
    } catch (IOException e) {
      throw cannotWrite(folder, e);
    }
  }

  static StoreException cannotWrite(Path folder, IOException cause) {
    return new StoreException(
        "data folder %s cannot be written (%s); check that it is a folder that this user may write"
            .formatted(folder, Failures.describe(cause)),
        cause);
  }

  /**
   * Locks a folder for reading: no peer can start on it until this lock is closed. Changes nothing
   * in the folder.
   *
   * @throws StoreException if the folder is in use or cannot be read
   */
  static FolderLock takeToRead(Path folder) {
    try {
      return lock(
          folder,
          SHARED,
          owner ->
              new StoreException(
                  "data folder %s is in use by %s; stop it first, or inspect a copy of the folder"
                      .formatted(folder, owner)));
    } catch (IOException e) {
      throw new StoreException(
          "data folder %s cannot be read (%s); name the folder that a peer was started with"
              .formatted(folder, Failures.describe(e)),
          e);
    }
  }

  static void createFile(Path folder) {
    if (!Files.exists(folder.resolve(FILE))) {
      take(folder).close();
    }
  }

  static boolean isTaken(Path folder) {
    try {
      lock(folder, SHARED, owner -> inUse(folder, owner)).close();
      return false;
    } catch (StoreException e) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean tryLock(FileChannel channel, boolean shared) throws IOException {
    try {
      FileLock lock = channel.tryLock(0, Long.MAX_VALUE, shared);
      return lock != null;
    } catch (OverlappingFileLockException e) {
      return false; // this process holds the lock
    }
  }

  private static String read(FileChannel channel) throws IOException {
    ByteBuffer text = ByteBuffer.allocate(20);
    channel.read(text, 0);
    return StandardCharsets.UTF_8.decode(text.flip()).toString();
  }

  private static void write(FileChannel channel, String text) throws IOException {
    channel.truncate(0);
    channel.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), 0);
  }

  @Override
  public void close() {
    try (claim) {
      channel.close();
    } catch (IOException e) {
      throw new StoreException("a data folder cannot be unlocked: " + Failures.describe(e), e);
    }
  }
}
