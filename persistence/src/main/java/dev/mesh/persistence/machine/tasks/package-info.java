/**
 * The state machine of a task ledger: a {@link dev.mesh.protocols.tasks.state.LedgerState} with its
 * rows in the peer's store. Begin with {@link TaskMachine}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.machine.tasks;

import org.apiguardian.api.API;
