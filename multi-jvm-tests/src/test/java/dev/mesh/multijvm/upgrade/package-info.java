/**
 * Upgrades real peers of a release to this build. Begin with {@code ReleaseUpgradeIT}; {@code
 * StoppedLedgerIT} starts folders that a fault of 0.3 has stopped. Both get the release from {@code
 * Builds}, and run it as an {@code UpgradedMesh}.
 */
package dev.mesh.multijvm.upgrade;
