/**
 * The mesh's use of Pekko's Cluster Sharding. Begin with {@link dev.mesh.peer.shards.Shards}, which
 * keeps the entities of an {@link dev.mesh.peer.shards.EntityType} alive. {@link
 * dev.mesh.peer.shards.Hosts} says where each entity belongs, and {@link
 * dev.mesh.peer.shards.ShardKeeper} is the actor that starts the entities of this peer.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.peer.shards;

import org.apiguardian.api.API;
