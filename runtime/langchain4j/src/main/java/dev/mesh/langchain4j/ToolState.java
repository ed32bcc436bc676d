package dev.mesh.langchain4j;

import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.service.tool.DefaultToolExecutor;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.mesh.langchain4j.Holders.Holder;
import dev.mesh.task.PermanentFailure;
import dev.mesh.workflow.Steps;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The state in memory that a tool's step may change, and that a replay would lose, because it skips
 * the step. A replay restores plain invocation parameters. It fails the task if it lacks other
 * state of the run, and warns if the object may also be a shared one.
 */
final class ToolState {
  private static final System.Logger LOG = System.getLogger(ToolState.class.getName());
  private static final String PROCESS = UUID.randomUUID().toString();
  private static final int MAX_PATHS = 10;
  private static final Map<String, Function<String, Object>> PARSERS =
      Map.of(
          "java.lang.String", it -> it,
          "java.lang.Boolean", Boolean::valueOf,
          "java.lang.Integer", Integer::valueOf,
          "java.lang.Long", Long::valueOf,
          "java.lang.Double", Double::valueOf,
          "java.util.UUID", UUID::fromString);

  /** A parameter that a step has set. Its text is empty unless its type has a parser. */
  record Parameter(String name, String type, String text) {}

  /**
   * The changes of one step, as its result stores them.
   *
   * @param paths the {@link Holders} that have changed
   * @param isAlone false if handler code ran beside the step, and may have changed the holders
   */
  record Changes(
      String process,
      List<Parameter> set,
      List<String> removed,
      List<String> paths,
      boolean isAlone) {}

  private final String tool;
  private final Optional<Object> object;
  private final Map<String, Object> parameters;
  private final Steps steps;

  ToolState(String tool, ToolExecutor executor, InvocationContext context, Steps steps) {
    this.tool = tool;
    this.object = objectOf(executor);
    this.parameters =
        context.invocationParameters() == null
            ? new HashMap<>()
            : context.invocationParameters().asMap();
    this.steps = steps;
  }

  private static Optional<Object> objectOf(ToolExecutor executor) {
    try {
      return executor instanceof DefaultToolExecutor
          ? Holders.read(DefaultToolExecutor.class.getDeclaredField("object"), executor)
          : Optional.of(executor);
    } catch (NoSuchFieldException e) {
      throw AgentBuilder.unsupported("this release of LangChain4j", "use the one of the manual");
    }
  }

  private Map<String, Holder> holders() {
    Map<String, Object> roots = new TreeMap<>();
    parameters.forEach((name, value) -> roots.put("the parameter " + name, value));
    // The name of a lambda's class differs between processes.
    object.ifPresent(it -> roots.put(it.getClass().getSimpleName().replaceAll("\\$.*", ""), it));
    return Holders.of(roots, steps);
  }

  /** Notes the state before a step, and returns a way to learn the changes after it. */
  Supplier<Optional<Changes>> watch(boolean isAlone) {
    Map<String, Object> given = new HashMap<>(parameters);
    Map<String, Holder> before = holders();
    return () -> {
      List<Parameter> set = new ArrayList<>();
      parameters.forEach(
          (name, value) -> {
            if (!value.equals(given.get(name))) {
              String type = value.getClass().getName();
              set.add(new Parameter(name, type, PARSERS.containsKey(type) ? value.toString() : ""));
            }
          });
      List<String> removed =
          given.keySet().stream().filter(it -> !parameters.containsKey(it)).toList();
      Map<String, Holder> after = holders();
      List<String> paths =
          before.keySet().stream()
              .filter(it -> after.containsKey(it) && after.get(it).hash() != before.get(it).hash())
              .limit(MAX_PATHS)
              .toList();
      return set.isEmpty() && removed.isEmpty() && paths.isEmpty()
          ? Optional.empty()
          : Optional.of(new Changes(PROCESS, set, removed, paths, isAlone));
    };
  }

  /** Deals with the changes of a step that this run has skipped. */
  void replay(Changes changes) {
    changes.removed().forEach(parameters::remove);
    for (Parameter it : changes.set()) {
      if (PARSERS.containsKey(it.type())) {
        parameters.put(it.name(), PARSERS.get(it.type()).apply(it.text()));
      } else {
        lose("the parameter " + it.name(), changes.isAlone());
      }
    }
    Map<String, Holder> holders = changes.paths().isEmpty() ? Map.of() : holders();
    for (String path : changes.paths()) {
      if (holders.containsKey(path)) {
        // In the step's own process, an earlier run would have seen a shared object.
        boolean isOfRun = holders.get(path).isOfRun() || changes.process().equals(PROCESS);
        lose(path, isOfRun && changes.isAlone());
      }
    }
  }

  private void lose(String path, boolean isCertain) {
    if (isCertain) {
      throw ControlFlow.forHandler(
          new PermanentFailure(
              "the tool '%s' has changed %s in its step, and this replay lacks that change; give the tool @HandlerCode and put its effects into steps, or mark a field that may be lost as transient"
                  .formatted(tool, path)));
    }
    String warning =
        "a replay may lack the change of %s by the tool '%s'; unless tasks share that object, give the tool @HandlerCode"
            .formatted(path, tool);
    LOG.log(System.Logger.Level.WARNING, "task '%s': %s".formatted(steps.id(), warning));
    steps.progress(warning);
  }
}
