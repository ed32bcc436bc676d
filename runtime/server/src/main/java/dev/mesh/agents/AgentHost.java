package dev.mesh.agents;

import dev.mesh.lock.Locks;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Memory;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The parts of a served peer that this package uses. */
public interface AgentHost {
  Instant now();

  int featureLevel();

  Locks locks();

  Memory memory(String namespace);

  CompletionStage<List<String>> namespaces(
      String prefix, Optional<String> except, String after, int limit, Consistency consistency);
}
