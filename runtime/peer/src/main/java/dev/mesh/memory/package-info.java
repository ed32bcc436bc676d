/**
 * The memory that all peers of a mesh share: versioned values under keys, in namespaces. Begin with
 * {@link dev.mesh.memory.Memory}, which {@code Mesh.memory(namespace)} returns. {@code
 * memory.service} implements it on top of the replicated {@code persistence.machine.memory}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.memory;

import org.apiguardian.api.API;
