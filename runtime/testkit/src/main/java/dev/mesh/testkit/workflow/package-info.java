/**
 * Tests handlers without a mesh, in one thread and with a clock that skips. Begin with {@link
 * dev.mesh.testkit.workflow.WorkflowKit}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.testkit.workflow;

import org.apiguardian.api.API;
