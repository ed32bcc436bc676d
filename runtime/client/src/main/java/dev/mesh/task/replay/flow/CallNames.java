package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.task.Task;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.steps.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Gives each call of a handler the same name in every run. Used by one thread at a time. */
public final class CallNames {
  /** The start of the names of the library's own steps. */
  private static final String DRAWN = "mesh.";

  private final Scopes scopes;
  private final RunEnd end;
  private final Supplier<HandlerRules> rules;
  private final Supplier<CallNaming> naming;
  private final Set<String> used = new HashSet<>();

  /** The entry of the latest use of each name with its id. */
  private final Map<String, String> latest = new HashMap<>();

  /** How many calls without a name each prefix has had. */
  private final Map<String, Integer> counts = new HashMap<>();

  private final List<String> children = new ArrayList<>();

  public CallNames(
      RunEnd end, Supplier<HandlerRules> rules, Supplier<CallNaming> naming, Scopes scopes) {
    this.scopes = scopes;
    this.end = end;
    this.rules = rules;
    this.naming = naming;
  }

  public String ofStep(Step<?> step, CallId id) {
    return unique(
        EntryKind.STEP, step.name(), id, first -> naming.get().entryOfStep(first, step, used));
  }

  public String ofChild(String name, CallId id, Task child) {
    return unique(
        EntryKind.CHILD, name, id, first -> naming.get().entryOfChild(first, child, used));
  }

  /** Returns the entry of a timer or of a call of {@code first}. */
  public String ofWait(EntryKind kind, String name, CallId id) {
    return unique(kind, name, id, first -> naming.get().entryOfWait(first, used));
  }

  /** Returns the name of the step behind a call like {@code now}. */
  public String ofDraw(String call) {
    naming.get().checkDraw(call);
    return next(DRAWN + call + ".");
  }

  public static boolean isDrawn(String entry) {
    return entry.startsWith(DRAWN);
  }

  /** Returns the entry of a call that the handler has named. */
  private String unique(
      EntryKind kind, String name, CallId given, UnaryOperator<String> numbering) {
    boolean inherits = given.equals(CallId.NONE) && kind != EntryKind.FIRST && !isDrawn(name);
    CallId id = inherits ? scopes.current().id : given;
    String first = kind.entry(Task.checkStep(name));
    String entry = first;
    if (rules.get().namesCallsById()) {
      entry = numbering.apply(first + id.suffix());
      checkNew(kind, name, entry);
    } else if (rules.get().numbersRepeatedNames()) {
      entry = numbering.apply(first);
      Task.checkStep(kind.subjectOf(entry));
    }
    if (!used.add(entry)) {
      throw end.refuse(
          "the handler uses the step '%s' twice; give each step a name of its own"
              .formatted(entry));
    }
    latest.put(first + id.suffix(), entry);
    return noted(kind, entry);
  }

  private void checkNew(EntryKind kind, String name, String entry) {
    if (entry.equals(EntryNames.EXACT)) {
      throw end.refuseAndLeave(
          "the step '%s' belongs to the library; choose another name".formatted(entry));
    } else if (used.contains(entry)) {
      String sort = kind.name().toLowerCase(Locale.ROOT);
      throw end.refuseAndLeave(
          "the handler uses the %s '%s' twice, but each call needs a name of its own (rule 4); give each use another id, as in steps.withId(id).%s(\"%s\", ...)"
              .formatted(sort, kind.subjectOf(entry), kind.isChild() ? "start" : sort, name));
    }
  }

  /** Returns whether any call has got a name or a number. */
  boolean hasNamedCall() {
    return !used.isEmpty() || !counts.isEmpty();
  }

  private String noted(EntryKind kind, String entry) {
    if (kind.isChild()) {
      children.add(entry);
    }
    return entry;
  }

  /** Returns the entries of the children that the handler has asked for. */
  public List<String> children() {
    return children;
  }

  /** Notes that the handler has asked for a timer or a signal. */
  public void countWait() {
    naming.get().countWait();
  }

  /** Returns the entry of the latest use of a name; empty if the handler has not used it. */
  public Optional<String> latestUse(EntryKind kind, String name, CallId id) {
    return Optional.ofNullable(latest.get(kind.entry(name) + scopes.current().id.suffix()))
        .filter(any -> id.equals(CallId.NONE))
        .or(() -> Optional.ofNullable(latest.get(kind.entry(name) + id.suffix())))
        .or(() -> Optional.of(kind.entry(name) + id.suffix()).filter(used::contains));
  }

  /** Returns the entry of the next call of a kind that has no name. */
  public String next(EntryKind kind) {
    return noted(kind, next(kind.entry()));
  }

  /** Returns a prefix with the number of its uses. */
  public String next(String prefix) {
    return prefix + counts.merge(prefix, 1, Integer::sum);
  }
}
