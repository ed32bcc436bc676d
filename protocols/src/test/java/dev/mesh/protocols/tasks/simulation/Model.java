package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The tasks of all ledgers as they should be. The model uses no rule of the ledger. */
final class Model {
  /** The kinds that have had the rules of release 0.4 at any time. */
  final Set<String> kindsOnceOf04 = new HashSet<>();

  /** The number of changes that all ledgers have committed. */
  long time;

  /** All tasks that were ever accepted, oldest first. */
  final List<ModelTask> all = new ArrayList<>();

  /** The ended tasks under the ids to which later tasks have moved them. No call names these. */
  final List<ModelTask> earlier = new ArrayList<>();

  final Set<ModelTask> open = new LinkedHashSet<>();

  // What callers have asked for. A late copy of such a call may take effect at any time.
  final Set<String> cancelledIds = new HashSet<>();
  final Set<String> undoneIds = new HashSet<>();
  final Set<String> cancelledGroups = new HashSet<>();
  final Set<String> assignedIds = new HashSet<>();
  final Set<String> claimedIds = new HashSet<>();

  /** The preview of each repair, and the repairs that were done, by {@link Repair#by}. */
  final Map<String, RepairPlan> previews = new HashMap<>();

  final Set<String> repairs = new HashSet<>();

  /** The requests to start an id again that have counted. */
  final Set<String> requests = new HashSet<>();

  /** The proxies of the children with keys, by the ids of these children. */
  final Map<String, ModelTask> proxies = new HashMap<>();

  private final Map<String, List<ModelTask>> byId = new HashMap<>();

  /** Returns the latest task with this id, unless that task was deleted. */
  Optional<ModelTask> find(String id) {
    return latest(id).filter(it -> !it.isDeleted);
  }

  Optional<ModelTask> latest(String id) {
    List<ModelTask> tasks = withId(id);
    return tasks.isEmpty() ? Optional.empty() : Optional.of(tasks.get(tasks.size() - 1));
  }

  List<ModelTask> withId(String id) {
    return byId.getOrDefault(id, List.of());
  }

  /** Returns the ends that an id has had at any moment since {@code since}. */
  Stream<ModelTask.Ending> endingsSince(String id, long since) {
    return withId(id).stream().flatMap(it -> it.endings.stream()).filter(it -> it.until >= since);
  }

  void add(ModelTask task) {
    latest(task.id).ifPresent(old -> old.end.until = time);
    latest(task.id).ifPresent(old -> old.isDeleted = true);
    byId.computeIfAbsent(task.id, any -> new ArrayList<>()).add(task);
    all.add(task);
    open.add(task);
  }

  void addEarlier(ModelTask task) {
    find(task.id).ifPresent(old -> old.isDeleted = true);
    byId.computeIfAbsent(task.id, any -> new ArrayList<>()).add(task);
    earlier.add(task);
  }

  void end(ModelTask task, Status status, Bytes output) {
    task.end = new ModelTask.Ending(status, output);
    task.endings.add(task.end);
    task.isHeld = false;
    task.acceptsReports = false;
    open.remove(task);
  }

  void reopen(ModelTask task) {
    task.end.until = time;
    task.end = null;
    task.failures = 0;
    task.losses = 0;
    task.retryAt = 0;
    task.isAbandoned = false;
    task.isInCancelledGroup = false;
    task.isBehindCancelledTask = false;
    task.isDropped = false;

    open.add(task);
  }

  /** Deletes a task with its clean-up and its notification. None of them may be open. */
  void delete(String id) {
    Stream.of(id, id + ":cleanup", id + ":" + Plan.NOTIFY)
        .flatMap(it -> find(it).stream())
        .forEach(task -> {
          assertFalse(task.isOpen(), () -> task + " is deleted");
          task.isDeleted = true;
        });
  }

  /** Counts the predecessors that a task may have seen end without completing. */
  long countFailedPredecessors(ModelTask task) {
    return task.spec.after().tasks().stream()
        .distinct()
        .filter(
            id -> endingsSince(id, task.acceptedAt).anyMatch(it -> it.status != Status.COMPLETED))
        .count();
  }
}
