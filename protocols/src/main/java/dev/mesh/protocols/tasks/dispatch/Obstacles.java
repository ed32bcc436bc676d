package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.RetryRefusals;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.protocols.tasks.workflows.Holds;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Says in words what a task waits for, other than a worker. */
final class Obstacles {
  /** The maximum number of predecessors that are named. */
  private static final int MAX_NAMED = 3;

  private Obstacles() {}

  /** Returns empty if the task could start, provided that its kind is not paused. */
  static Optional<String> of(TaskRow task, LedgerState state, Stamp now) {
    long retryAt = task.record().tries().notBefore();
    long earliest =
        Math.max(task.spec().notBefore(), retryAt > now.steady() ? retryAt + now.offset() : 0);
    Optional<Holds.Tally> holds = state.holds().delaying(task);
    if (task.isProxy()) {
      return Optional.of(
          "it stands in for "
              + ChildProxies.childOf(task.record())
                  .map("task '%s'"::formatted)
                  .orElse("a child with a key"));
    } else if (task.isAbandoned()) {
      return Optional.of(
          task.seat().isUnwanted()
              ? "it is being cancelled"
              : "it is being cancelled with its parent");
    } else if (task.seat().stage() == Seat.Stage.QUEUED) {
      return Optional.of(key(task.spec().serial().orElseThrow().key(), state));
    } else if (!task.waits().tasks().isEmpty()) {
      return Optional.of(otherTasks(task));
    } else if (task.sleepsUntil() > now.steady()) {
      return Optional.of(
          task.kind().equals(WorkerCall.Wanted.VOTE_KIND)
              ? "it waits for votes"
              : handlerWaits(task.record().history(), now));
    } else if (retryAt > now.steady() && holds.isPresent()) {
      return Optional.of(cleanupWaits(holds.get(), Instant.ofEpochMilli(earliest)));
    } else if (earliest > now.wall()) {
      return Optional.of("it starts at " + Instant.ofEpochMilli(earliest) + " or later");
    } else if (!task.waits().unfit().workers().isEmpty()) {

      return Optional.of(
          "it waits for a worker with other code than %s: %s"
              .formatted(
                  String.join(", ", task.waits().unfit().names()),
                  task.record().tries().lastAttempt().map(Tries.Note::text).orElse("")));
    } else if (task.lacksFirstPermits()) {
      return Optional.of(
          "it waits for a permit of limit '%s'"
              .formatted(task.firstLimits().get(task.seat().heldPermits()).key()));
    }
    return state.fullLimitOf(task, now.steady()).map(Obstacles::limit);
  }

  private static String key(String key, LedgerState state) {
    KeyRows keys = state.keys();
    String head = keys.head(key).orElseThrow();
    return keys.isBlocked(key)
        ? "its key '%s' is blocked by the failed task '%s'; %s that task"
            .formatted(key, head, RetryRefusals.waysToUnblock(state, head))
        : "it waits for its key '%s', which task '%s' has".formatted(key, head);
  }

  private static Optional<String> keysOfDeadlock(TaskRow task, LedgerState state) {
    return state
        .find(task.id())
        .flatMap(it -> it.record().history().find(EntryKind.DEADLOCK))
        .map(it -> it.result().asUtf8());
  }

  /** Returns the error of a task that its predecessors keep from running. */
  static String doomed(TaskRow task, LedgerState state) {
    Optional<String> keys = keysOfDeadlock(task, state);
    return keys.isPresent()
        ? "it did not run: it waits for a task that needs '%s', and the tasks that hold these keys wait for it, which is a deadlock; wait for that task from a task without a key"
            .formatted(keys.get().replace(" ", "', '"))
        : "it did not run because task '%s', which it waits for, did not complete; retry that task first"
            .formatted(task.waits().failed().orElseThrow());
  }

