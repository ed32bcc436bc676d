package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ended.PageInfo;
import dev.mesh.protocols.tasks.history.SharedValue;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.queues.LimitKey;
import dev.mesh.protocols.tasks.queues.Limits;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.table.DefectIndex;
import dev.mesh.protocols.tasks.table.Failures;
import dev.mesh.protocols.tasks.table.KindTable;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.SharedResults;
import dev.mesh.protocols.tasks.workflows.Dependencies;
import dev.mesh.protocols.tasks.workflows.WatcherNames;
import dev.mesh.protocols.tasks.workflows.Watchers;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** What holds in a {@link LedgerState} after every entry. The check reads the whole ledger. */
final class Invariants {
  private final LedgerState state;
  private final List<TaskRow> tasks = new ArrayList<>();

  Invariants(LedgerState state) {
    this.state = state;
    state.forEachTask(tasks::add);
  }

  void check() {
    checkEqual(
        "tasks with different ids",
        tasks.stream().map(TaskRow::id).distinct().count(),
        (long) tasks.size());
    checkTokens();
    checkCounts();
    checkEqual(
        "tasks that wait for a fix",
        state.defects.counts(),
        tasks.stream()
            .filter(it -> DefectIndex.has(it.record()))
            .collect(Collectors.groupingBy(TaskRow::kind, Collectors.counting())));
    new KeySpaceInvariants(state, tasks).check();
    checkGroups();
    checkLines();
    checkLimits();
    new QueueInvariants(state, tasks).check();
    new EndingInvariants(state, tasks).check();
    tasks.forEach(this::checkWatches);
  }

  /** No two tasks have the same fencing token, and none has a token of the future. */
  private void checkTokens() {
    List<Long> tokens =
        state.heldTasks().stream().map(it -> it.award().orElseThrow().token()).toList();
    checkEqual("held tasks with different tokens", Set.copyOf(tokens).size(), tokens.size());
    require(tokens.stream().allMatch(it -> it <= state.token), () -> "a token is not issued yet");
  }

  /** The kept counts are those of the tasks and the pages. */
  private void checkCounts() {
    KindTable found = new KindTable();
    tasks.forEach(it -> found.add(it.kind(), it.record()));
    sharers()
        .forEach((it, count) -> {
          checkEqual(
              "sharers of " + it, (long) state.shared.sharers(it.getKey(), it.getValue()), count);
          found.add(it.getKey(), Counter.OPEN_BYTES, it.getValue().length());
        });
    for (PageInfo page : state.ended.keptPages().values()) {
      page.summary()
          .tallies()
          .forEach(it -> found.add(it.kind(), Counter.of(it.end()), it.tasks()));
    }
    new SpaceInvariants(state, tasks, found).check();
    checkEqual("kinds", state.kinds.names(), found.names());
    for (String kind : found.names()) {
      for (Counter it : EnumSet.range(Counter.WAITING, Counter.FAILED_BYTES)) {
        checkEqual(it + " of " + kind, state.kinds.get(kind, it), found.get(kind, it));
      }
    }
    checkEqual(
        "failed tasks that will be dropped",
        state.failures.oldest(Integer.MAX_VALUE).stream()
            .map(Failures.Failure::id)
            .collect(Collectors.toSet()),
        tasks.stream()
            .filter(it -> it.record().isFailedOrStuck() && !it.needsOperator())
            .map(TaskRow::id)
            .collect(Collectors.toSet()));
  }

  /** Counts the tasks that share each result, by kind and result. */
  private Map<Map.Entry<String, SharedValue>, Long> sharers() {
    return tasks.stream()
        .flatMap(
            task -> SharedResults.valuesOf(task).stream().map(it -> Map.entry(task.kind(), it)))
        .collect(Collectors.groupingBy(it -> it, Collectors.counting()));
  }

  /** A group counts its open tasks. */
  private void checkGroups() {
    Map<String, Integer> open = new TreeMap<>();
    for (TaskRow task : tasks) {
      task.spec()
          .group()
          .filter(any -> task.record().isOpen())
          .ifPresent(name -> open.merge(name, 1, Integer::sum));
    }
    Map<String, Integer> counted = new TreeMap<>();
    state.groups.forEach((name, group) -> counted.put(name, group.open()));
    counted.values().removeIf(count -> count == 0);
    checkEqual("open tasks of groups", counted, open);
  }

