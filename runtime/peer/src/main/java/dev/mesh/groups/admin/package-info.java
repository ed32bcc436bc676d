/**
 * Decides and shows which peers hold which group. Begin with {@link
 * dev.mesh.groups.admin.ReplicaBalancer}, which moves replicas as peers come and go. {@link
 * dev.mesh.groups.admin.DirectoryActor} spreads the directory to all peers, and {@link
 * dev.mesh.groups.admin.GroupOperations} serves operators.
 *
 * <p>The rules for single steps are in {@code dev.mesh.protocols.directory.ReplicaPlan}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.groups.admin;

import org.apiguardian.api.API;
