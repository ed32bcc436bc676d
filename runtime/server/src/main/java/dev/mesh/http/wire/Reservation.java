package dev.mesh.http.wire;

import dev.mesh.http.api.Problem;

/** The share that one exchange holds of the server's memory for requests. Thread-safe. */
public final class Reservation {
  private final Quota memory;
  private long heldBytes;
  private boolean isClosed;

  Reservation(Quota memory) {
    this.memory = memory;
  }

  /**
   * Reserves memory until the exchange ends.
   *
   * @throws Problem if the memory is not free now, or never will be
   */
  public void add(long bytes) {
    if (bytes > 0 && !tryAdd(bytes)) {
      throw exhausted();
    }
  }

  /**
   * Reserves memory if it is free, and returns whether it was.
   *
   * @throws Problem if the memory never will be free
   */
  public synchronized boolean tryAdd(long bytes) {
    checkFits(heldBytes + bytes);
    if (isClosed || !memory.tryTake(bytes)) {
      return false;
    }
    heldBytes += bytes;
    return true;
  }

  /**
   * Checks memory that is needed only for a moment on the event loop.
   *
   * @throws Problem if it is more than the server has for all requests
   */
  public void checkFits(long bytes) {
    if (bytes > memory.total()) {
      throw new Problem(
          413,
          "too-large",
          ("this request needs %d MB of memory, and this peer has %d MB for all requests; send less"
                  + " at once, or give the peer a larger heap")
              .formatted(bytes >> 20, memory.total() >> 20));
    }
  }

  /**
   * Reserves memory for bytes that wait to be sent, and returns whether they may be sent.
   *
   * @param mayRefuse whether the client can ask for the bytes again
   */
  synchronized boolean addResponse(long bytes, boolean mayRefuse) {
    // A response larger than all the memory is sent if nothing else is, because it exists already.
    long counted = Math.min(bytes, memory.total());
    if (isClosed) {
      return false;
    } else if (!mayRefuse) {
      memory.take(counted);
    } else if (!memory.tryTake(counted)) {
      return false;
    }
    heldBytes += counted;
    return true;
  }

  /** Gives memory back before the exchange ends. */
  public synchronized void release(long bytes) {
    long released = Math.min(bytes, heldBytes);
    heldBytes -= released;
    memory.release(released);
  }

  synchronized void close() {
    isClosed = true;
    release(heldBytes);
  }

  static Problem exhausted() {
    return new Problem(
        429,
        "too-much",
        "other requests use up this peer's memory for requests; try again soon, or ask another peer");
  }
}
