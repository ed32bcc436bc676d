package dev.mesh.task.failure;

import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.util.Optional;

/**
 * The filter that {@code jdk.serialFilter} gives a stream. A stream's own filter replaces it, so it
 * must be asked as well.
 */
record JvmFilter(Optional<ObjectInputFilter> filter) {
  private record Question(
      Class<?> serialClass, long arrayLength, long depth, long references, long streamBytes)
      implements ObjectInputFilter.FilterInfo {}

  /** Returns the filter of a stream that has set none of its own yet. */
  static JvmFilter of(ObjectInputStream stream) {
    return new JvmFilter(Optional.ofNullable(stream.getObjectInputFilter()));
  }

  /** Throws {@link UnreadableFailure} if the filter rejects a class. */
  void checkClass(Class<?> type) {
    check(new Question(type, -1, 1, 1, 0));
  }

  void check(ObjectInputFilter.FilterInfo next) {
    ObjectInputFilter.Status status =
        filter.isEmpty() ? ObjectInputFilter.Status.UNDECIDED : filter.get().checkInput(next);
    if (status == null || status == ObjectInputFilter.Status.REJECTED) {
      throw new UnreadableFailure(
          "jdk.serialFilter rejects "
              + (next.serialClass() == null ? "its size" : next.serialClass().getTypeName()),
          "let that filter accept it",
          null);
    }
  }
}
