/**
 * Runs a handler against the history of its task, at a peer, at a worker outside the mesh, or in a
 * test. Begin with {@link dev.mesh.task.replay.HandlerRun}; a worker provides a {@link
 * dev.mesh.task.replay.host.RunHost}.
 *
 * <p>The rooms below this package are {@code host}, {@code history}, {@code flow}, {@code calls}
 * and {@code ending}. Each uses only those before it.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.replay;

import org.apiguardian.api.API;
