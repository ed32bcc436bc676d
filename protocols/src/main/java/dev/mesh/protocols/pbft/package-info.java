/**
 * Practical Byzantine Fault Tolerance (Castro and Liskov, 1999 and 2002): 3f + 1 replicas agree on
 * an order of requests, although f of them may lie. Section numbers refer to the paper of 1999.
 * Begin with {@link dev.mesh.protocols.pbft.Pbft}, the replica, and {@link
 * dev.mesh.protocols.pbft.PbftClient}. Uses {@code pbft.message}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.pbft;

import org.apiguardian.api.API;
