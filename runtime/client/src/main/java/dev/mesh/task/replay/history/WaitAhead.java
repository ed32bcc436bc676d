package dev.mesh.task.replay.history;

import dev.mesh.protocols.tasks.history.EntryKind;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** The entries that the last run has waited for, until this run has come to that wait. */
public final class WaitAhead {
  private final Predicate<String> isStored;
  private final Set<String> entries = new HashSet<>();

  /** Whether this run has started or asked for one of the entries. */
  private boolean isNear;

  WaitAhead(Predicate<String> isStored) {
    this.isStored = isStored;
  }

  void set(List<String> awaited) {
    entries.clear();
    entries.addAll(awaited);
  }

  void replaceAll(UnaryOperator<String> standIn) {
    set(entries.stream().map(standIn).toList());
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  /** Returns whether a call that waits for this entry has come to the wait. */
  boolean isMetBy(String entry) {
    return entries.contains(entry) && !standsForLostTry(entry);
  }

  /** The mesh notes a settling's wait for a lost try under the name of the step. */
  private boolean standsForLostTry(String step) {
    return isStored.test(EntryKind.FAILED.entry(step))
        && isStored.test(EntryKind.START.entry(EntryKind.LOST.entry(step + ":1")));
  }

  /** Drops the entries that a settling of these calls may have awaited. */
  public void passSettling(List<StartedCall> calls) {
    calls.forEach(it -> entries.remove(it.name));
    entries.removeIf(EntryKind.LOST::matches);
  }

  void askFor(String entry) {
    isNear = isNear || entries.contains(entry);
  }

  void markNear() {
    isNear = true;
  }

  /** Returns one of the entries, if the handler has started or asked for none of them. */
  public Optional<String> distantEntry() {
    return isNear ? Optional.empty() : entries.stream().sorted().findFirst();
  }

  /** Lets the handler leave out the wait, which has had no effect. */
  public void forget() {
    entries.clear();
  }
}
