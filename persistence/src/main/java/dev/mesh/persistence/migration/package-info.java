/**
 * The only code that knows older data formats. It migrates a data folder when the folder is opened,
 * and a copy of a backup's files when the backup is restored.
 *
 * <p>Begin with {@link dev.mesh.persistence.migration.Migrations}, which lists the steps and says
 * how to add one.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.migration;

import org.apiguardian.api.API;
