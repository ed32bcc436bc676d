package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/** The rule for each type of {@link Change}. */
final class RuleTable {
  private final Map<Class<?>, Function<Change, Verdict>> rules = new LinkedHashMap<>();

  /** Sets the rule for a type, in place of an earlier one. */
  <C extends Change> RuleTable on(Class<C> type, Function<C, Verdict> rule) {
    rules.put(type, change -> rule.apply(type.cast(change)));
    return this;
  }

  /** Works like {@link #on} for a change that is never refused. */
  <C extends Change> RuleTable always(Class<C> type, Consumer<C> effect) {
    return on(
        type,
        change -> {
          effect.accept(change);
          return Verdict.DONE;
        });
  }

  Verdict apply(Change change) {
    Function<Change, Verdict> rule = rules.get(change.getClass());
    if (rule == null) {
      throw new IllegalArgumentException("no rule for " + change.getClass().getSimpleName());
    }
    return rule.apply(change);
  }
}
