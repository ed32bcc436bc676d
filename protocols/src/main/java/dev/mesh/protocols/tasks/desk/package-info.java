/**
 * The leader of the ledger: it accepts calls, awards tasks to workers, and decides what goes into
 * the log. Begin with {@link dev.mesh.protocols.tasks.desk.Desk}, whose Javadoc lists where each
 * rule is.
 *
 * <p>Uses the messages of {@code protocols.tasks}, the state in {@code protocols.tasks.state}, and
 * the choice of a peer in {@code protocols.placement}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.desk;

import org.apiguardian.api.API;
