/**
 * The commands that check a machine, and that back up and restore a mesh. Begin with {@link
 * dev.mesh.cli.operations.BackupCommand}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.operations;

import org.apiguardian.api.API;
