package dev.mesh.statemachine.inmemory;

import dev.mesh.persistence.machine.GroupView;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Reads a stored state from its parts. Closing the stream also closes the underlying {@link
 * GroupView}.
 */
final class PartsInput extends InputStream {
  private final GroupView view;
  private final int count;
  private int next;
  private ByteBuffer part = ByteBuffer.allocate(0);

  PartsInput(GroupView view) {
    this.view = view;
    Bytes stored = view.get(StatePart.countKey());
    this.count = stored == null ? 0 : StatePart.readCount(stored);
  }

  @Override
  public int read() throws IOException {
    return hasMore() ? part.get() & 0xFF : -1;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (!hasMore()) {
      return -1;
    }
    int fits = Math.min(length, part.remaining());
    part.get(target, offset, fits);
    return fits;
  }

  private boolean hasMore() throws IOException {
    if (!part.hasRemaining() && next < count) {
      Bytes stored = view.get(StatePart.key(next));
      if (stored == null) {
        throw new IOException("part %s of the %s parts is missing".formatted(next, count));
      }
      next++;
      part = stored.buffer();
    }
    return part.hasRemaining();
  }

  @Override
  public void close() {
    view.close();
  }
}
