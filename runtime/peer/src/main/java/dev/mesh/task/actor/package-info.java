/**
 * The actors that run the state machines of {@code dev.mesh.protocols.tasks} on the event loop of
 * the groups, and their messages. Begin with {@link dev.mesh.task.actor.TaskActors}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.task.actor;

import org.apiguardian.api.API;
