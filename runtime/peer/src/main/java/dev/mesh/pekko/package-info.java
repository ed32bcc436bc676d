/**
 * The mesh for Pekko's actors and streams. {@link dev.mesh.pekko.MeshActor} takes typed messages,
 * {@link dev.mesh.pekko.ActorWorkers} lets actors and sharded entities run tasks, and {@link
 * dev.mesh.pekko.MeshStreams} has flows and sources.
 */
@API(status = API.Status.STABLE)
package dev.mesh.pekko;

import org.apiguardian.api.API;
