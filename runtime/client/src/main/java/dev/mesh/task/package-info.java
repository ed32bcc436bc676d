/**
 * The task API for applications: {@link dev.mesh.task.Tasks} submits a {@link dev.mesh.task.Task},
 * finds its {@link dev.mesh.task.TaskView} and registers each {@link dev.mesh.task.TaskHandler}. To
 * write a workflow or a job, begin with {@link dev.mesh.workflow.Workflows} instead. The
 * implementation is in {@code dev.mesh.task.service}, and its rules in {@code
 * dev.mesh.protocols.tasks}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.task;

import org.apiguardian.api.API;
