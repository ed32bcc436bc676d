/**
 * A ledger's log and the values in it. A {@link dev.mesh.protocols.tasks.ledger.LedgerEntry} is a
 * batch of {@link dev.mesh.protocols.tasks.ledger.Change}s, and {@link
 * dev.mesh.protocols.tasks.ledger.TaskRecord} is one task. Every replica applies the same entries
 * to its {@code LedgerState}, in the package {@code state}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.ledger;

import org.apiguardian.api.API;
