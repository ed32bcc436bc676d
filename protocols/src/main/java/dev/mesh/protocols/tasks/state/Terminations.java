package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.Undos;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import dev.mesh.protocols.tasks.workflows.OwnIds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Ends a task and its attached descendants without their undos. Each gets the entry {@link
 * EntryKind#TERMINATED}, after which no report of its run counts, and the leader ends it as a
 * chore. Letters take the order to the children, so a large tree goes in lots.
 */
final class Terminations {
  /** The most tasks that a plan looks at. */
  private static final int MAX_PLANNED = 100;

  /** The most characters in the entry, which each view of the task has. */
  private static final int MAX_MARK = 8_000;

  /**
   * The effects of a termination.
   *
   * @param skips the calls whose undos never run; {@code ID/CALL} for that of a descendant
   * @param warnings name the children that still work on these calls
   * @param isWhole false if the plan has not seen all descendants
   */
  record Effects(
      List<String> descendants, List<String> skips, List<String> warnings, boolean isWhole) {}

  private final LedgerState state;

  Terminations(LedgerState state) {
    this.state = state;
  }

  static boolean canEnd(TaskRecord task) {
    return task.isOpen() || task.isStuck();
  }

  /** Returns an open or a failed task, or else such a clean-up of it. */
  private Optional<TaskRow> restOf(String id) {
    return state
        .find(id)
        .or(() ->
            state
                .find(state.cleanups.findOpen(id).orElse(Cleanups.idFor(id)))
                .filter(it -> it.record().isCleanup()));
  }

  /** Returns whether this ledger has another task than a proxy's child under an id. */
  private boolean isOther(String id, String proxy) {
    return !proxy.isEmpty()
        && state.tasks.findRecord(id).filter(it -> !OwnIds.isBehind(it, proxy)).isPresent();
  }

  private List<String> childrenOf(TaskRow task) {
    return task.isProxy()
        ? ChildProxies.childOf(task.record()).filter(it -> !isOther(it, task.id())).stream()
            .toList()
        : state.children.unfinished(task);
  }

  Effects effectsOn(TaskRow root) {
    List<String> descendants = new ArrayList<>();
    List<String> skips = new ArrayList<>(Undos.pending(root.record().history()));
    Deque<String> next = new ArrayDeque<>(childrenOf(root));
    List<String> survivors = new ArrayList<>(survivorsIn(root.record().history()));
    boolean isWhole = true;
    long work = 0;
    for (int seen = 0;
        seen < MAX_PLANNED && work < state.bounds.lotBytes() && !next.isEmpty();
        seen++) {
      String id = next.remove();
      isWhole = isWhole && state.entry.ledger().keeps(id);
      TaskRow task = restOf(id).orElse(null);
      if (task != null) {
        work += task.weight();
        next.addAll(childrenOf(task));
        if (canEnd(task.record())) {
          descendants.add(task.id());
          survivors.addAll(survivorsIn(task.record().history()));
          Undos.pending(task.record().history()).forEach(it -> skips.add(task.id() + "/" + it));
        }
      }
    }
    return new Effects(descendants, skips, warningsOf(survivors), isWhole && next.isEmpty());
  }

  /** Returns the detached children that have a skipped undo, or are a part of one. */
  private List<String> survivorsIn(History history) {
    if (!state.has(Behaviour.TRUE_ADVICE)) {
      return List.of();
    }
    Set<String> skipped = new LinkedHashSet<>(Undos.pending(history));
    int undo = Undos.startOfCurrent(history);
    return history.entries().stream()
        .filter(it -> Started.Child.isStoredIn(it) && Started.Child.of(it).isDetached())
        .filter(it ->
            history.positionOf(it.name()) >= undo
                || (skipped.contains(Started.nameOf(it))
                    && !history.hasOutcome(Started.nameOf(it))))
        .map(it -> Started.Child.of(it).id())
        .toList();
  }

  private static List<String> warningsOf(List<String> survivors) {
    int unnamed = survivors.size() - RepairPlanner.MAX_NAMED;
    return Stream.concat(
            survivors.stream()
                .limit(RepairPlanner.MAX_NAMED)
                .map(
                    "the termination does not stop the child '%s', which may do or undo work that is listed as not undone; look at its outcome before you undo that work by hand"
                        ::formatted),
            Stream.of(unnamed)
                .filter(it -> it > 0)
                .map("the same holds for %s further children, which the histories name"::formatted))
        .toList();
  }

  /** Terminates a task for an operator, and leaves the warnings of the plan on that task. */
  void begin(String id, String by, LedgerRules rules) {
    List<String> warnings = effectsOn(state.find(id).orElseThrow()).warnings();
    receive(new Letter.Terminate(id, by, ""), rules);
    rules.warn(id, warnings);
  }

  /** Marks a task, and passes the order on. A proxy ends with its child. */
  void receive(Letter.Terminate order, LedgerRules rules) {
    state.entry.workOn(order.task());
    TaskRow task = restOf(order.task()).map(state.children::settled).orElse(null);
    if (task == null
        || task.record().history().has(EntryKind.TERMINATED)
        || isOther(order.task(), order.proxy())) {
      return;
    }
    state.entry.charge(task.weight());
    for (String child : childrenOf(task)) {
      state.mail.send(
          state.entry.ledger().homeOf(child),
          new Letter.Terminate(child, order.by(), task.isProxy() ? task.id() : ""));
    }
    if (!task.isProxy() && canEnd(task.record())) {
      if (task.record().isFailedOrStuck()) {
        rules.reopen(Optional.of(task), task, task.record().withoutEnd());
      }
      state.tasks.change(state.find(task.id()), it -> marked(it, order.by()));
    }
  }

  private TaskRow marked(TaskRow task, String by) {
    long now = state.entry.wall();
    History history = task.record().history();
    String skips = String.join(" ", Undos.pending(history));
    if (skips.length() > MAX_MARK) {
      skips = skips.substring(0, skips.lastIndexOf(' ', MAX_MARK));
      history =
          Notes.withWarning(
              history,
              "the list of the skipped undos is cut; in the history, each has an entry announced: and no entry undone:",
              now);
    }
    return task.with(task.record().withStop(Optional.empty()).remarked(now, "terminated by " + by))
        .with(history.plus(new HistoryEntry(EntryKind.TERMINATED, now, Bytes.utf8(skips))))
        .with(task.seat().unwanted());
  }
}
