/**
 * Typed tasks, the same at a peer, outside the mesh and in a test. Begin with {@link
 * dev.mesh.workflow.Workflows}: it handles and starts the tasks of a {@link
 * dev.mesh.workflow.Kind}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.workflow;

import org.apiguardian.api.API;