  /** The lines have the places of the tasks and of the limits, and no others. */
  private void checkLines() {
    Set<Place> expected = new HashSet<>();
    tasks.forEach(task -> expected.addAll(task.places()));
    limitKeys().values().forEach(key -> expected.addAll(key.shown()));
    Set<Place> found = new HashSet<>();
    state.table.inHeap().forEach(task -> found.addAll(task.places()));
    for (Line line : state.lines.stored()) {
      state
          .lines
          .read(line, Position.FIRST, Integer.MAX_VALUE)
          .forEach(it -> found.add(new Place(line, it)));
    }
    checkEqual("places", found, expected);
  }

  /** A limit counts the tasks and tickets that hold a permit, and those that need one. */
  private void checkLimits() {
    Map<String, Long> holders = new TreeMap<>();
    Map<String, Long> queued = new TreeMap<>();
    for (TaskRow task : tasks) {
      Optional<Limit> limit = task.limit().filter(state.limits::isCountedHere);
      if (limit.isPresent() && (task.permit().isHeld() || task.turn().isPresent())) {
        (task.permit().isHeld() ? holders : queued).merge(rowOf(limit.get()), 1L, Long::sum);
      }
      for (int i = 0; i < task.seat().permits().size(); i++) {
        TaskRow.Permit permit = task.seat().permits().get(i);
        if (permit.ticket() == 0 && !permit.equals(TaskRow.Permit.USED)) {
          holders.merge(rowOf(task.firstLimits().get(i)), 1L, Long::sum);
        }
      }
    }
    state.rows.forEach(
        Table.TICKETS.key(),
        (key, value) -> {
          Limits.Ticket it = Limits.Ticket.fromBytes(value);
          (it.isGranted() ? holders : queued).merge(rowOf(it.limit()), 1L, Long::sum);
        });
    limitKeys()
        .forEach((name, key) -> {
          checkEqual("holders of " + name, (long) key.holders(), holders.getOrDefault(name, 0L));
          checkEqual("tasks that need " + name, key.tasks(), queued.getOrDefault(name, 0L));
          holders.remove(name);
          queued.remove(name);
        });
    require(holders.isEmpty() && queued.isEmpty(), () -> "no rows for " + holders + ", " + queued);
  }

  private String rowOf(Limit limit) {
    return state.limitKeys().read(limit).name();
  }

  private Map<String, LimitKey> limitKeys() {
    Key table = Table.LIMITS.key();
    return state.rows.first(table, Integer.MAX_VALUE).stream()
        .map(row -> row.key().endingAfter(table, 0))
        .collect(Collectors.toMap(name -> name, name -> new LimitKey(state.rows, name)));
  }

  /** A task that waits for another task of this ledger will be told of its end. */
  private void checkWatches(TaskRow task) {
    boolean isLinked =
        state.rows.get(Dependencies.unlinkedKey(task.id())).isEmpty() && !state.mail.hasWorkLeft();
    if (task.record().isOpen() && task.waits().failed().isEmpty() && isLinked) {
      for (String other : task.waits().tasks()) {
        boolean watches =
            state.rows.get(Watchers.of(other).endingIn(WatcherNames.of(task))).isPresent();
        boolean willEnd =
            state.watchers.isTelling(other)
                || state
                    .findBrief(other)
                    .filter(it -> it.record().isOpen() && it.isWatched())
                    .isPresent();
        require(
            !state.entry.ledger().keeps(other) || (watches && willEnd),
            () -> task.id() + " waits for ever for " + other);
      }
    }
  }

  static <T> void checkEqual(String what, T kept, T found) {
    require(kept.equals(found), () -> "%s: %s, but should be %s".formatted(what, kept, found));
  }

  static void require(boolean holds, Supplier<String> otherwise) {
    if (!holds) {
      throw new IllegalStateException(otherwise.get());
    }
  }
}
