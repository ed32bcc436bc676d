/**
 * The leader of the ledger: it accepts calls, awards tasks to workers, and decides what goes into
 * the log. Begin with {@link dev.mesh.protocols.tasks.desk.Desk}, whose Javadoc lists where each
 * rule is.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.desk;

import org.apiguardian.api.API;
