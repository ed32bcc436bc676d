/**
 * Backs up a running mesh, and restores a backup as a new mesh. {@link dev.mesh.backup.Backups}
 * asks a few peers to make checkpoints of their stores, {@link dev.mesh.backup.BackupFolder} keeps
 * the files, and {@link dev.mesh.backup.Restore} turns them into a data folder. A final backup
 * ({@link dev.mesh.backup.FinalCopy}) first stops all writes. Uses the store, the replicated log,
 * pBFT, and the peer's state.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.backup;

import org.apiguardian.api.API;
