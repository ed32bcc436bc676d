package dev.mesh.recorded;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.recorded.RecordedWorkflows.Registry;
import dev.mesh.recorded.RecordedWorkflows.Witness;
import dev.mesh.workflow.Workflows;
import java.net.URI;

/**
 * Lists all typed recorded workflows. As a program, it works for the recorder at a URL.
 *
 * <p>The recordings need the classes {@code Recorded*} as they are, so only add new handlers. A
 * handler that must differ between its runs asks for its attempt, which a replay takes from the
 * recorded claim.
 */
final class RecordedWorker {
  private RecordedWorker() {}

  public static void main(String[] args) {
    Witness recorder = step -> URI.create(args[0] + "/work/" + step).toURL().openStream().close();
    RemoteMesh mesh = RemoteMesh.at(args[0]);
    Workflows typed = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT.name("typed"));
    register(typed::handle, recorder, false);
    RemoteWorker.of(mesh, WorkerOptions.DEFAULT.name("plain"))
        .handle("plain", new RecordedWorkflows(recorder, false).plain());
  }

  static void register(Registry registry, Witness witness, boolean isNewCode) {
    new RecordedWorkflows(witness, isNewCode).register(registry);
    new RecordedCalls(witness).register(registry);
    new RecordedNamesakes(witness).register(registry);
    RecordedValues.register(registry);
    new RecordedAgents(witness).register(registry);
    new RecordedExactKinds(witness).register(registry);
    new RecordedExactAgents(witness).register(registry);
  }
}
