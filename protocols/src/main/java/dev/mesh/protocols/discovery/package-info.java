/**
 * How peers find each other, found a mesh and enter its cluster. Three state machines work
 * together:
 *
 * <ul>
 *   <li>{@link dev.mesh.protocols.discovery.Discovery} greets contacts, learns of more contacts and
 *       refuses peers of other meshes. Begin here.
 *   <li>{@link dev.mesh.protocols.discovery.Bootstrap} founds a mesh with other peers, or joins
 *       one. Its test transcripts can be read as examples.
 *   <li>{@code ClusterEntry} brings the peer into the cluster of its mesh, and out of a wrong one.
 * </ul>
 *
 * <p>Before them, {@link dev.mesh.protocols.discovery.CloneCheck} stops a copy of a running peer.
 *
 * <p>The package may use {@link dev.mesh.protocols.partition}, whose verdict says whether a peer
 * may enter the cluster.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.discovery;

import org.apiguardian.api.API;
