/**
 * The replicated state of the shared memory: versioned values under keys, in namespaces. Each
 * namespace belongs to one group. Begin with {@link
 * dev.mesh.persistence.machine.memory.MemoryMachine}, which applies the commands; {@code
 * MemoryKeys} says where a value is stored.
 *
 * <p>Applications use {@code dev.mesh.memory}, which sends {@link
 * dev.mesh.persistence.machine.memory.MemoryCommand}s and {@link
 * dev.mesh.persistence.machine.memory.MemoryQuery}s to this package.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.machine.memory;

import org.apiguardian.api.API;
