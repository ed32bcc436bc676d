package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Knows which worker has cached the history of a waiting task, so that its next award has only what
 * is new. {@link Reservations} lets the task wait for that worker.
 *
 * <p>A task is followed from the moment at which a run gets its history. It is dropped when
 * anything happens to it that a worker could not add to its copy, such as a repair. A task that is
 * not followed, as after a change of the leader, costs its next run the whole history and nothing
 * more.
 */
public final class WorkerCaches {
  private static final int MAX_TASKS = 20_000;

  /** The latest run of a task, and what its worker has. */
  private static final class Copy {
    final Award run;

    /** The size of the history that the run has got. */
    final int bytes;

    final boolean isFromCache;

    /** The sizes of the entries that were replaced since, by their positions. */
    final SortedMap<Integer, Integer> replaced = new TreeMap<>();

    /** The number of the cached entries, once the run has ended with a wait. */
    Optional<Integer> size = Optional.empty();

    boolean isKept;

    /** False once the task has waited for that worker in vain. */
    boolean isPreferred = true;

    Copy(TaskRecord task, boolean isFromCache) {
      this.run = task.award().orElseThrow();
      this.bytes = task.history().bytes();
      this.isFromCache = isFromCache;
    }
  }

  /**
   * A worker that has cached a history.
   *
   * @param savedBytes how much smaller the award is for this worker
   * @param isKept whether the run itself is alive there
   */
  record Holder(WorkerId worker, int savedBytes, boolean isKept) {}

  private final LedgerState state;

  /** The task with the oldest award is first. */
  private final Map<String, Copy> copies = new LinkedHashMap<>();

  WorkerCaches(LedgerState state) {
    this.state = state;
  }

  /** Returns a name that all claims of one program share, and no other worker has. */
  static String nameOf(WorkerId worker) {
    return worker.peer().value()
        + "@"
        + worker.session().orElseGet(() -> "" + worker.incarnation());
  }

  Optional<Holder> holderOf(String id) {
    return Optional.ofNullable(copies.get(id))
        .filter(it -> it.size.isPresent() && it.isPreferred)
        .map(it -> {
          int replaced = it.replaced.values().stream().mapToInt(Integer::intValue).sum();
          return new Holder(it.run.worker(), Math.max(0, it.bytes - replaced), it.isKept);
        });
  }

  void stopPreferring(String id) {
    Optional.ofNullable(copies.get(id)).ifPresent(it -> it.isPreferred = false);
  }

  /** Returns whether the latest award of a task has used its worker's cache. */
  boolean isFromCache(String id) {
    Copy copy = copies.get(id);
    return copy != null && copy.isFromCache;
  }

  /** Returns the award that was just committed, without the entries that its worker has. */
  AwardedTask awardOf(TaskRecord task) {
    Optional<AwardedTask> brief =
        Optional.ofNullable(copies.remove(task.id()))
            .filter(it -> it.size.isPresent() && wakes(task.award().orElseThrow(), it.run))
            .flatMap(it -> briefAward(task, it));
    if (!task.history().entries().isEmpty()) {
      follow(task, brief.isPresent());
    }
    return brief.orElseGet(() -> state.awardOf(task));
  }

  private static boolean wakes(Award next, Award last) {
    return next.attempt() == last.attempt() + 1
        && next.wakeUps() == last.wakeUps() + 1
        && nameOf(next.worker()).equals(nameOf(last.worker()));
  }

  private Optional<AwardedTask> briefAward(TaskRecord task, Copy copy) {
    History history = task.history();
    int size = copy.size.orElseThrow();
    List<Integer> positions = List.copyOf(copy.replaced.headMap(size).keySet());
    List<HistoryEntry> entries = new ArrayList<>();
    entries.add(new CachedPart(copy.run.token(), size, positions).toEntry());
    positions.forEach(it -> entries.add(history.entries().get(it)));
    int room = state.bounds().pageBytes() - entries.stream().mapToInt(History::bytesOf).sum();
    if (room < 0) {
      return Optional.empty();
    }
    List<HistoryEntry> news = history.page(size, room);
    entries.addAll(state.shared().forHandler(task, news));
    return Optional.of(
        AwardedTask.of(task, List.of(), state.seedOf(task))
            .with(entries, size + news.size() < history.entries().size()));
  }

  /** Notes that the present run of a task reads the history. */
  public void reads(TaskRecord task, int from) {
    if (from == 0 && !isFollowed(task)) {
      follow(task, false);
    }
  }

  /** Notes that the present run of a task ends with a wait, and that all its commands count. */
  void waits(TaskRecord task, List<StepCommand> commands) {
    for (StepCommand command : commands) {
      if (command instanceof StepCommand.Store it && it.kind() == EntryKind.CACHED) {
        Optional<Integer> size =
            CachedPart.sizeIn(it.value()).filter(count -> count <= task.history().entries().size());
        size.ifPresent(count -> reads(task, count)); // a run that has read nothing misses nothing
        if (isFollowed(task)) {
          copies.get(task.id()).size = size;
          copies.get(task.id()).isKept = CachedPart.isKept(it.value());
        }
      }
    }
  }

  private boolean isFollowed(TaskRecord task) {
    Copy copy = copies.get(task.id());
    return copy != null && copy.run.token() == task.award().orElseThrow().token();
  }

  private void follow(TaskRecord task, boolean isFromCache) {
    if (state.has(Behaviour.CACHED_HISTORIES)) {
      copies.put(task.id(), new Copy(task, isFromCache));
      if (copies.size() > MAX_TASKS) {
        copies.remove(copies.keySet().iterator().next());
      }
    }
  }

  /** Follows a task that an entry has replaced or removed. */
  void changed(TaskRow before, Optional<TaskRow> after) {
    Copy copy = copies.get(before.id());
    if (copy != null
        && !after.map(it -> mayKeep(copy, before.record(), it.record())).orElse(false)) {
      copies.remove(before.id());
    }
  }

  /** Notes the entries that a change has replaced, and returns false if it has done more. */
  private static boolean mayKeep(Copy copy, TaskRecord before, TaskRecord after) {
    List<HistoryEntry> entries = after.history().entries();
    if (!after.isOpen()
        || after.order() != before.order()
        || entries.size() < before.history().entries().size()
        || !after.content().payload().equals(before.content().payload())) {
      return false;
    }
    for (int position : after.history().changedSince(before.history())) {
      HistoryEntry next = entries.get(position);
      if (!isReplaceable(next)
          || !next.name().equals(before.history().entries().get(position).name())) {
        return false;
      }
      copy.replaced.put(position, History.bytesOf(next));
    }
    return true;
  }

  private static boolean isReplaceable(HistoryEntry entry) {
    EntryKind kind = entry.kind();
    return kind.has(Trait.REPLACING)
        || kind == EntryKind.NEXT_TASK
        || (kind == EntryKind.NEXT_PAYLOAD && entry.largeBytes() == 0);
  }
}
