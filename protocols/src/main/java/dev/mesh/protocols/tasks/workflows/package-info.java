/**
 * The rules between tasks: children, signals, predecessors, keys, cancels and clean-ups, and how an
 * ended task is kept. {@link dev.mesh.protocols.tasks.workflows.WorkflowRules} shows which tables
 * each rule has. Begin with {@link dev.mesh.protocols.tasks.workflows.Workflows}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.workflows;

import org.apiguardian.api.API;
