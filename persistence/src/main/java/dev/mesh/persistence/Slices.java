package dev.mesh.persistence;

import dev.mesh.protocols.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.japi.Pair;

/**
 * Decides which group keeps which persistence id. Pekko hashes each id to a number, called its
 * slice. The slices are divided into equal ranges, and range {@code r}, counted from 0, belongs to
 * group {@code r + 1}. Group 0 keeps no persistence ids.
 */
public final class Slices {
  /** The number of slices, fixed by Pekko. */
  public static final int COUNT = 1024;

  private Slices() {}

  /** Returns the slice of an id, as Pekko's {@code Persistence.sliceForPersistenceId} does. */
  public static int sliceOf(String persistenceId) {
    return Math.abs(persistenceId.hashCode() % COUNT);
  }

  /**
   * Returns the group that keeps {@code persistenceId}.
   *
   * @param groups how many groups share the slices, 1 to {@link #COUNT}
   */
  public static GroupId groupOf(String persistenceId, int groups) {
    return groupOfSlice(sliceOf(persistenceId), groups);
  }

  /**
   * Returns the groups that keep the slices from {@code minSlice} to {@code maxSlice}, both
   * included.
   */
  public static List<GroupId> groupsOf(int minSlice, int maxSlice, int groups) {
    return IntStream.rangeClosed(
            groupOfSlice(minSlice, groups).value(), groupOfSlice(maxSlice, groups).value())
        .mapToObj(GroupId::new)
        .toList();
  }

  /**
   * Returns equal ranges of slices, each as its first and its last slice.
   *
   * @param numberOfRanges must divide {@link #COUNT}
   */
  public static List<Pair<Integer, Integer>> ranges(int numberOfRanges) {
    if (numberOfRanges < 1 || COUNT % numberOfRanges != 0) {
      throw new IllegalArgumentException(
          numberOfRanges + " ranges do not divide the " + COUNT + " slices evenly");
    }
    int size = COUNT / numberOfRanges;
    List<Pair<Integer, Integer>> ranges = new ArrayList<>();
    for (int min = 0; min < COUNT; min += size) {
      ranges.add(Pair.create(min, min + size - 1));
    }
    return ranges;
  }

  private static GroupId groupOfSlice(int slice, int groups) {
    if (groups < 1 || groups > COUNT) {
      throw new IllegalArgumentException(
          "the number of Raft groups is " + groups + "; give 1 to " + COUNT);
    }
    return new GroupId(1 + slice * groups / COUNT);
  }
}
