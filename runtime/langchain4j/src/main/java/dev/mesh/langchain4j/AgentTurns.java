package dev.mesh.langchain4j;

import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Steps;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;

/**
 * Starts the steps of a service with their places as ids: {@code model~2} is the second turn, and
 * {@code tool.pay~2.1} is the first step after it. The services of one run that have the same id,
 * or none, count together. Only exact runs use these ids.
 */
final class AgentTurns {

  private static final class Place {
    int turn;
    int position;
  }

  private static final Map<Steps, Map<String, Place>> BY_RUN =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final Steps steps;
  private final String prefix;
  private final Place place;

  AgentTurns(Steps steps, Optional<String> id) {
    this.steps = steps;
    this.prefix = id.map(it -> it + "-").orElse("");
    this.place =
        BY_RUN
            .computeIfAbsent(steps, any -> new HashMap<>())
            .computeIfAbsent(prefix, any -> new Place());
  }

  /** Starts a call of the model. */
  Pending<byte[]> startTurn(Step<byte[]> step) {
    place.turn++;
    place.position = 0;
    return start(prefix + place.turn, step);
  }

  Pending<byte[]> startInTurn(Step<byte[]> step) {
    place.position++;
    return start(prefix + place.turn + "." + place.position, step);
  }

  private Pending<byte[]> start(String id, Step<byte[]> step) {
    return steps.isExact() ? steps.withId(id).start(step) : steps.start(step);
  }
}
