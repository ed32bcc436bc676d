/**
 * A ledger leader's knowledge of its workers, whether they are peers or programs, and which of them
 * should get a task. Begin with {@link dev.mesh.protocols.tasks.bids.Market}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.bids;

import org.apiguardian.api.API;
