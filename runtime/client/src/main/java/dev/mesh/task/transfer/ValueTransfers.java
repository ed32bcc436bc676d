package dev.mesh.task.transfer;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import java.lang.ref.WeakReference;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** Turns the large values of one run into references, and back. Thread-safe. */
public final class ValueTransfers {
  /**
   * The large values in the ledger of a task. Any thread of the run may call. A {@code
   * CancellationException} says that the run is over, and any other exception fails the attempt.
   */
  public interface Store {
    /** Returns whether the mesh stores notes and large values, which peers of 0.3 refuse. */
    boolean takesNotes();

    /** Returns when the ledger has all pieces of a value. */
    default LargeValue putValue(Bytes content) throws InterruptedException {
      throw new UnsupportedOperationException("this worker stores no large values");
    }

    default Bytes getValue(LargeValue value) throws InterruptedException {
      throw new UnsupportedOperationException("this worker reads no large values");
    }
  }

  private record Known(LargeValue value, Bytes content) {}

  private final Store store;
  private final Supplier<Optional<RunRoom>> rooms;
  private final BiFunction<String, Exception, Error> endRun;

  /** Spares the transfer of a value that the handler asks for at once, such as a step's result. */
  private volatile Optional<WeakReference<Known>> latest = Optional.empty();

  /**
   * @param rooms returns the run's present room; empty if the run never waits for room
   * @param endRun gets what has failed and why, and returns what to throw
   */
  public ValueTransfers(
      Store store, Supplier<Optional<RunRoom>> rooms, BiFunction<String, Exception, Error> endRun) {
    this.rooms = rooms;
    this.store = store;
    this.endRun = endRun;
  }

  /** Returns the size of the largest value that the mesh takes now. */
  public int maxBytes() {
    return store.takesNotes() ? LargeValue.MAX_BYTES : LargeValue.PIECE_BYTES;
  }

  /** Returns the end of an error about a value that is too large. */
  public String hint(int bytes) {
    return bytes > maxBytes() && bytes <= LargeValue.MAX_BYTES
        ? ", or upgrade all peers to 0.4"
        : "";
  }

  /** Returns a small value itself, and the reference of a large one when that is stored. */
  public Bytes pack(Bytes content) {
    if (!LargeValue.isNeededFor(content) || !store.takesNotes()) {
      return content;
    }
    return rooms
        .get()
        .filter(any -> content.length() > LargeValue.PIECE_BYTES)
        .map(it -> it.whileStoring(content.length(), () -> put(content)))
        .orElseGet(() -> put(content));
  }

  private Bytes put(Bytes content) {
    LargeValue value;
    try {
      value = store.putValue(content);
    } catch (InterruptedException | RuntimeException e) {
      throw endRun.apply("store a value of %d bytes".formatted(content.length()), e);
    }
    remember(value, content);
    return value.reference();
  }

  /** Returns what was given to {@link #pack}, by any run or sender. */
  public Bytes unpack(Bytes stored) {
    return LargeValue.referredBy(stored)
        .filter(any -> store.takesNotes())
        .map(this::read)
        .orElse(stored);
  }

  private Bytes read(LargeValue value) {
    try {
      Optional<RunRoom> room = rooms.get();
      if (room.isPresent()) {
        room.get().take(value);
      }
      Optional<Known> known = latest.map(WeakReference::get).filter(it -> it.value().equals(value));
      Bytes content = known.isPresent() ? known.get().content() : store.getValue(value);
      remember(value, content);
      return content;
    } catch (InterruptedException | RuntimeException e) {
      throw endRun.apply("read a value of %d bytes".formatted(value.length()), e);
    }
  }

  private void remember(LargeValue value, Bytes content) {
    latest = Optional.of(new WeakReference<>(new Known(value, content)));
  }
}
