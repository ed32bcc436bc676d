package dev.mesh.testkit.workflow;

import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.testkit.workflow.Programs.Deploy;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Everything that decides a play.
 *
 * @param typed present if the handlers have typed kinds
 * @param isSticky whether handlers without a typed kind ask for a sticky cancel
 * @param level 1 for a mesh that still has peers of 0.3
 * @param isForgetful whether the ledger keeps ended tasks for seconds only
 */
record Plan(
    long seed,
    List<Op> program,
    Optional<Deploy> deploy,
    Map<Integer, Disturbance> disturbances,
    Optional<Api.Policy> typed,
    boolean isSticky,
    int level,
    Compat compat,
    boolean isForgetful,
    boolean replaysEveryStep) {

  Exactness exactness() {
    return typed.map(Api.Policy::exactness).orElse(Exactness.NEVER);
  }
}
