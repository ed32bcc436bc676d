package dev.mesh.task.schedule.rules;

/** The times from {@code first} to {@code last}, both included, in milliseconds since 1970. */
public record Span(long first, long last) {
  public static final Span EMPTY = new Span(0, Long.MIN_VALUE);

  boolean isEmpty() {
    return last < first;
  }

  /** Returns the shortest span that covers this span and another one. */
  Span including(Span other) {
    if (other.isEmpty()) {
      return this;
    }
    return isEmpty() ? other : new Span(Math.min(first, other.first), Math.max(last, other.last));
  }

  /** Returns the part of this span that is not before {@code time}. */
  Span from(long time) {
    return last >= time ? new Span(Math.max(first, time), last) : EMPTY;
  }

  boolean contains(long time) {
    return first <= time && time <= last;
  }
}
