package dev.mesh.task.replay;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.Task;
import dev.mesh.task.usercode.Fingerprint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.Supplier;

/** Gives each call of a handler the same name in every run. Used by one thread at a time. */
final class CallNames {
  private final RunHost host;
  private final RunEnd end;
  private final Supplier<HandlerRules> rules;
  private final Namesakes namesakes;
  private final RunWarnings warnings;
  private final Set<String> used = new HashSet<>();

  /** The entry of the latest use of each name. */
  private final Map<String, String> latest = new HashMap<>();

  /** How many calls without a name each prefix has had. */
  private final Map<String, Integer> counts = new HashMap<>();

  /** The thread of the latest call, by its name and fingerprint. */
  private final Map<String, Thread> threads = new HashMap<>();

  private final List<String> children = new ArrayList<>();

  CallNames(
      RunHost host,
      RunEnd end,
      Supplier<HandlerRules> rules,
      Namesakes namesakes,
      RunWarnings warnings) {
    this.host = host;
    this.end = end;
    this.rules = rules;
    this.namesakes = namesakes;
    this.warnings = warnings;
  }

  /** Returns the entry of a call that the handler has named, and that has no arguments. */
  String unique(EntryKind kind, String name) {
    return unique(kind, name, () -> Fingerprint.NONE, false);
  }

  /** Returns the entry of a call that the handler has named. */
  String unique(EntryKind kind, String name, Supplier<String> fingerprint, boolean isAtMostOnce) {
    String first = kind.entry(Task.checkStep(name));
    String entry = first;
    if (rules.get().numbersRepeatedNames()) {
      if (!isAtMostOnce && rules.get().followsRelease04(host)) {
        entry = free(namesakes.takeNext(first));
      } else {
        String print = fingerprint.get();
        checkThread(first, print);
        entry = free(namesakes.take(first, print, isAtMostOnce || isStrict()));
      }
      Task.checkStep(kind.subjectOf(entry));
    }
    if (!used.add(entry)) {
      throw end.refuse(
          "the handler uses the step '%s' twice; give each step a name of its own"
              .formatted(entry));
    }
    latest.put(first, entry);
    return noted(kind, entry);
  }

  private String noted(EntryKind kind, String entry) {
    if (kind.isChild()) {
      children.add(entry);
    }
    return entry;
  }

  /** Returns the entries of the children that the handler has asked for. */
  List<String> children() {
    return children;
  }

  /** Steps aside where the handler's own name {@code NAME.2} meets the second use of a name. */
  private String free(String entry) {
    return used.contains(entry) ? free(namesakes.take(entry, Fingerprint.NONE, true)) : entry;
  }

  /**
   * Deals with calls that only their order tells apart, if they come from several threads. A
   * parallel stream works on its caller's thread and on those of a pool. Other threads may well
   * take turns.
   */
  void checkThread(String name, String print) {
    Thread present = Thread.currentThread();
    Thread before = threads.put(name + " " + print, present);
    if (before == null || before.equals(present)) {
      return;
    }
    String why =
        "the handler calls '%s' on several threads, so a later run may swap the results of these calls; give each call a name of its own, or make all calls on one thread"
            .formatted(name);
    if ((before instanceof ForkJoinWorkerThread) != (present instanceof ForkJoinWorkerThread)
        || isStrict()) {
      throw end.refuse(why);
    }
    warnings.add(why);
  }

  boolean isStrict() {
    return rules.get().isStrict();
  }

  /** Notes that the handler has asked for a timer or a signal. */
  void countWait() {
    namesakes.countWait();
  }

  int waits() {
    return namesakes.waits();
  }

  /** Returns the entry of the latest use of a name; empty if the handler has not used it. */
  Optional<String> latestUse(EntryKind kind, String name) {
    return Optional.ofNullable(latest.get(kind.entry(name)))
        .or(() -> Optional.of(kind.entry(name)).filter(used::contains));
  }

  /** Returns the entry of the next call of a kind that has no name. */
  String next(EntryKind kind) {
    return noted(kind, next(kind.entry()));
  }

  /** Returns a prefix with the number of its uses. */
  String next(String prefix) {
    return prefix + counts.merge(prefix, 1, Integer::sum);
  }
}
