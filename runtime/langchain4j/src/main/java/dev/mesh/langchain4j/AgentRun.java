package dev.mesh.langchain4j;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Steps;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;

/** The state that all services of one run share: the counts for ids, and the present call. */
final class AgentRun {
  private static final Map<Steps, AgentRun> BY_STEPS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final Map<List<String>, Integer> counts = new HashMap<>();

  /** The innermost call of a service. It holds the key of this run, so it must not outlast it. */
  Optional<AgentCall> call = Optional.empty();

  /** Whether the task keeps scopes apart. A run decides that once, even if the level rises. */
  private Optional<Boolean> hasScopes = Optional.empty();

  private AgentRun() {}

  static AgentRun of(Steps steps) {
    return BY_STEPS.computeIfAbsent(steps, any -> new AgentRun());
  }

  static Object scopeOf(Steps steps) {
    return steps instanceof KindHandler.Run run ? run.scope() : steps;
  }

  /** Returns the call around the present code. A listener or an undo only pauses a call. */
  Optional<AgentCall> callAround(Steps steps) {
    return call.filter(it -> it.scope.equals(scopeOf(steps)) || !hasScopes(steps));
  }

  /** Asks a version, because release 0.6 has named and placed the steps of such code otherwise. */
  private boolean hasScopes(Steps steps) {
    if (hasScopes.isEmpty()) {
      hasScopes =
          Optional.of(
              Behaviour.AGENT_SCOPES.isAt(((KindHandler.Run) steps).level())
                  && steps.version("mesh.agent-scopes"));
    }
    return hasScopes.get();
  }

  /** Returns a prefix with its next number. Each subject has its own counts, from 1. */
  String nextId(String subject, String prefix) {
    return prefix + counts.merge(List.of(subject, prefix), 1, Integer::sum);
  }
}
