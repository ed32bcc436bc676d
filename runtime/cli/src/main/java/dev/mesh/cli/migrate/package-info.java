/**
 * {@code mesh migrate}, which turns data folders of format 2 into a backup. No other package knows
 * that format. Begin with {@link dev.mesh.cli.migrate.Migration}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.migrate;

import org.apiguardian.api.API;
