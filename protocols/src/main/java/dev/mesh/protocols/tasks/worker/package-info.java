/**
 * The side of a peer that runs tasks: it bids, holds awards, and reports results until they are
 * confirmed. Begin with {@link dev.mesh.protocols.tasks.worker.Worker}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.worker;

import org.apiguardian.api.API;
