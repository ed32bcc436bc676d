/**
 * Small values that an application spreads to all peers by gossip, without a majority. Begin with
 * {@link dev.mesh.gossip.MeshGossip}, which {@code Mesh.gossip()} returns.
 */
@API(status = API.Status.STABLE)
package dev.mesh.gossip;

import org.apiguardian.api.API;
