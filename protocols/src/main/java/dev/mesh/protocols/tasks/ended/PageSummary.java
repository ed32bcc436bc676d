package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ListCall.Filter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a page of {@link EndedTasks} holds, so that a list can skip the page. Immutable.
 *
 * @param tallies the number of records for each kind and end
 * @param groups the hash codes of the task groups, four bytes each
 * @param firstSubmitted the earliest submission, by the wall clock
 * @param ids see {@link IdPrefixes}
 */
public record PageSummary(
    List<Tally> tallies, Bytes groups, long firstSubmitted, long lastSubmitted, Bytes ids) {
  static final PageSummary EMPTY = new Builder().build();

  /** The number of tasks of one kind that have ended in one way. */
  public record Tally(String kind, Status end, int tasks) {}

  /** Collects the summary of a growing page. */
  static final class Builder {
    private record Sort(String kind, Status end) {}

    private final Map<Sort, Integer> tallies = new LinkedHashMap<>();
    private final Set<Integer> groups = new TreeSet<>();
    private final List<String> ids = new ArrayList<>();
    private long firstSubmitted = Long.MAX_VALUE;
    private long lastSubmitted = Long.MIN_VALUE;

    void add(TaskRecord ended, String kind) {
      tallies.merge(new Sort(kind, ended.end().orElseThrow().status()), 1, Integer::sum);
      ended.content().readGroup().ifPresent(group -> groups.add(group.hashCode()));
      ids.add(ended.id());
      firstSubmitted = Math.min(firstSubmitted, ended.submittedAt());
      lastSubmitted = Math.max(lastSubmitted, ended.submittedAt());
    }

    PageSummary build() {
      List<Tally> all = new ArrayList<>();
      tallies.forEach((sort, tasks) -> all.add(new Tally(sort.kind(), sort.end(), tasks)));
      BinaryWriter codes = new BinaryWriter(groups.size() * Integer.BYTES);
      groups.forEach(codes::i32);
      return new PageSummary(all, codes.done(), firstSubmitted, lastSubmitted, IdPrefixes.of(ids));
    }
  }

  /** Returns false if no task of the page matches the kind, state and group of a filter. */
  boolean mayMatch(Filter filter) {
    return tallies.stream()
            .anyMatch(it -> filter.accepts(Phase.of(it.end())) && filter.acceptsKind(it.kind()))
        && filter.group().map(this::mayHaveGroup).orElse(true);
  }

  private boolean mayHaveGroup(String group) {
    for (BinaryReader in = new BinaryReader(groups); in.hasMore(); ) {
      if (in.i32() == group.hashCode()) {
        return true;
      }
    }
    return false;
  }

  void writeTo(BinaryWriter out) {
    out.list(tallies, (it, to) -> to.text(it.kind()).constant(it.end()).i32(it.tasks()));
    out.bytes(groups).i64(firstSubmitted).i64(lastSubmitted).bytes(ids);
  }

  /** Reads a summary that shares no bytes with its row. */
  static PageSummary readFrom(BinaryReader in) {
    List<Tally> tallies =
        in.list(it -> new Tally(it.text(), it.constant(Status.values()), it.i32()));
    Bytes groups = Bytes.wrap(in.bytes().toArray());
    return new PageSummary(tallies, groups, in.i64(), in.i64(), Bytes.wrap(in.bytes().toArray()));
  }
}
