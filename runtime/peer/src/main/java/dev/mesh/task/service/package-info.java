/**
 * The implementation of tasks at a peer. {@link dev.mesh.task.service.MeshTasks} takes the calls of
 * applications. {@link dev.mesh.task.service.TaskNode} runs the state machines of {@code
 * dev.mesh.protocols.tasks} on the event loop of the groups, and carries their messages to other
 * peers. {@link dev.mesh.task.service.DeskHost} runs the scheduler while this peer leads the
 * ledger, the replicated table of all tasks.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.service;

import org.apiguardian.api.API;
