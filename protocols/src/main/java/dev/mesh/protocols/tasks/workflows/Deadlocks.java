package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Finds the tasks that wait for each other's keys, and lets one of them fail. A {@link
 * Letter.Probe} follows the waits from ledger to ledger, as in the edge chasing of Chandy, Misra
 * and Haas. It starts whenever a new wait may have closed a cycle, so nothing polls.
 *
 * <table>
 *   <caption>Where a probe goes</caption>
 *   <tr><th>from a task that</th><th>to</th></tr>
 *   <tr><td>waits for its key</td><td>the head; if the probe has passed that key, this is a deadlock</td></tr>
 *   <tr><td>is a proxy</td><td>its child</td></tr>
 *   <tr><td>waits for children</td><td>one of them; the task waits again when that one has ended</td></tr>
 *   <tr><td>waits for predecessors</td><td>all of them, which share the probe's hops</td></tr>
 *   <tr><td>was stopped</td><td>its clean-up</td></tr>
 *   <tr><td>is a clean-up that waits for children</td><td>their clean-ups; in a deadlock, it begins without that one</td></tr>
 * </table>
 */
public final class Deadlocks {
  private static final int MAX_HOPS = 1_000;

  // The expendability of each kind of wait, see Letter.Waiter.
  private static final int OF_CALLERS_TASK = 0;

  /** A compensation is detached, and worth more than the call that it undoes. */
  private static final int OF_DETACHED_CHILD = 1;

  private static final int OF_CHILD = 2;

  /** No task fails if a clean-up begins without waiting for that of a child. */
  private static final int OF_CLEANUP = 3;

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final KeyRows keyRows;
  private final Mail mail;

