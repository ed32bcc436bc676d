/**
 * The side of a peer that calls the ledgers: it finds their leaders, and repeats calls until they
 * are answered. Begin with {@link dev.mesh.protocols.tasks.caller.LedgerCalls}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.caller;

import org.apiguardian.api.API;
