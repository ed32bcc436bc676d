package dev.mesh.multijvm.bank;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.workflow.Workflows;
import java.time.Duration;

/** Runs the bank outside the mesh: {@code BankWorker URL...}. */
final class BankWorker {
  private BankWorker() {}

  public static void main(String[] args) {
    WorkerOptions options =
        WorkerOptions.DEFAULT.concurrency(8).sessionTimeout(Duration.ofSeconds(5));
    Workflows workflows = RemoteWorkflows.of(RemoteMesh.at(args), options);
    Bank.SHARED.handleAt(workflows);
    Bank.OUTSIDE.handleAt(workflows);
    Bank.SHARED.exact().handleAt(workflows);
    Bank.OUTSIDE.exact().handleAt(workflows);
  }
}
