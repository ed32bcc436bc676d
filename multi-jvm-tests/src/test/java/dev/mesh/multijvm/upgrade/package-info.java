/**
 * Upgrades real peers of the release 9199b788 to this build. Begin with {@code ReleaseUpgradeIT};
 * {@code StoppedLedgerIT} starts folders that a fault of that release has stopped. Both get the
 * release from {@code Builds}, and run it as an {@code UpgradedMesh}.
 */
package dev.mesh.multijvm.upgrade;
