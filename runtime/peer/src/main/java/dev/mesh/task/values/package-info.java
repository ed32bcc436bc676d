/**
 * Keeps large values from filling a peer's heap, and from changing the order of calls. Begin with
 * {@link dev.mesh.task.values.StoredValues}; {@link dev.mesh.task.transfer.HeapAccount} has the
 * rules for handlers.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.values;

import org.apiguardian.api.API;
