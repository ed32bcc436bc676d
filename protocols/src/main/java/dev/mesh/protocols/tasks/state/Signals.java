package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.StepNames.Author;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32C;

/** The rules for the signals of a task. The signals of one name are a queue in its history. */
final class Signals {
  /** How many ids of signals a task remembers when it is continued as new. */
  private static final int KEPT_IDS = 1_000;

  /** An ended task counts its untaken signals for so many names, and the others together. */
  private static final int MAX_UNTAKEN_NAMES = 20;

  // The limits of data format 4, whose entries must keep their verdicts.
  private static final int OLD_MAX = 1_000;
  private static final int OLD_MAX_BYTES = 128 * 1024;

  private final LedgerState state;
  private final CurrentEntry entry;

  Signals(LedgerState state) {
    this.state = state;
    this.entry = state.entry;
  }

  /** Stores the first signal of a name. */
  Verdict first(TaskRow task, Step signal) {
    return add(task, signal, List.of(signal));
  }

  /** Stores a signal behind the others of its name, unless the task has one with the same id. */
  Verdict queue(TaskRow task, Step signal, String id) {
    Steps steps = task.record().steps();
    String name = StepNames.signalOf(signal.name());
    CRC32C sum = new CRC32C();
    sum.update(signal.result().buffer());
    Step sent = new Step(StepNames.sent(name, id), signal.at(), Bytes.utf8("" + sum.getValue()));
    String next = StepNames.signal(name, count(steps, name) + 1);
    return add(task, sent, List.of(sent, new Step(next, signal.at(), signal.result())));
  }

  /** Counts the signals of a name by a binary search, because their numbers have no gaps. */
  private static int count(Steps steps, String name) {
    int count = 0;
    for (int step = Integer.highestOneBit(Steps.MAX); step > 0; step /= 2) {
      count += steps.has(StepNames.signal(name, count + step)) ? step : 0;
    }
    return count;
  }

  /** Adds entries, unless the history has the one that identifies the signal. */
  private Verdict add(TaskRow task, Step identity, List<Step> entries) {
    Steps steps = task.record().steps();
    Optional<Step> known = steps.find(identity.name());
    if (known.isPresent()) {
      return known.get().result().equals(identity.result()) ? Verdict.EXISTS : Verdict.CONFLICT;
    } else if (!hasRoom(steps, entries)) {
      return Verdict.TOO_MANY;
    }
    state.replace(task, task.informed(before -> plus(before, entries), entry.stamp));
    return Verdict.DONE;
  }

  private static Steps plus(Steps steps, List<Step> entries) {
    Steps all = steps;
    for (Step step : entries) {
      all = all.plus(step);
    }
    return all;
  }

  private boolean hasRoom(Steps steps, List<Step> entries) {
    int bytes = entries.stream().mapToInt(Step::bytes).sum();
    if (entry.isStamped) {
      return steps.hasRoom(Author.SENDER, entries.size(), bytes, state.bounds);
    }
    List<Step> old = steps.finished().stream().filter(Step::isSignal).toList();
    return old.size() < OLD_MAX
        && old.stream().mapToInt(Step::bytes).sum() + bytes <= OLD_MAX_BYTES;
  }

  /** Returns the signals that the handler has not taken, numbered from 1, and the latest ids. */
  static List<Step> left(Steps steps, List<String> lastTaken) {
    List<Step> ids =
        steps.finished().stream().filter(it -> it.name().startsWith(StepNames.SENT)).toList();
    Set<String> unreached = new HashSet<>(lastTaken);
    Set<String> taking = new HashSet<>(lastTaken.stream().map(StepNames::signalOf).toList());
    Map<String, Integer> numbers = new HashMap<>();
    List<Step> left = new ArrayList<>();
    for (Step signal : steps.finished().stream().filter(Step::isSignal).toList()) {
      String name = StepNames.signalOf(signal.name());
      if (!taking.contains(name)) {
        String renamed = StepNames.signal(name, numbers.merge(name, 1, Integer::sum));
        left.add(new Step(renamed, signal.at(), signal.result()));
      } else if (unreached.remove(signal.name())) {
        taking.remove(name);
      }
    }
    int kept = Math.min(ids.size(), left.size() + KEPT_IDS);
    left.addAll(ids.subList(ids.size() - kept, ids.size()));
    return left;
  }

  /** Returns, for each name, the last of these signals that the history has. */
  static List<String> lastOf(Steps steps, List<String> taken) {
    Set<String> named = new HashSet<>(taken);
    Map<String, String> last = new LinkedHashMap<>();
    steps.finished().stream()
        .map(Step::name)
        .filter(named::contains)
        .forEach(it -> last.put(StepNames.signalOf(it), it));
    return List.copyOf(last.values());
  }

  /** Returns the history of an ended task with the numbers of the signals that it has not taken. */
  static Steps withUntaken(Steps steps, long now) {
    Map<String, Integer> counts = new LinkedHashMap<>();
    for (Step step : steps.finished()) {
      if (step.isSignal() && !steps.has(StepNames.TAKEN + step.name())) {
        String name = StepNames.signalOf(step.name());
        boolean isNamed = counts.containsKey(name) || counts.size() < MAX_UNTAKEN_NAMES;
        counts.merge(isNamed ? name : "", 1, Integer::sum);
      }
    }
    List<Step> marks = new ArrayList<>();
    counts.forEach(
        (name, count) ->
            marks.add(new Step(StepNames.UNTAKEN + name, now, Bytes.utf8("" + count))));
    return plus(steps, marks);
  }
}
