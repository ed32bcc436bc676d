package dev.mesh.langchain4j.release05;

import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.memory.ChatMemory;
import dev.mesh.langchain4j.release05.Holders.Holder;
import dev.mesh.langchain4j.release05.calls.Changes;
import dev.mesh.langchain4j.release05.calls.Changes.Parameter;
import dev.mesh.langchain4j.release05.calls.StepState;
import dev.mesh.task.PermanentFailure;
import dev.mesh.workflow.Steps;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The state in memory that a tool or a model's listener may change in its step, and that a replay
 * would lose, because it skips the step. A replay restores plain invocation parameters and chat
 * memories. It fails the task if it lacks other state of the run, and warns if the object may also
 * be a shared one or a cache.
 */
final class ToolState implements StepState {
  private static final String PROCESS = UUID.randomUUID().toString();
  private static final int MAX_PATHS = 20;
  static final String ERROR_HANDLER = "the error handler";
  private static final Map<String, Function<String, Object>> PARSERS =
      Map.of(
          "java.lang.String", it -> it,
          "java.lang.Boolean", Boolean::valueOf,
          "java.lang.Integer", Integer::valueOf,
          "java.lang.Long", Long::valueOf,
          "java.lang.Double", Double::valueOf,
          "java.util.UUID", UUID::fromString);

  /** The code whose state this is, as messages name it. */
  private final String subject;

  private final String remedy;
  private final Map<String, Object> roots;
  private final Map<String, Object> parameters;
  private final boolean sharesParameters;
  private final Steps steps;
  private final UnaryOperator<RuntimeException> forHandler;
  private final boolean isParallel;

  /** The values that the step has left in {@code ThreadLocal}s, if it has run in this run. */
  private final Map<String, Object> leftInThread = new ConcurrentHashMap<>();

  ToolState(
      String subject,
      String remedy,
      Map<String, Object> roots,
      Map<String, Object> parameters,
      Steps steps,
      UnaryOperator<RuntimeException> forHandler,
      boolean isParallel) {
    this.subject = subject;
    this.remedy = remedy;
    this.roots = roots;
    this.parameters = parameters;
    this.sharesParameters = Holders.isShared(parameters, steps);
    this.steps = steps;
    this.forHandler = forHandler;
    this.isParallel = isParallel;
  }

  private Holders holders() {
    Map<String, Object> all = new TreeMap<>(roots);
    parameters.forEach((name, value) -> all.put("the parameter " + name, value));
    return new Holders(all, steps);
  }

  @Override
  public Supplier<Optional<Changes>> watch(boolean isAlone) {
    Map<String, Object> given = new HashMap<>(parameters);
    Holders before = holders();
    Supplier<Map<String, Changes.Edit>> edits = watchMemories(before);
    Supplier<List<String>> inThread = watchVariables(before);
    return () -> {
      List<Parameter> set = new ArrayList<>();
      parameters.forEach((name, value) -> {
        if (!value.equals(given.get(name))) {
          String type = value.getClass().getName();
          set.add(new Parameter(name, type, PARSERS.containsKey(type) ? value.toString() : ""));
        }
      });
      List<String> removed =
          given.keySet().stream().filter(it -> !parameters.containsKey(it)).toList();
      List<String> paths = changedPaths(before, holders());
      Map<String, Changes.Edit> memories = edits.get();
      List<String> variables = inThread.get();
      boolean isSame =
          Stream.of(set, removed, paths, memories.keySet(), variables)
              .allMatch(Collection::isEmpty);
      return isSame && before.isWhole()
          ? Optional.empty()
          : Optional.of(
              new Changes(
                  PROCESS, set, removed, paths, memories, variables, before.isWhole(), isAlone));
    };
  }

  /** Returns data first, and short paths first, so that a busy service hides no other change. */
  private static List<String> changedPaths(Holders before, Holders after) {
    return before.byObject.entrySet().stream()
        .filter(it ->
            after.byObject.getOrDefault(it.getKey(), it.getValue()).hash() != it.getValue().hash())
        .map(Map.Entry::getValue)
        .sorted(
            Comparator.comparing((Holder it) -> !it.isData())
                .thenComparingInt(it -> it.path().length())
                .thenComparing(Holder::path))
        .map(Holder::path)
        .distinct()
        .limit(MAX_PATHS)
        .toList();
  }

