package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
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
 *   <tr><td>is a clean-up that waits for children</td><td>all of them; in a deadlock, it begins without them</td></tr>
 * </table>
 */
public final class Deadlocks {
  private static final int MAX_HOPS = 1_000;

  /** The expendability of a clean-up's wait for its children, whose end makes no task fail. */
  private static final int WAIT_OF_CLEANUP = 3;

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
    // Only a task with a key, or a descendant of one, has a key in its id.
    if (entry.has(Behaviour.DEADLOCK_PROBES)
        && (Serial.keyOf(task.id()).isPresent() || task.isWatched())
        && waitsForChild(task)
        && (!task.isHead() || isAwaited(task) || keyRows.waiting(keyOf(task.id())) > 0)) {
      probe(task);
    }
  }

  private static boolean isAwaited(TaskRow task) {
    return task.isWatched() || callerOf(task).isPresent();
  }

  private static List<String> awaitedEntries(TaskRow task) {
    return task.record().history().unfinishedWait().map(Wait::entries).orElse(List.of());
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
            && rules
                .holds
                .on(task.id())
                .filter(it -> it.tasks() > 0 && it.latest() > entry.steady())
                .isPresent();
    List<String> awaited = isHeldBack ? childrenThatHold(task) : awaitedBy(task);
    List<Letter.Queued> passed = new ArrayList<>(probe.passed());
    if (isHeldBack && task.isHead()) {
      passed.add(new Letter.Queued(task.id(), WAIT_OF_CLEANUP));
    }
    awaited.forEach(
        it -> send(it, new Letter.Probe(it, passed, (probe.hops() - 1) / awaited.size())));
  }

  private Optional<TaskRow> open(String id) {
    return tasks.findBrief(id).filter(it -> it.record().isOpen());
  }

  /** Returns the first children of a clean-up that have yet to end, or to clean up. */
  private List<String> childrenThatHold(TaskRow brief) {
    TaskRow cleanup = tasks.find(brief.id()).orElseThrow();
    entry.charge(cleanup.bytes());
    return cleanup.record().history().entries().stream()
        .filter(Started.Child::isStoredIn)
        .map(it -> Started.Child.of(it).id())
        .filter(it -> rules.holds.waiterForTask(rules.holds.cleanupOf(it).orElse(it)).isPresent())
        .limit(Wait.MAX_ENTRIES)
        .toList();
  }

  private void passKey(TaskRow task, Letter.Probe probe) {
    if (task.isAbandoned()) {
      return;
    }
    String key = keyOf(task.id());
    List<Letter.Queued> passed = new ArrayList<>(probe.passed());
    int earlier =
        passed.stream()
            .map(it -> it.expendability() == WAIT_OF_CLEANUP ? "" : keyOf(it.task()))
            .toList()
            .indexOf(key);
    // A compensation is detached, and worth more than the call that it undoes.
    passed.add(
        new Letter.Queued(task.id(), callerOf(task).map(it -> it.isAttached() ? 2 : 1).orElse(0)));
    if (earlier < 0) {
      String head = keyRows.head(key).orElseThrow();
      send(head, new Letter.Probe(head, passed, probe.hops() - 1));
    } else {
      end(passed.subList(earlier + 1, passed.size()));
    }
  }

  /** Every probe that finds a cycle chooses the same task of it. */
  private void end(List<Letter.Queued> cycle) {
    Comparator<Letter.Queued> order =
        Comparator.comparingInt(Letter.Queued::expendability).thenComparing(Letter.Queued::task);
    String victim = Collections.max(cycle, order).task();
    send(
        victim,
        new Letter.GiveUp(victim, cycle.stream().map(it -> keyOf(it.task())).sorted().toList()));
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
    boolean needsChild = awaited.stream().allMatch(it -> EntryKind.of(it).isChild());
    return awaited.stream()
        .flatMap(it -> Children.startOf(parent.record().history(), it).stream())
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
      send(letter.task(), new Letter.GiveUp(letter.task(), List.of()));
    }
  }

  public void receive(Letter.GiveUp letter) {
    entry.workOn(letter.task());
    Optional<TaskRow> task = tasks.find(letter.task());
    if (task.filter(it -> it.seat().stage() == Seat.Stage.QUEUED).isPresent()) {
      rules.keys.giveUp(task.get(), letter.keys());
    } else if (task.filter(TaskRow::isHead).isPresent()) {
      rules.holds.giveUp(letter.task());
    }
  }
}
