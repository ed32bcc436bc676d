package dev.mesh.task.builtin;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/**
 * A growing sequence of bytes. The first bytes are in the heap, and the others in a temporary file.
 * On Unix the file has no name, so even a killed process leaves nothing behind. Not thread-safe.
 */
public final class Spool implements AutoCloseable {
  private final int heapBytes;
  private final ByteArrayOutputStream start = new ByteArrayOutputStream(0);
  private FileChannel rest;
  private long size;

  public Spool(int heapBytes) {
    this.heapBytes = heapBytes;
  }

  public void append(byte[] bytes, int offset, int length) throws IOException {
    int inHeap = Math.min(length, heapBytes - start.size());
    start.write(bytes, offset, inHeap);
    size += inHeap;
    ByteBuffer left = ByteBuffer.wrap(bytes, offset + inHeap, length - inHeap);
    while (left.hasRemaining()) {
      size += file().write(left);
    }
  }

  private FileChannel file() throws IOException {
    if (rest == null) {
      rest =
          FileChannel.open(
              Files.createTempFile("mesh-output-", ""),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    }
    return rest;
  }

  public long size() {
    return size;
  }

  /** Returns {@code max} bytes from a position on, or fewer at the end. */
  public byte[] read(long from, int max) {
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.max(0, Math.min(max, size - from)));
    if (from < start.size()) {
      bytes.put(
          start.toByteArray(), (int) from, Math.min(bytes.capacity(), start.size() - (int) from));
    }
    try {
      while (bytes.hasRemaining()) {
        if (rest.read(bytes, from + bytes.position() - heapBytes) < 0) {
          throw new EOFException("it is too short");
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the temporary file of a command's output", e);
    }
    return bytes.array();
  }

  @Override
  public void close() {
    try {
      if (rest != null) {
        rest.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close the temporary file of a command's output", e);
    }
  }
}
