/**
 * A worker's cache of waiting tasks. It has the history of a task and, if its kind asks for that,
 * the run itself.
 *
 * <p>Begin with {@link dev.mesh.task.cache.Turn}. The ledger's side is {@code WorkerCaches}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.cache;

import org.apiguardian.api.API;
