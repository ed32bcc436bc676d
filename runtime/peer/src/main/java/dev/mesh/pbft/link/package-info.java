/**
 * The keys of pBFT, and the connections between its participants. Nothing here depends on cluster
 * membership. Begin with {@link dev.mesh.pbft.link.TrustList} and {@link
 * dev.mesh.pbft.link.PbftTransport}. Uses the messages of {@code protocols.pbft}, the store, and
 * Netty.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.pbft.link;

import org.apiguardian.api.API;
