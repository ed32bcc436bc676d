package dev.mesh.persistence.replicated;

import dev.mesh.protocols.GroupId;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.pekko.persistence.query.Offset;
import org.apiguardian.api.API;

/**
 * The offset of a query by slices or by tag: for each group, the commit number of the last event
 * seen. Groups number their events in the order of commits, and all replicas use the same numbers.
 * So an offset means the same at every peer, and no clock is involved.
 *
 * <p>As text an offset looks like {@code 3:1207,4:88}, which means event 1207 of group 3 and event
 * 88 of group 4. Immutable.
 */
@API(status = API.Status.STABLE)
public final class SliceOffset extends Offset {
  /** The offset before the first event. */
  public static final SliceOffset START = new SliceOffset(Collections.emptySortedMap());

  private final SortedMap<Integer, Long> numbers;

  SliceOffset(SortedMap<Integer, Long> numbers) {
    this.numbers = numbers;
  }

  /**
   * Converts the offset that a caller gives to a query.
   *
   * @throws IllegalArgumentException if the offset is from another journal
   */
  public static SliceOffset of(Offset offset) {
    if (offset instanceof SliceOffset known) {
      return known;
    }
    if (offset.equals(Offset.noOffset())) {
      return START;
    }
    throw new IllegalArgumentException(
        ("%s is not an offset of this journal;"
                + " use Offset.noOffset() or an offset of an earlier event")
            .formatted(offset));
  }

  /**
   * Parses the text that {@link #toString} returns.
   *
   * @throws IllegalArgumentException if the text has another form
   */
  public static SliceOffset parse(String text) {
    SortedMap<Integer, Long> numbers = new TreeMap<>();
    if (!text.isEmpty()) {
      for (String part : text.split(",", -1)) {
        int colon = part.indexOf(':');
        try {
          numbers.put(
              Integer.valueOf(part.substring(0, Math.max(colon, 0))),
              Long.valueOf(part.substring(colon + 1)));
        } catch (NumberFormatException e) {
          throw new IllegalArgumentException(
              "'" + text + "' is not an offset; it must look like 3:1207,4:88", e);
        }
      }
    }
    return new SliceOffset(numbers);
  }

  /** Returns the commit number of the last event seen from a group, or 0 if none was seen. */
  public long of(GroupId group) {
    return numbers.getOrDefault(group.value(), 0L);
  }

  /** Returns the commit numbers by group. */
  SortedMap<Integer, Long> numbers() {
    return Collections.unmodifiableSortedMap(numbers);
  }

  SliceOffset with(GroupId group, long number) {
    SortedMap<Integer, Long> next = new TreeMap<>(numbers);
    next.put(group.value(), number);
    return new SliceOffset(next);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof SliceOffset that && numbers.equals(that.numbers);
  }

  @Override
  public int hashCode() {
    return numbers.hashCode();
  }

  @Override
  public String toString() {
    return numbers.entrySet().stream()
        .map((Map.Entry<Integer, Long> each) -> each.getKey() + ":" + each.getValue())
        .collect(Collectors.joining(","));
  }
}
