package dev.mesh.task.replay;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.Task;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Gives each call of a handler the same name in every run. Used by one thread at a time. */
final class CallNames {
  private final RunEnd end;
  private final Supplier<HandlerRules> rules;
  private final Set<String> used = new HashSet<>();

  /** How often the handler has used each name that it has repeated. */
  private final Map<String, Integer> repeats = new HashMap<>();

  /** How many calls without a name each prefix has had. */
  private final Map<String, Integer> counts = new HashMap<>();

  CallNames(RunEnd end, Supplier<HandlerRules> rules) {
    this.end = end;
    this.rules = rules;
  }

  /** Returns the entry of a call that the handler has named. */
  String unique(EntryKind kind, String name) {
    String entry = kind.entry(name);
    if (rules.get().numbersRepeatedNames() && used.contains(entry)) {
      return unique(kind, name + "." + repeats.merge(entry, 2, (last, any) -> last + 1));
    } else if (!used.add(kind.entry(Task.checkStep(name)))) {
      throw end.refuse(
          "the handler uses the step '%s' twice; give each step a name of its own"
              .formatted(entry));
    }
    return entry;
  }

  /** Returns the entry of the latest use of a name; empty if the handler has not used it. */
  Optional<String> latestUse(EntryKind kind, String name) {
    Integer uses = repeats.get(kind.entry(name));
    return Optional.of(kind.entry(uses == null ? name : name + "." + uses)).filter(used::contains);
  }

  /** Returns the entry of the next call of a kind that has no name. */
  String next(EntryKind kind) {
    return next(kind.entry());
  }

  /** Returns a prefix with the number of its uses. */
  String next(String prefix) {
    return prefix + counts.merge(prefix, 1, Integer::sum);
  }
}
