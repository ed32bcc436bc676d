/**
 * The dry replay, for the test kit and for workers with {@code MESH_CHECK=1}.
 *
 * <p>Begin with {@link dev.mesh.task.checks.DryReplay}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.checks;

import org.apiguardian.api.API;
