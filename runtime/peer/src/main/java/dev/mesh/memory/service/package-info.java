/**
 * The implementation of the shared memory at a peer. Begin with {@link
 * dev.mesh.memory.service.MemoryService}. {@link dev.mesh.memory.service.ReplicatedMemory} turns
 * calls into commands and queries for the group of a namespace, {@link
 * dev.mesh.memory.service.Watch} follows changes, and {@link dev.mesh.memory.service.ExpiryKeeper}
 * removes expired entries. Uses {@code persistence}, {@code groups.calls} and the sessions of
 * {@code lock}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.memory.service;

import org.apiguardian.api.API;