  /** Returns the error of a task that has given up its wait for its key. */
  static String gaveUp(TaskRow task, LedgerState state) {
    Serial serial = task.spec().serial().orElseThrow();
    Optional<String> keys = keysOfDeadlock(task, state);
    if (keys.equals(Optional.of(serial.key()))) {
      return "it did not run: it needs the key '%s', which one of its ancestors holds while it waits for this task, which is a deadlock; do not wait for this task, or leave the key out"
          .formatted(serial.key());
    } else if (keys.isPresent()) {
      return "it did not run: it needs the key '%s', and the tasks that hold '%s' wait for each other, which is a deadlock; call these keys from a task without a key"
          .formatted(serial.key(), keys.get().replace(" ", "', '"));
    }
    return "it did not run: it has waited %s ms for the key '%s'%s, while its ancestors hold '%s', which may be a deadlock; call both keys from a task without a key, or allow a longer wait"
        .formatted(
            serial.waitMillis(),
            serial.key(),
            state.keys().head(serial.key()).map(", which task '%s' has"::formatted).orElse(""),
            String.join("', '", serial.heldKeys()));
  }

  private static String cleanupWaits(Holds.Tally holds, Instant latest) {
    List<String> parts = new ArrayList<>();
    if (holds.runs() > 0) {
      parts.add(holds.runs() + (holds.runs() == 1 ? " run" : " runs") + " to stop");
    }
    if (holds.tasks() > 0) {
      parts.add(holds.tasks() + (holds.tasks() == 1 ? " child" : " children") + " to clean up");
    }
    String what =
        parts.isEmpty() ? "the cancel to reach all children" : String.join(" and for ", parts);
    return "it waits for %s, until %s at the latest".formatted(what, latest);
  }

  private static String otherTasks(TaskRow task) {
    List<String> open = task.waits().tasks();
    if (task.record().award().isPresent()) {
      return "its handler waits for task '%s' to end".formatted(open.get(0));
    }
    String names =
        open.stream().limit(MAX_NAMED).map(id -> "'" + id + "'").collect(Collectors.joining(", "));
    String more = open.size() > MAX_NAMED ? " and " + (open.size() - MAX_NAMED) + " more" : "";
    return "it waits for %s %s%s to %s"
        .formatted(
            open.size() == 1 ? "task" : "tasks",
            names,
            more,
            task.spec().after().anyEnd() ? "end" : "complete");
  }

  private static String handlerWaits(History history, Stamp now) {
    Wait wait = history.awaits().orElseThrow();
    List<String> entries = wait.named();
    if (entries.contains(Wait.ROOM)) {
      return "its handler waits for room on the disk for a child (mesh.tasks.max-open-bytes)";
    }
    List<String> events = entries.stream().flatMap(it -> event(it, history).stream()).toList();
    String named = String.join(" or ", events.subList(0, Math.min(MAX_NAMED, events.size())));
    String more = events.size() > MAX_NAMED ? " or " + (events.size() - MAX_NAMED) + " more" : "";
    String until =
        history.until() == Long.MAX_VALUE
            ? ""
            : " until " + Instant.ofEpochMilli(history.until() + now.offset());
    if (wait.isWide()) {
      return "its handler waits for %s%s"
          .formatted(events.isEmpty() ? "many events" : named + " or many other events", until);
    }
    return "its handler " + (events.isEmpty() ? "sleeps" : "waits for " + named + more) + until;
  }

  /** Describes an awaited entry; empty for a plain timer. In a list, a history may be missing. */
  private static Optional<String> event(String entry, History history) {
    Optional<HistoryEntry> start = history.find(EntryKind.START.entry(entry));
    if (EntryKind.SIGNAL.matches(entry)) {
      return Optional.of("the signal '%s'".formatted(EntryNames.signalOf(entry)));
    } else if (EntryKind.of(entry).isChild()) {
      return start
          .map(it -> "task '%s' to end".formatted(Started.Child.of(it).id()))
          .or(() -> Optional.of("a child to end"));
    }
    return start
        .map(it -> Started.Timer.of(it).note())
        .filter(note -> !note.isEmpty())
        .map(note -> "the retry of a step (%s)".formatted(note));
  }

  private static String limit(Limit limit) {
    String what = limit.isRate() ? "starts in " + limit.perMillis() + " ms" : "at the same time";
    return "limit '%s' is reached: at most %s %s".formatted(limit.key(), limit.max(), what);
  }
}
