package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Requests.Role;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The signals of signal-or-start in a history, and the task that they start if the handler leaves
 * them.
 *
 * <p>A task that takes none of the signals with which it began uses up the oldest one. So each task
 * of a chain uses up a signal, and the chain ends even if the handler takes none.
 */
public final class StartingSignals {
  private StartingSignals() {}

  // ---- the next task

  /** Returns a history with the task of the latest call, in the place of the previous one. */
  public static History withNextTask(History history, TaskContent content, long now) {
    if (nextTask(history).filter(it -> isSame(it, content)).isPresent()) {
      return history;
    }
    Bytes spec =
        new BinaryWriter(content.spec().length() + 16)
            .i64(content.digest())
            .bytes(content.spec())
            .done();
    HistoryEntry payload = new HistoryEntry(EntryKind.NEXT_PAYLOAD, now, content.payload());
    History next = history.replacing(new HistoryEntry(EntryKind.NEXT_TASK, now, spec));
    HistoryEntry old = next.find(EntryKind.NEXT_PAYLOAD).orElse(null);
    if (old == null || old.largeBytes() + payload.largeBytes() == 0) {
      return next.replacing(payload);
    }
    // Only a new list counts its large values again.
    return old.result().equals(payload.result())
        ? next
        : next.map(it -> it.name().equals(old.name()) ? payload : it);
  }

  /** The digest leaves out the times, the headers and the trace. */
  private static boolean isSame(TaskContent one, TaskContent other) {
    TaskSpec spec = one.readSpec();
    return one.digest() == other.digest() && spec.equals(other.readSpec());
  }

  public static Optional<TaskContent> nextTask(History history) {
    return history
        .find(EntryKind.NEXT_TASK)
        .map(it -> new BinaryReader(it.result()))
        .flatMap(in ->
            history
                .find(EntryKind.NEXT_PAYLOAD)
                .map(it -> new TaskContent(in.i64(), in.bytes(), it.result())));
  }

  // ---- the signals

  /**
   * Returns the signals that a completed task passes on, oldest first, each behind its id. They
   * still have their old numbers. A clean-up passes none on.
   */
  public static List<HistoryEntry> left(History history) {
    if (!history.has(EntryKind.NEXT_TASK) || history.has(EntryKind.CANCEL)) {
      return List.of();
    }
    boolean hasAdvanced = positions(history, Role.FIRST).anyMatch(it -> isTaken(history, it));
    return IntStream.concat(
            positions(history, Role.FIRST).skip(hasAdvanced ? 0 : 1),
            positions(history, Role.STARTS))
        .filter(it -> !isTaken(history, it))
        .sorted()
        .boxed()
        .flatMap(it -> history.entries().subList(it, it + 2).stream())
        .toList();
  }

  /**
   * Returns the ids of the signals that have had no effect: the handler has not taken them, and
   * they have not started the task.
   */
  public static Set<String> unusedIds(History history) {
    Set<String> ids = new LinkedHashSet<>();
    IntStream.concat(
            positions(history, Role.FIRST).skip(1),
            IntStream.concat(positions(history, Role.STARTS), positions(history, Role.PLAIN)))
        .filter(it -> !isTaken(history, it))
        .forEach(it -> ids.add(history.entries().get(it).name()));
    return ids;
  }

  /** Returns a history that has forgotten its {@link #unusedIds}. */
  public static History withoutUnusedIds(History history) {
    Set<String> unused = unusedIds(history);
    return History.of(
        history.entries().stream().filter(it -> !unused.contains(it.name())).toList());
  }

  /** Lets a plain signal that still waits start the next task, too, if the handler leaves it. */
  public static History withStarting(History history, String sent, TaskContent next, long now) {
    int position = history.positionOf(sent);
    boolean waits =
        position >= 0
            && Requests.hasRole(history.entries().get(position), Role.PLAIN)
            && Requests.isPairAt(history, position)
            && !isTaken(history, position);
    return waits
        ? withNextTask(
            history.map(it -> it.name().equals(sent) ? Requests.withRole(it, Role.STARTS) : it),
            next,
            now)
        : history;
  }

  /** Returns the positions of the ids that have a role, and stand in front of their signals. */
  private static IntStream positions(History history, Role role) {
    List<HistoryEntry> all = history.entries();
    return IntStream.range(0, all.size())
        .filter(i -> Requests.hasRole(all.get(i), role) && Requests.isPairAt(history, i));
  }

  /** A signal that is set aside counts as taken here, so it starts no task. */
  private static boolean isTaken(History history, int position) {
    return !SignalMarks.isWaiting(history, history.entries().get(position + 1).name());
  }

  /** Returns signals with their ids as the first entries of a new task. */
  public static List<HistoryEntry> asFirst(List<HistoryEntry> pairs) {
    return QueuedSignals.renumbered(
        pairs.stream().map(it -> it.isSignal() ? it : Requests.withRole(it, Role.FIRST)).toList());
  }

  /**
   * Returns the history after a fresh start. That history has no marks of taken signals, so its
   * first signals become ordinary ones if the handler has taken any.
   */
  public static History continued(History before, History after) {
    return positions(before, Role.FIRST).count() == positions(after, Role.FIRST).count()
        ? after
        : advanced(after);
  }

  private static History advanced(History history) {
    return history.map(
        it -> Requests.hasRole(it, Role.FIRST) ? Requests.withRole(it, Role.STARTS) : it);
  }

  /** Returns a history without an id, whose signal was set aside and is queued again. */
  public static History withoutId(History history, String sent) {
    int position = history.positionOf(sent);
    return (positions(history, Role.FIRST).anyMatch(it -> it == position)
            ? advanced(history)
            : history)
        .without(sent);
  }

  /** Returns whether the entry with an id is that of a signal which may start a task. */
  public static boolean mayStart(HistoryEntry sent) {
    return !Requests.hasRole(sent, Role.PLAIN);
  }

  /** Returns the history of a completed task without all that its next task gets. */
  public static History without(History history, List<HistoryEntry> left) {
    Set<String> gone = new LinkedHashSet<>(left.stream().map(HistoryEntry::name).toList());
    gone.addAll(
        List.of(
            EntryKind.NEXT_TASK.entry(),
            EntryKind.NEXT_PAYLOAD.entry(),
            EntryKind.BACKLOG.entry()));
    List<HistoryEntry> kept = new ArrayList<>(history.entries());
    kept.removeIf(it -> gone.contains(it.name()));
    return History.of(QueuedSignals.renumbered(kept));
  }
}