  private static Supplier<Map<String, Changes.Edit>> watchMemories(Holders holders) {
    Map<String, List<ChatMessage>> before = new HashMap<>();
    holders.memories.forEach((path, it) -> before.put(path, new ArrayList<>(it.messages())));
    return () -> {
      Map<String, Changes.Edit> edits = new TreeMap<>();
      holders.memories.forEach((path, it) ->
          MemoryEdits.editOf(before.get(path), new ArrayList<>(it.messages()))
              .ifPresent(edit -> edits.put(path, edit)));
      return edits;
    };
  }

  /** A parallel tool has a thread of its own without the mesh, too, so its values do not count. */
  private Supplier<List<String>> watchVariables(Holders holders) {
    Map<String, Object> before = new HashMap<>();
    if (!isParallel) {
      holders.variables.forEach((path, it) -> before.put(path, it.get()));
    }
    return () -> {
      before.forEach((path, old) -> {
        Object value = holders.variables.get(path).get();
        if (value == null || value.equals(old)) {
          return;
        } else if (Contents.isPlain(value) || value instanceof Record) {
          leftInThread.put(path, value);
        } else {
          lose(path, false); // perhaps a buffer for each thread
        }
      });
      return List.copyOf(leftInThread.keySet());
    };
  }

  @Override
  public void checkVariables() {
    if (!leftInThread.isEmpty()) {
      Map<String, ThreadLocal<?>> variables = holders().variables;
      leftInThread.forEach((path, value) -> {
        if (variables.containsKey(path) && !value.equals(variables.get(path).get())) {
          throw lostVariable(path);
        }
      });
    }
  }

  private RuntimeException lostVariable(String path) {
    return forHandler.apply(
        new PermanentFailure(
            "%s has set the ThreadLocal %s in its step, and the handler lacks that value; %s, or let it remove the value before it returns; an exact kind watches no state"
                .formatted(subject, path, remedy)));
  }

  private void restoreParameters(Changes changes) {
    changes.removed().forEach(parameters::remove);
    for (Parameter it : changes.set()) {
      if (PARSERS.containsKey(it.type())) {
        parameters.put(it.name(), PARSERS.get(it.type()).apply(it.text()));
      } else {
        lose("the parameter " + it.name(), changes.isAlone());
      }
    }
  }

  @Override
  public void replay(Changes changes) {
    if (!sharesParameters) { // other tasks may have set newer values
      restoreParameters(changes);
    }
    if (!changes.variables().isEmpty()) {
      throw lostVariable(changes.variables().get(0));
    } else if (changes.paths().isEmpty() && changes.memories().isEmpty() && changes.isWhole()) {
      return;
    }
    Holders holders = holders();
    if (!changes.isWhole() && !holders.isWhole()) {
      steps.warn(
          "%s holds more than %d values, so a replay may lack a change among the others; mark large fields that it only reads as transient, or %s"
              .formatted(subject, Holders.MAX_VALUES, remedy));
    }
    changes
        .memories()
        .forEach((path, edit) -> {
          ChatMemory memory = holders.memories.get(path);
          if (memory == null || !MemoryEdits.repeat(edit, memory, isParallel)) {
            lose(path, memory != null);
          }
        });
    // In the step's own process, an earlier run would have seen a shared object.
    boolean isSameProcess = changes.process().equals(PROCESS);
    Predicate<Holder> isCertain =
        it -> changes.isAlone() && it.isData() && (it.isOfRun() || isSameProcess);
    holders.byObject.values().stream()
        .filter(it -> changes.paths().contains(it.path()))
        .min(
            Comparator.comparing((Holder it) -> !isCertain.test(it))
                .thenComparingInt(it -> changes.paths().indexOf(it.path())))
        .ifPresent(it -> lose(it.path(), isCertain.test(it)));
  }

  private void lose(String path, boolean isCertain) {
    if (isCertain && path.startsWith(ERROR_HANDLER)) {
      throw forHandler.apply(
          new PermanentFailure(
              "the error handler has changed its state in the step of %s, and this replay lacks that change; keep such state in afterToolExecution, which each replay calls, or make the kind exact"
                  .formatted(subject)));
    } else if (isCertain) {
      throw forHandler.apply(
          new PermanentFailure(
              "%s has changed %s in its step, and this replay lacks that change; %s, or mark a field that may be lost as transient; an exact kind watches no state"
                  .formatted(subject, path, remedy)));
    }
    steps.warn(
        "a replay may lack the change of %s by %s; unless that object is shared or only a cache, %s"
            .formatted(path, subject, remedy));
  }
}
