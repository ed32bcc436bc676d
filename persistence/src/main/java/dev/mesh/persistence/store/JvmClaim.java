package dev.mesh.persistence.store;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Keeps the rest of this JVM out of a folder, whatever its class loader and its path to the folder.
 * The claim is a shared lock on the folder itself. Other processes ignore such a lock, but the JVM
 * lists all its locks by inode, and refuses a second one.
 */
final class JvmClaim implements AutoCloseable {
  private final Optional<FileChannel> channel;

  private JvmClaim(Optional<FileChannel> channel) {
    this.channel = channel;
  }

  /**
   * Claims a folder; empty if this JVM has claimed it already. If the file system cannot lock a
   * folder, the claim holds nothing, and the {@link FolderLock} alone refuses a second user.
   */
  static Optional<JvmClaim> tryTake(Path folder) throws IOException {
    JvmClaim claim = new JvmClaim(Optional.empty());
    try {
      FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ);
      claim = new JvmClaim(Optional.of(channel));
      channel.tryLock(0, Long.MAX_VALUE, true);
      return Optional.of(claim);
    } catch (OverlappingFileLockException e) {
      claim.close();
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(claim);
    }
  }

  @Override
  public void close() throws IOException {
    if (channel.isPresent()) {
      channel.get().close();
    }
  }
}
