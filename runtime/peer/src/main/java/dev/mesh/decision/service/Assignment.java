package dev.mesh.decision.service;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.decision.Decisions;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.protocols.swarm.SwarmException;
import dev.mesh.protocols.swarm.SwarmKeys;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import java.util.Optional;

/**
 * The body of a {@link Decisions#TASK_ASSIGNMENT}.
 *
 * @param worker the name of an agent, or the id or name of a peer
 * @param swarm the swarm in which to look for an agent; empty if the worker must be a peer
 */
record Assignment(String task, String worker, Optional<String> swarm) {
  /** The form of the body that names a peer. */
  record ToPeer(String task, String peer) {}

  /**
   * Reads either form of the body.
   *
   * @throws InvalidTaskException if the body has neither form
   */
  static Assignment parse(String body) {
    Bytes json = Bytes.utf8(body);
    Assignment assignment =
        toAnyWorker(json)
            .or(() -> toPeer(json))
            .orElseThrow(() ->
                new InvalidTaskException(
                    "the body must be {\"task\": ID, \"peer\": ID} or {\"task_assignment\": ID, \"assigned_to\": NAME}, not %.100s"
                        .formatted(body)));
    Task.checkId(assignment.task());
    return assignment;
  }

  private static Optional<Assignment> toPeer(Bytes json) {
    return read(json, ToPeer.class)
        .filter(it -> it.task() != null && it.peer() != null)
        .map(it -> new Assignment(it.task(), it.peer(), Optional.empty()));
  }

  /** Reads the form that names an agent or a peer. It may have further fields for the voters. */
  private static Optional<Assignment> toAnyWorker(Bytes json) {
    return read(json, JsonNode.class)
        .filter(it ->
            it.path(Decisions.TASK_ASSIGNMENT).isTextual() && it.path("assigned_to").isTextual())
        .map(it ->
            new Assignment(
                it.get(Decisions.TASK_ASSIGNMENT).asText(),
                it.get("assigned_to").asText(),
                Optional.of(checkSwarm(it.path("swarm").asText(SwarmKeys.DEFAULT_SWARM)))));
  }

  private static String checkSwarm(String name) {
    try {
      return Roster.checkName("a swarm", name);
    } catch (SwarmException e) {
      throw new InvalidTaskException(e.getMessage());
    }
  }

  private static <T> Optional<T> read(Bytes json, Class<T> type) {
    try {
      return Optional.ofNullable(JsonValues.read(json, type));
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // invalid JSON gets the same error as a missing field
    }
  }
}