  Deadlocks(WorkflowRules rules, CurrentEntry entry, TaskStore tasks, KeyRows keyRows, Mail mail) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
    this.keyRows = keyRows;
    this.mail = mail;
  }

  private void send(String task, Letter letter) {
    mail.send(entry.ledger().homeOf(task), letter);
  }

  private static String keyOf(String id) {
    return Serial.keyOf(id).orElseThrow();
  }

  private static Optional<Serial.Caller> callerOf(TaskRow task) {
    return task.spec().serial().flatMap(Serial::caller);
  }

  // ---- new waits

  /** Looks for a deadlock through a task that has joined the queue of its key. */
  void joined(TaskRow task, String head) {
    if (entry.has(Behaviour.DEADLOCK_PROBES)
        && (rules.holds.on(head).isPresent()
            || tasks.findBrief(head).filter(Deadlocks::waitsForChild).isPresent())
        && isAwaited(task)) {
      probe(task);
    }
  }

  /** Looks for a deadlock through a task whose handler has begun to wait. */
  public void suspended(TaskRow task) {
    if (entry.has(Behaviour.DEADLOCK_PROBES)
        && (descendsFromKey(task) || task.isWatched() || rules.ownIds.hasAny())
        && waitsForChild(task)
        && (!task.isHead() || isAwaited(task) || keyRows.waiting(keyOf(task.id())) > 0)) {
      probe(task);
    }
  }

  /**
   * A keyed task and its descendants have the key in their ids. A mark behind a colon begins a
   * call's id.
   */
  private boolean descendsFromKey(TaskRow task) {
    return Serial.keyOf(task.id())
        .filter(it -> !it.contains(":") || !entry.has(Behaviour.EXACT_KINDS))
        .isPresent();
  }

  private static boolean isAwaited(TaskRow task) {
    return task.isWatched() || callerOf(task).isPresent();
  }

  private static List<String> awaitedEntries(TaskRow task) {
    return task.record().history().unfinishedWait().map(Wait::named).orElse(List.of());
  }

  private static boolean waitsForChild(TaskRow task) {
    return awaitedEntries(task).stream().anyMatch(it -> EntryKind.of(it).isChild());
  }

  private void probe(TaskRow task) {
    send(task.id(), new Letter.Probe(task.id(), List.of(), MAX_HOPS));
  }

  // ---- probes

  public void receive(Letter.Probe probe) {
    entry.workOn(probe.task());
    TaskRow task =
        open(probe.task())
            .or(() -> rules.holds.cleanupOf(probe.task()).flatMap(this::open))
            .orElse(null);
    if (task == null || probe.hops() <= 0) {
      return;
    } else if (task.seat().stage() == Seat.Stage.QUEUED) {
      passKey(task, probe);
      return;
    }
    boolean isHeldBack =
        task.record().award().isEmpty()
            && rules.holds.on(task.id()).filter(it -> it.tasks() > 0).isPresent();
    List<String> awaited = isHeldBack ? cleanupsThatHold(task) : awaitedBy(task);
    for (String next : awaited) {
      List<Letter.Waiter> passed = new ArrayList<>(probe.passed());
      if (isHeldBack && task.isHead()) {
        passed.add(new Letter.Waiter(next, "", OF_CLEANUP));
      } else if (task.ties().owner().isPresent() && !task.waits().tasks().isEmpty()) {
        passed.add(new Letter.Waiter(task.id(), "", OF_CHILD));
      }
      send(next, new Letter.Probe(next, passed, (probe.hops() - 1) / awaited.size()));
    }
  }

  private Optional<TaskRow> open(String id) {
    return tasks.findBrief(id).filter(it -> it.record().isOpen());
  }

  /** Returns the first clean-ups of children that a clean-up waits for, or their proxies. */
  private List<String> cleanupsThatHold(TaskRow brief) {
    TaskRow cleanup = tasks.find(brief.id()).orElseThrow();
    entry.charge(cleanup.bytes());
    return cleanup.record().history().entries().stream()
        .filter(Started.Child::isStoredIn)
        .map(it -> Started.Child.of(it).id())
        .flatMap(it -> rules.holds.cleanupOf(it).or(() -> stoppingProxy(it)).stream())
        .filter(it -> rules.holds.waiterForTask(it).isPresent())
        .limit(Wait.MAX_ENTRIES)
        .toList();
  }

  private Optional<String> stoppingProxy(String id) {
    return rules
        .holds
        .waiterForTask(id)
        .flatMap(any -> open(id))
        .filter(it -> it.seat().stage() == Seat.Stage.STOPPING)
        .map(TaskRow::id);
  }

  private void passKey(TaskRow task, Letter.Probe probe) {
    if (task.isAbandoned()) {
      return;
    }
    String key = keyOf(task.id());
    List<Letter.Waiter> passed = new ArrayList<>(probe.passed());
    int earlier = passed.stream().map(Letter.Waiter::key).toList().indexOf(key);
    int own =
        callerOf(task)
            .map(it -> it.isAttached() ? OF_CHILD : OF_DETACHED_CHILD)
            .orElse(OF_CALLERS_TASK);
    passed.add(new Letter.Waiter(task.id(), key, own));
    if (earlier < 0) {
      String head = keyRows.head(key).orElseThrow();
      send(head, new Letter.Probe(head, passed, probe.hops() - 1));
    } else {
      end(passed.subList(earlier + 1, passed.size()));
    }
  }

  /** Every probe that finds a cycle chooses the same wait of it. */
  private void end(List<Letter.Waiter> cycle) {
    Letter.Waiter victim =
        Collections.max(
            cycle,
            Comparator.comparingInt(Letter.Waiter::expendability)
                .thenComparing(Letter.Waiter::task));
    List<String> keys =
        cycle.stream().map(Letter.Waiter::key).filter(it -> !it.isEmpty()).sorted().toList();
    boolean isOfCleanup = victim.expendability() == OF_CLEANUP;
    send(victim.task(), new Letter.GiveUp(victim.task(), keys, isOfCleanup));
  }

  /** Returns the tasks to which a probe goes on. */
  private List<String> awaitedBy(TaskRow brief) {
    if (!brief.isProxy() && !waitsForChild(brief)) {
      return brief.waits().tasks();
    }
    TaskRow task = tasks.find(brief.id()).orElseThrow();
    entry.charge(task.bytes());
    List<String> children =
        task.isProxy() && task.seat().stage() != Seat.Stage.RETURNED
            ? ChildProxies.childOf(task.record()).stream().toList()
            : awaitedChildren(task);
    return children.isEmpty()
        ? children
        : List.of(children.get(Math.floorMod(entry.steady(), children.size())));
  }

  /** A detached child may well run after its parent, if a timer or a signal can end the wait. */
  private static List<String> awaitedChildren(TaskRow parent) {
    List<String> awaited = awaitedEntries(parent);
    History history = parent.record().history();
    boolean mayTimeOut =
        history.awaits().filter(Wait::isWide).isPresent() && history.until() != Long.MAX_VALUE;
    boolean needsChild = !mayTimeOut && awaited.stream().allMatch(it -> EntryKind.of(it).isChild());
    return awaited.stream()
        .flatMap(it -> Children.startOf(history, it).stream())
        .filter(it -> needsChild || !it.isDetached())
        .map(Started.Child::id)
        .toList();
  }

  // ---- waits with a bound

  /** Asks whether a child must give up, because its own bound for the wait has passed. */
  void overdue(TaskRow child) {
    String caller = callerOf(child).orElseThrow().task();
    send(caller, new Letter.Overdue(child.id(), caller));
  }

  /** The bound holds while the parent is open, and keeps a key from others for this child. */
  public void receive(Letter.Overdue letter) {
    entry.workOn(letter.caller());
    Optional<TaskRow> proxy = tasks.findBrief(letter.caller()).filter(TaskRow::isProxy);
    Optional<TaskRow> parent =
        proxy
            .flatMap(rules.children::parentOf)
            .flatMap(tasks::find)
            .filter(it -> it.record().isOpen());
    entry.charge(parent.map(TaskRow::weight).orElse(0));
    if (parent.isPresent()
        && !rules.proxies.keysHeldFor(parent.get()).isEmpty()
        && (ChildProxies.isAttached(proxy.get())
            || awaitedChildren(parent.get()).contains(letter.caller()))) {
      send(letter.task(), new Letter.GiveUp(letter.task(), List.of(), false));
    }
  }

  // ---- the end of a wait

  public void receive(Letter.GiveUp letter) {
    entry.workOn(letter.task());
    TaskRow task = tasks.find(letter.task()).filter(it -> it.record().isOpen()).orElse(null);
    if (task == null) {
      return;
    }
    entry.charge(task.weight());
    if (letter.isAwaitedByCleanup()) {
      rules.holds.waiterForTask(task.id()).ifPresent(any -> rules.holds.release(task.id()));
    } else if (task.seat().stage() == Seat.Stage.QUEUED) {
      rules.keys.leave(task);
      tasks.replace(task, noting(task, letter.keys()).at(Seat.Stage.PASSED));
    } else if (!task.waits().tasks().isEmpty() && task.waits().failed().isEmpty()) {
      List<String> awaited = task.waits().tasks();
      tasks.replace(
          task,
          noting(task, letter.keys())
              .with(task.waits().forTasks(awaited, Optional.of(awaited.get(0)))));
    }
  }

  /** Returns a task with the keys of its deadlock, from which the leader makes its error. */
  private TaskRow noting(TaskRow task, List<String> keys) {
    TaskRow fresh = task.with(task.record().history().without(EntryKind.DEADLOCK));
    return keys.isEmpty()
        ? fresh
        : rules.keys.noting(fresh, EntryKind.DEADLOCK, Bytes.utf8(String.join(" ", keys)));
  }
}
