package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** The counts of one kind of task. Immutable. */
public final class Counts {
  /** What is counted. The order is part of the binary form. */
  public enum Counter {
    /** Open tasks that no worker holds. */
    WAITING,
    /** Tasks that workers hold. */
    HELD,
    /** The size of the open tasks. */
    OPEN_BYTES,
    /** Ended tasks that are still kept. */
    COMPLETED,
    FAILED,
    CANCELLED,
    EXPIRED,
    /** The size of the failed tasks. */
    FAILED_BYTES,
    /** Tasks that have completed. The totals begin again when no task of the kind is kept. */
    COMPLETED_TOTAL,
    /** Tasks that have failed for good. */
    FAILED_TOTAL,
    /** Attempts that have failed at peers. */
    PEER_FAILURES_TOTAL,
    /** Attempts that have failed at programs outside the mesh. */
    OUTSIDE_FAILURES_TOTAL;

    /** Returns the counter of the kept tasks that have ended in this way. */
    public static Counter of(Status end) {
      return switch (end) {
        case COMPLETED -> COMPLETED;
        case FAILED -> FAILED;
        case CANCELLED -> CANCELLED;
        case EXPIRED -> EXPIRED;
      };
    }
  }

  /** Counts that change. Not thread-safe. */
  @SuppressWarnings("EnumOrdinal")
  public static final class Tally {
    private final long[] values = new long[COUNTERS.size()];

    public long get(Counter counter) {
      return values[counter.ordinal()];
    }

    public void add(Counter counter, long more) {
      values[counter.ordinal()] += more;
    }

    /** Returns whether no task is open or kept. The sizes are 0 then, too. */
    public boolean keepsNoTask() {
      for (int i = 0; i < Counter.COMPLETED_TOTAL.ordinal(); i++) {
        if (values[i] != 0) {
          return false;
        }
      }
      return true;
    }

    public Counts toCounts() {
      return new Counts(values.clone());
    }
  }

  private static final List<Counter> COUNTERS = List.of(Counter.values());

  public static final Counts NONE = new Counts(new long[COUNTERS.size()]);

  private final long[] values;

  private Counts(long[] values) {
    this.values = values;
  }

  @SuppressWarnings("EnumOrdinal")
  public long get(Counter counter) {
    return values[counter.ordinal()];
  }

  public Counts plus(Counts other) {
    long[] sums = new long[values.length];
    Arrays.setAll(sums, i -> values[i] + other.values[i]);
    return new Counts(sums);
  }

  public long open() {
    return get(Counter.WAITING) + get(Counter.HELD);
  }

  public void writeTo(BinaryWriter out) {
    LongStream.of(values).forEach(out::i64);
  }

  public static Counts readFrom(BinaryReader in) {
    long[] values = new long[COUNTERS.size()];
    Arrays.setAll(values, i -> in.i64());
    return new Counts(values);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Counts that && Arrays.equals(values, that.values);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(values);
  }

  @Override
  public String toString() {
    return COUNTERS.stream().map(it -> it + "=" + get(it)).collect(Collectors.joining(", "));
  }
}
