/**
 * A ledger: the log that keeps the tasks, and the state that follows from it. Every replica applies
 * the same entries ({@link dev.mesh.protocols.tasks.ledger.LedgerEntry}) in the same order, so all
 * reach the same state ({@link dev.mesh.protocols.tasks.ledger.LedgerState}). Begin with these two
 * classes.
 *
 * <p>{@link dev.mesh.protocols.tasks.ledger.TaskRecord} is one task in that state. Open tasks are
 * in memory, and {@link dev.mesh.protocols.tasks.ledger.EndedTasks} are on disk. The leader's
 * scheduler ({@code Desk}) proposes the changes, and the state accepts or refuses them.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.ledger;

import org.apiguardian.api.API;
