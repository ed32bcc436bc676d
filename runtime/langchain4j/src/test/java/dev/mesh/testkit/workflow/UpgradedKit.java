package dev.mesh.testkit.workflow;

import dev.mesh.protocols.directory.Build;

/** Gives the adapter's tests a kit whose mesh begins at level 4. */
public final class UpgradedKit {
  private int level = Build.LEVEL_4;
  private final KitLedger ledger =
      new KitLedger(0, Long.MAX_VALUE / 4) {
        @Override
        int level() {
          return level;
        }
      };
  public final WorkflowKit kit = new WorkflowKit(ledger, false, 1_000_000);

  public void upgrade() {
    level = Build.LATEST_LEVEL;
  }
}
