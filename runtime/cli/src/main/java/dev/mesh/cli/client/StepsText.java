package dev.mesh.cli.client;

import dev.mesh.protocols.Plural;
import dev.mesh.protocols.tasks.history.CallName;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.task.TaskView;
import dev.mesh.task.json.StepFields;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Sorts the entries of a task's history into lines for people, so that only a step is a step. */
final class StepsText {
  private static final int MAX_SHOWN_IDS = 3;

  private final List<String> lines = new ArrayList<>();
  private final List<String> steps = new ArrayList<>();
  private final List<String> events = new ArrayList<>();
  private final List<String> undone = new ArrayList<>();
  private final List<String> standing = new ArrayList<>();
  private final List<String> untaken = new ArrayList<>();

  /** The pauses before the retries, by step. A pause has an entry for its start and for its end. */
  private final Map<String, Set<String>> pauses = new LinkedHashMap<>();

  private StepsText() {}

  static List<String> lines(List<TaskView.Step> entries, List<String> unfinished) {
    StepsText text = new StepsText();
    entries.stream().filter(it -> !it.name().equals(EntryNames.EXACT)).forEach(text::add);
    text.addLine("steps", folded(text.steps));
    text.addLine(
        "no result",
        unfinished.stream().map(it -> CallName.show(it) + " (may have had its effect)").toList());
    text.addLine("undone", folded(text.undone));
    text.addLine("stands", folded(text.standing));
    text.addLine("retries", text.retries());
    text.addLine("events", folded(text.events));
    text.addLine("untaken", text.untaken);
    return text.lines;
  }

  private void add(TaskView.Step entry) {
    String name = entry.name();
    EntryKind kind = EntryKind.of(name);
    if (kind == EntryKind.STEP) {
      steps.add(name);
    } else if (kind == EntryKind.RETRY) {
      addPause(name);
    } else if (EntryKind.START.kindOfSubject(name) == EntryKind.RETRY) {
      addPause(EntryKind.START.subjectOf(name));
    } else if (kind == EntryKind.UNTAKEN) {
      String signal = kind.subjectOf(name);
      untaken.add(
          "%s (%s)"
              .formatted(signal.isEmpty() ? "other signals" : signal, entry.preview().asUtf8()));
    } else if (kind == EntryKind.UNWIND) {
      addLine("ending", List.of(entry.preview().asUtf8().lines().findFirst().orElse("")));
    } else if (kind == EntryKind.UNDONE) {
      undone.add(kind.subjectOf(name));
    } else if (kind == EntryKind.STANDS) {
      standing.add(kind.subjectOf(name));
    } else if (kind == EntryKind.TERMINATED) {
      events.add(name);
      addLine(
          "not undone",
          Stream.of(entry.preview().asUtf8().split(" "))
              .filter(it -> !it.isEmpty())
              .map(CallName::show)
              .toList());
    } else if (kind == EntryKind.WARNINGS) {
      entry.preview().asUtf8().lines().forEach(line -> addLine("warning", List.of(line)));
    } else if (kind != EntryKind.STACK && kind != EntryKind.STATE && !StepFields.isMark(name)) {
      events.add(name);
    }
  }

  /** Puts the calls of one name together, in the place of the first one. */
  private static List<String> folded(List<String> entries) {
    List<List<String>> groups = new ArrayList<>();
    Map<String, List<String>> byName = new HashMap<>();
    for (String entry : entries) {
      List<String> group =
          hasId(entry)
              ? byName.computeIfAbsent(CallName.nameOf(entry), any -> new ArrayList<>())
              : new ArrayList<>();
      if (group.isEmpty()) {
        groups.add(group);
      }
      group.add(hasId(entry) ? CallName.show(entry) : entry);
    }
    return groups.stream().map(StepsText::textOf).toList();
  }

  /** In the id of a predecessor, the same mark ends a key. */
  private static boolean hasId(String entry) {
    return CallName.hasId(entry) && EntryKind.ENDED.kindOfSubject(entry) != EntryKind.AFTER;
  }

  private static String textOf(List<String> calls) {
    return calls.size() <= MAX_SHOWN_IDS
        ? String.join(", ", calls)
        : "%s to %s (%d calls)".formatted(calls.get(0), calls.get(calls.size() - 1), calls.size());
  }

  private void addPause(String name) {
    String step = EntryKind.RETRY.subjectOf(name).replaceFirst(":[^:]*$", "");
    pauses.computeIfAbsent(step, any -> new LinkedHashSet<>()).add(name);
  }

  private List<String> retries() {
    return pauses.entrySet().stream()
        .map(it ->
            "%s (%s)"
                .formatted(
                    CallName.show(it.getKey()),
                    Plural.of(it.getValue().size(), "retry", "retries")))
        .toList();
  }

  private void addLine(String label, List<String> items) {
    if (!items.isEmpty()) {
      lines.add("%-9s %s".formatted(label, String.join(", ", items)));
    }
  }
}
