package dev.mesh.testkit.sagas;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Keeps the books of one order and its descendants, and refuses undone keys. Thread-safe. */
public final class Bank {
  private final Map<String, String> ordersByTask = new TreeMap<>();
  private final Set<String> committed = new TreeSet<>();
  private final Map<String, String> keysByItem = new HashMap<>();
  private final Map<String, String> standingByKey = new HashMap<>();
  private final Set<String> bookedKeys = new HashSet<>();
  private final Set<String> closedKeys = new HashSet<>();
  private final List<String> refunded = new ArrayList<>();
  private final Map<String, Integer> lastUndoneRanks = new HashMap<>();
  private final List<String> breaches = new ArrayList<>();
  private final List<String> journal = new ArrayList<>();

  public synchronized void note(Outside.Visit visit) {
    ordersByTask.put(visit.task(), visit.order());
    committed.addAll(visit.committed());
  }

  /** Adds a line to the report of a failure. */
  public synchronized void log(String event) {
    journal.add(event);
  }

  /** Notes a fault for the audit, because a handler could catch an exception. */
  public synchronized void require(boolean holds, String breach, Object value) {
    if (!holds) {
      breaches.add(breach + ": " + value);
    }
  }

  /** Checks a request when it leaves its step, whether or not it arrives. */
  public synchronized void expect(Transfer it) {
    if (!it.isUndo()) {
      String earlier = keysByItem.put(it.items().get(0), it.key());
      require(earlier == null || earlier.equals(it.key()), "a step has had two keys", it);
      require(
          earlier == null || it.type() != Transfer.Type.PAY,
          "an at-most-once step has begun twice",
          it);
    }
  }

  /** Returns false for a new booking that its undo has overtaken. A repeat changes nothing. */
  public synchronized boolean apply(Transfer it) {
    log(it.toString());
    if (closedKeys.contains(it.key())) {
      return it.isUndo() || bookedKeys.contains(it.key());
    } else if (it.isUndo()) {
      undo(it);
    } else if (bookedKeys.add(it.key())) {
      standingByKey.put(it.key(), it.items().get(0));
    }
    return true;
  }

  private void undo(Transfer it) {
    closedKeys.add(it.key());
    standingByKey.remove(it.key());
    if (it.type() == Transfer.Type.REFUND) {
      refunded.addAll(it.items());
    }
    Integer last = lastUndoneRanks.put(it.origin().scope(), it.origin().rank());
    require(last == null || last >= it.origin().rank(), "an earlier call was undone before", it);
  }

  /** Returns whether a key has booked. If not, it never will. */
  synchronized boolean inquire(String key) {
    if (!bookedKeys.contains(key)) {
      closedKeys.add(key);
    }
    return bookedKeys.contains(key);
  }

  public synchronized boolean hasHeardOf(String item) {
    return keysByItem.containsKey(item);
  }

  /** Returns the ids of the tasks that have run. */
  public synchronized List<String> tasks() {
    return List.copyOf(ordersByTask.keySet());
  }

  synchronized String orderOf(String task) {
    return ordersByTask.get(task);
  }

  /** Returns the items that are booked and not released, also the refunded ones. */
  synchronized List<String> standing() {
    return List.copyOf(standingByKey.values());
  }

  synchronized List<String> refunded() {
    return List.copyOf(refunded);
  }

  synchronized List<String> committed() {
    return List.copyOf(committed);
  }

  synchronized List<String> breaches() {
    return List.copyOf(breaches);
  }

  @Override
  public synchronized String toString() {
    return String.join("\n", journal);
  }
}
