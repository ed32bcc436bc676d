package dev.mesh.task.builtin;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.failures.Failures;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * One output stream of a command. A thread reads the stream to its end, so that the command never
 * blocks, and keeps the beginning and the end. Thread-safe.
 */
final class CapturedStream implements AutoCloseable {
  /** The number of bytes that are kept without a file. */
  static final int HEAP_BYTES = 256 * 1024;

  static final int TAIL_BYTES = 1_024;

  private static final long POLL_MILLIS = 100;
  private static final int MAX_IDLE_POLLS = 20;

  /** A short command would otherwise spend much of its time on two new threads. */
  private static final Executor READERS = Executors.newCachedThreadPool(CapturedStream::newReader);

  private final long maxBytes;
  private final Spool kept = new Spool(HEAP_BYTES);
  private final CountDownLatch ended = new CountDownLatch(1);
  private byte[] tail = new byte[0];
  private long size;
  private Optional<String> fault = Optional.empty();
  private boolean isFrozen;

  /**
   * @param maxBytes the length of the beginning that is kept
   */
  CapturedStream(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Starts to read.
   *
   * @param listener gets all text as it arrives
   */
  void start(InputStream stream, Consumer<String> listener) {
    READERS.execute(() -> drain(stream, listener));
  }

  private static Thread newReader(Runnable work) {
    Thread reader = new Thread(null, work, "mesh-exec-output", 0, false);
    reader.setDaemon(true);
    return reader;
  }

  private void drain(InputStream stream, Consumer<String> listener) {
    InputStream copying =
        new FilterInputStream(stream) {
          @Override
          public int read(byte[] bytes, int offset, int max) throws IOException {
            int length = in.read(bytes, offset, max);
            return length < 0 || keep(bytes, offset, length) ? length : -1;
          }
        };
    char[] chunk = new char[8192];
    try (Reader text = new InputStreamReader(copying, UTF_8)) {
      for (int length = text.read(chunk); length >= 0; length = text.read(chunk)) {
        listener.accept(new String(chunk, 0, length));
      }
    } catch (IOException e) {
      fail(e);
    } finally {
      ended.countDown();
    }
  }

  /** Returns false if no more bytes are wanted. */
  private synchronized boolean keep(byte[] bytes, int offset, int length) {
    if (isFrozen) {
      return false;
    }
    size += length;
    int added = Math.min(length, TAIL_BYTES);
    int old = Math.min(tail.length, TAIL_BYTES - added);
    tail = Arrays.copyOfRange(tail, tail.length - old, tail.length + added);
    System.arraycopy(bytes, offset + length - added, tail, old, added);
    try {
      if (fault.isEmpty()) {
        kept.append(bytes, offset, (int) Math.min(length, maxBytes - kept.size()));
      }
    } catch (IOException e) {
      fail(e);
    }
    return true;
  }

  private synchronized void fail(IOException why) {
    if (!isFrozen) {
      fault = Optional.of(Failures.describe(why));
    }
  }

  /**
   * Waits for the rest of the stream, after the command has exited. A daemon that the command has
   * started may hold the pipe open, so the wait ends after about two seconds. It counts polls
   * instead of time, so that neither a pause of the peer nor a slow disk cuts the output.
   */
  void awaitEnd() throws InterruptedException {
    for (int polls = 0; polls < MAX_IDLE_POLLS && !isFrozen(); polls++) {
      if (ended.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        break;
      }
    }
    freeze();
  }

  /** Also waits while the reader writes, because the reader then holds this object's lock. */
  private synchronized boolean isFrozen() {
    return isFrozen;
  }

  private synchronized void freeze() {
    isFrozen = true;
  }

  /** Returns the number of bytes that the command has written. */
  synchronized long size() {
    return size;
  }

  /** Returns why the stream could not be read or kept. */
  synchronized Optional<String> fault() {
    return fault;
  }

  /** Returns {@code max} bytes from a position on, or fewer at the end of what is kept. */
  synchronized byte[] read(long from, int max) {
    return kept.read(from, max);
  }

  /** Returns up to {@code max} bytes from the end. A cut never falls inside a UTF-8 character. */
  synchronized byte[] tail(int max) {
    int from = Math.max(0, tail.length - max);
    boolean isCut = tail.length - from < size;
    for (int i = 0; isCut && i < 3 && from < tail.length && (tail[from] & 0xc0) == 0x80; i++) {
      from++;
    }
    return Arrays.copyOfRange(tail, from, tail.length);
  }

  @Override
  public synchronized void close() {
    isFrozen = true;
    kept.close();
  }
}
