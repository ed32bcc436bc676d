package dev.mesh.testkit.workflow;

/** Gives the adapter's tests a kit whose worker a step can kill. */
public final class CrashingKit {
  private final KillingLedger ledger = new KillingLedger();
  public final WorkflowKit kit = new WorkflowKit(ledger, false, 1_000_000);

  public void killWorker() {
    ledger.killWorker();
  }
}
