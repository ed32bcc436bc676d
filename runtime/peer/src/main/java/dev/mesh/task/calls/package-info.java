/**
 * Turns the calls of applications into calls to the ledgers, the replicated tables of all tasks,
 * and merges the ledgers' answers. Begin with {@link dev.mesh.task.calls.MeshTasks}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.calls;

import org.apiguardian.api.API;
